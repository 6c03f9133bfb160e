#include "controller/remote/kraft/log_files.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include "fs/base/explain.h"
#include "fs/base/input.h"

enum { OFFSET_DIGITS = 20, EPOCH_DIGITS = 10, MAX_TEXT = 1 << 20 };

/* Exactly so many digits, as Kafka writes them. */
static bool parse_digits(const char **text, size_t digits, int64_t max, int64_t *ret)
{
    guint64 value;
    g_autofree char *number = g_strndup(*text, digits);
    if (strlen(number) != digits || !g_ascii_string_to_unsigned(number, 10, 0, (guint64)max, &value, NULL))
        return false;
    *text += digits;
    *ret = (int64_t)value;
    return true;
}

bool snapshot_id_parse(const char *name, struct snapshot_id *ret)
{
    int64_t offset, epoch;
    if (!parse_digits(&name, OFFSET_DIGITS, INT64_MAX, &offset) || *name++ != '-' ||
            !parse_digits(&name, EPOCH_DIGITS, INT32_MAX, &epoch) || strcmp(name, ".checkpoint") != 0)
        return false;
    *ret = (struct snapshot_id){offset, (int32_t)epoch};
    return true;
}

static int compare_offsets(gconstpointer a, gconstpointer b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return x < y ? -1 : x > y;
}

static int compare_snapshots(gconstpointer a, gconstpointer b)
{
    const struct snapshot_id *x = a, *y = b;
    return x->offset != y->offset ? -compare_offsets(&x->offset, &y->offset) : y->epoch - x->epoch;
}

int log_files_list(const char *dir, struct log_files *ret, char **ret_why)
{
    DIR *d = opendir(dir);
    if (!d) {
        int err = errno;
        return explain(-err, ret_why, "%s: %s", dir, strerror(err));
    }
    ret->segments = g_array_new(FALSE, FALSE, sizeof(int64_t));
    ret->snapshots = g_array_new(FALSE, FALSE, sizeof(struct snapshot_id));
    for (const struct dirent *e; (e = readdir(d));) {
        const char *name = e->d_name;
        struct snapshot_id id;
        int64_t offset;
        if (snapshot_id_parse(name, &id))
            g_array_append_val(ret->snapshots, id);
        else if (parse_digits(&name, OFFSET_DIGITS, INT64_MAX, &offset) && strcmp(name, ".log") == 0)
            g_array_append_val(ret->segments, offset);
    }
    closedir(d);
    g_array_sort(ret->segments, compare_offsets);
    g_array_sort(ret->snapshots, compare_snapshots);
    return 0;
}

void log_files_clear(struct log_files *f)
{
    g_clear_pointer(&f->segments, g_array_unref);
    g_clear_pointer(&f->snapshots, g_array_unref);
}

int64_t log_files_segment_of(const struct log_files *f, int64_t offset)
{
    int64_t found = -1;
    for (guint i = 0; i < f->segments->len && g_array_index(f->segments, int64_t, i) <= offset; i++)
        found = g_array_index(f->segments, int64_t, i);
    return found;
}

int log_files_read_text(const char *dir, const char *name, char **ret, char **ret_why)
{
    g_autofree char *path = g_build_filename(dir, name, NULL);
    struct stat st;
    if (stat(path, &st) == 0 && !S_ISREG(st.st_mode)) /* opening a FIFO would block */
        return explain(-EINVAL, ret_why, "%s: not a regular file", path);
    return input_read_text(path, INPUT_PROPERTIES, MAX_TEXT, ret, ret_why);
}

char *segment_path(const char *dir, int64_t offset)
{
    return g_strdup_printf("%s/%020" PRId64 ".log", dir, offset);
}

char *snapshot_path(const char *dir, struct snapshot_id id)
{
    return g_strdup_printf("%s/%020" PRId64 "-%010d.checkpoint", dir, id.offset, id.epoch);
}
