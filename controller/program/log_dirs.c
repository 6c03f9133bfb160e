#include "controller/program/log_dirs.h"

#include "controller/diagnosis/check/survey.h"
#include "controller/mount/state/disk_survey.h"

static void free_broker(gpointer item)
{
    struct check_broker *b = item;
    broker_config_free(b->config);
    g_ptr_array_unref(b->log_dirs);
    g_free(b);
}

GPtrArray *log_dirs_new(void)
{
    return g_ptr_array_new_with_free_func(free_broker);
}

static struct check_broker *add_broker(GPtrArray *ret, struct broker_config *config)
{
    struct check_broker *b = g_new0(struct check_broker, 1);
    b->config = config;
    b->log_dirs = check_log_dirs_new();
    g_ptr_array_add(ret, b);
    return b;
}

void log_dirs_add_settings(GPtrArray *ret, struct broker_config *config)
{
    add_broker(ret, config);
}

void log_dirs_add(GPtrArray *ret, struct broker_config *config, GPtrArray *unread)
{
    const struct check_broker *b = add_broker(ret, config);
    for (guint i = 0; i < config->log_dirs->len; i++) {
        atomic_uint entries = 0;
        struct check_log_dir *dir = check_log_dirs_add(b->log_dirs, config->log_dirs->pdata[i]);
        g_autofree char *why = disk_survey_read(dir, /* reads_ids= */ true, &entries);
        if (why)
            g_ptr_array_add(unread, g_strdup_printf("log dir %s: %s", (char *)config->log_dirs->pdata[i], why));
    }
}
