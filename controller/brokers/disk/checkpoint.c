/* Kafka's offset checkpoint files (CheckpointFile, OffsetCheckpointFile): version, count, `topic partition
 * offset`. kafkafs reads them and removes lines: for Kafka, a log without a line is a log that begins. */
#include "controller/brokers/disk/log_dir.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

static const char *const file_names[] = {"recovery-point-offset-checkpoint", "log-start-offset-checkpoint",
        "replication-offset-checkpoint", "cleaner-offset-checkpoint"};

static bool is_of(const char *line, GHashTable *logs)
{
    const char *space = strrchr(line, ' ');
    g_autofree char *log = g_strndup(line, space ? (gsize)(space - line) : 0);

    return g_hash_table_contains(logs, log);
}

/* The text without the lines of these logs. NULL: there are none, or the file is no checkpoint. Kafka decides what
 * to do with such a file. */
static GString *without(const char *text, GHashTable *logs)
{
    g_auto(GStrv) lines = g_strsplit(text, "\n", -1);
    g_autoptr(GString) rest = g_string_new(NULL);
    guint n = g_strv_length(lines), kept = 0;

    if (n > 0 && *lines[n - 1] == '\0') /* the end of the last line */
        n--;
    if (n < 3 || strcmp(lines[0], "0") != 0 || strtoull(lines[1], NULL, 10) != n - 2)
        return NULL;
    for (guint i = 2; i < n; i++) {
        if (is_of(lines[i], logs))
            continue;
        g_string_append_printf(rest, "%s\n", lines[i]);
        kept++;
    }
    if (kept == n - 2)
        return NULL;
    GString *all = g_string_new(NULL);
    g_string_printf(all, "0\n%u\n%s", kept, rest->str);
    return all;
}

GHashTable *checkpoint_read(const struct log_dir *d, const char *name)
{
    GHashTable *offsets = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    GString *text;

    if (log_dir_read_file(d->fd, name, &text) < 0)
        return offsets;
    g_auto(GStrv) lines = g_strsplit(text->str, "\n", -1);
    for (char **line = lines; *line; line++) {
        char *space = strrchr(*line, ' ');
        if (!space)
            continue; /* version and count */
        int64_t offset = g_ascii_strtoll(space, NULL, 10);
        g_hash_table_replace(offsets, g_strndup(*line, (gsize)(space - *line)), g_memdup2(&offset, sizeof offset));
    }
    g_string_free(text, TRUE);
    return offsets;
}

static int forget_in(struct log_dir *d, const char *name, GHashTable *logs)
{
    GString *text;
    int r = log_dir_read_file(d->fd, name, &text);

    if (r < 0)
        return r == -ENOENT || !log_dir_error_is_fatal(r) ? 0 : r;
    GString *rest = without(text->str, logs);
    g_string_free(text, TRUE);
    if (!rest)
        return 0;
    r = log_dir_write_file(d, name, rest->str, rest->len);
    g_string_free(rest, TRUE);
    return r;
}

int checkpoints_forget(struct log_dir *d, GHashTable *logs)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < G_N_ELEMENTS(file_names); i++)
        r = forget_in(d, file_names[i], logs);
    return r;
}
