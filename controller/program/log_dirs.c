#include "controller/program/log_dirs.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>
#include "controller/check/survey.h"
#include "controller/disk/log_dir.h"
#include "controller/disk/log_names.h"
#include "controller/kafka/znodes.h"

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

/* Keeps the first error that hides something. What is missing or malformed has been seen for what it is. */
static void note_unread(int rc, const char *name, char **why)
{
    if (rc < 0 && rc != -ENOENT && rc != -ENOTDIR && rc != -EINVAL && rc != -ELOOP && !*why)
        *why = g_strdup_printf("%s%s%s", name, *name ? ": " : "", g_strerror(-rc));
}

static void read_log(struct check_log_dir *dir, int fd, const char *name, char **why)
{
    char topic[NAME_MAX + 1], topic_id[23] = "";
    int32_t partition;
    enum log_name_kind kind = log_name_parse(name, topic, &partition);
    int replica = kind == LOG_CURRENT || kind == LOG_STRAY ? log_dir_open_child(fd, name) : -ENOENT;
    int rc = replica < 0 ? replica : log_read_topic_id(replica, topic_id);
    note_unread(rc, name, why);
    if (replica < 0)
        return;
    close(replica);
    check_log_dir_add(dir, name, topic, partition, rc == 0 && topic_id[0] ? topic_id : NULL, kind == LOG_STRAY);
}

static int read_meta_properties(struct check_log_dir *dir, int fd)
{
    g_autoptr(GHashTable) set = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    GString *text;
    int rc = log_dir_read_file(fd, "meta.properties", &text);
    if (rc < 0)
        return rc;
    if (properties_parse(text->str, text->len, set, NULL) == 0) {
        dir->cluster_id = g_strdup(g_hash_table_lookup(set, "cluster.id"));
        dir->broker_id = g_strdup(g_hash_table_lookup(set, "broker.id") ?: g_hash_table_lookup(set, "node.id"));
    }
    g_string_free(text, TRUE);
    return 0;
}

static void read_log_dir(struct check_log_dir *dir, char **ret_why)
{
    const char *path = dir->path;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd < 0 ? -errno : read_meta_properties(dir, fd);
    if (rc < 0)
        dir->fault = g_strdup_printf("%s%s", fd < 0 ? "" : "meta.properties: ", g_strerror(-rc));
    dir->missing = fd < 0 && (rc == -ENOENT || rc == -ENOTDIR);
    note_unread(rc, fd < 0 ? "" : "meta.properties", ret_why);
    g_autoptr(GDir) entries = fd < 0 ? NULL : g_dir_open(path, 0, NULL);
    for (const char *name; entries && (name = g_dir_read_name(entries));)
        read_log(dir, fd, name, ret_why);
    if (fd >= 0)
        close(fd);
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
        g_autofree char *why = NULL;
        read_log_dir(check_log_dirs_add(b->log_dirs, config->log_dirs->pdata[i]), &why);
        if (why)
            g_ptr_array_add(unread, g_strdup_printf("log dir %s: %s", (char *)config->log_dirs->pdata[i], why));
    }
}
