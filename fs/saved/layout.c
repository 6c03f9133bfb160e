#include "fs/saved/layout.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/saved/folders.h"
#include "fs/saved/saved_file.h"
#include "fs/saved/snapshot.h"
#include "fs/saved/transaction_log.h"

#define VERSION_DIR "version-2"
enum { USUAL_DEPTH = 2 /* data/version-2 */, MAX_NAMED = 10 };

/* ---- one directory ---- */

struct folder {
    char *path;
    struct layout files;
    int depth;
    int err;  /* of listing it */
    bool own; /* SOURCE itself, or its version-2 */
};

static void clear_file(void *p)
{
    g_free(((struct layout_file *)p)->path);
}

static int compare_zxids(const void *a, const void *b)
{
    int64_t x = ((const struct layout_file *)a)->zxid, y = ((const struct layout_file *)b)->zxid;
    return (x > y) - (x < y);
}

/* The zxid in the name of a file; negative: it has another name. */
static int64_t zxid_in(const char *name, const char *prefix)
{
    if (!g_str_has_prefix(name, prefix))
        return -1;
    const char *digits = name + strlen(prefix);
    size_t n = strspn(digits, "0123456789abcdef");
    if (n == 0 || n > 16 || (digits[n] && strcmp(digits + n, ".gz") != 0 && strcmp(digits + n, ".snappy") != 0))
        return -1;
    return (int64_t)g_ascii_strtoull(digits, NULL, 16);
}

static void add_file(GArray *files, const char *dir, const char *name, const char *prefix)
{
    struct layout_file file = {.zxid = zxid_in(name, prefix)};
    if (file.zxid >= 0) {
        file.path = g_build_filename(dir, name, NULL);
        g_array_append_val(files, file);
    }
}

static GArray *new_files(void)
{
    GArray *files = g_array_new(FALSE, FALSE, sizeof(struct layout_file));
    g_array_set_clear_func(files, clear_file);
    return files;
}

/* 0 or errno. */
static int list_files(const char *dir, struct layout *ret)
{
    *ret = (struct layout){new_files(), new_files()};
    DIR *d = opendir(dir);
    if (!d)
        return errno;
    for (const struct dirent *e; (e = readdir(d));) {
        add_file(ret->snapshots, dir, e->d_name, "snapshot.");
        add_file(ret->logs, dir, e->d_name, "log.");
    }
    closedir(d);
    g_array_sort(ret->snapshots, compare_zxids);
    g_array_sort(ret->logs, compare_zxids);
    return 0;
}

void layout_clear(struct layout *l)
{
    g_array_unref(l->snapshots);
    g_array_unref(l->logs);
}

/* Other programs have files named log.1, too. */
static bool any_begins(const GArray *files, bool (*begins)(const uint8_t *bytes, size_t size))
{
    bool found = false;
    for (guint i = 0; i < files->len && !found; i++) {
        g_autofree char *why = NULL;
        struct unpack *in;
        size_t len;
        if (saved_file_open(g_array_index(files, struct layout_file, i).path, SAVED_FILE_ONLY, &in, &why) < 0)
            continue;
        const uint8_t *head = unpack_head(in, &len);
        found = begins(head, len);
        unpack_free(in);
    }
    return found;
}

static bool has_content(const struct layout *files)
{
    return any_begins(files->snapshots, snapshot_begins) || any_begins(files->logs, transaction_log_begins);
}

bool layout_has_files(const char *dir)
{
    struct layout files;
    bool found = list_files(dir, &files) == 0 && has_content(&files);
    layout_clear(&files);
    return found;
}

/* ---- the search ---- */

static void clear_folder(void *p)
{
    struct folder *f = p;
    g_free(f->path);
    layout_clear(&f->files);
}

/* Damaged or unreadable files count where the place leaves no doubt. */
static enum folders_step visit(void *folders, const char *dir, int depth)
{
    bool versioned = g_str_has_suffix(dir, "/" VERSION_DIR);
    struct folder f = {.path = g_strdup(dir), .depth = depth, .own = depth == 0 || (depth == 1 && versioned)};
    f.err = list_files(dir, &f.files);
    bool named = f.files.snapshots->len > 0 || f.files.logs->len > 0;
    if ((versioned && (named || f.own || f.err != 0)) || (f.own && f.files.snapshots->len > 0) || has_content(&f.files))
        g_array_append_val(folders, f);
    else
        clear_folder(&f);
    return FOLDERS_ENTER;
}

static GArray *search(const char *dir, bool *ret_is_complete)
{
    GArray *folders = g_array_new(FALSE, FALSE, sizeof(struct folder));
    g_array_set_clear_func(folders, clear_folder);
    *ret_is_complete = folders_search(dir, visit, folders);
    return folders;
}

bool layout_exists(const char *dir)
{
    g_autoptr(GArray) folders = search(dir, &(bool){0});
    return folders->len > 0;
}

/* ---- the choice ---- */

static struct folder *folder_at(const GArray *folders, guint i)
{
    return &g_array_index(folders, struct folder, i);
}

/* Can `logs` be the dataLogDir of `data`? Logs from before that setting may have stayed in dataDir. */
static bool is_pair(const struct layout *data, const struct layout *logs)
{
    if (logs->snapshots->len > 0 || logs->logs->len == 0)
        return false;
    return data->logs->len == 0 || g_array_index(data->logs, struct layout_file, data->logs->len - 1).zxid <
                                           g_array_index(logs->logs, struct layout_file, 0).zxid;
}

static char *join_paths(const GArray *folders, const char *separator)
{
    GString *out = g_string_new(NULL);
    for (guint i = 0; i < MIN(folders->len, MAX_NAMED); i++)
        g_string_append_printf(out, "%s%s", i > 0 ? separator : "", folder_at(folders, i)->path);
    return g_string_free(out, FALSE);
}

/* Leaves one folder, or a dataDir and then its dataLogDir. False: there is no way to choose. */
static bool choose(GArray *folders)
{
    if (folders->len == 2 && !is_pair(&folder_at(folders, 0)->files, &folder_at(folders, 1)->files)) {
        struct folder first = *folder_at(folders, 0);
        *folder_at(folders, 0) = *folder_at(folders, 1);
        *folder_at(folders, 1) = first;
    }
    if (folders->len == 1 ||
            (folders->len == 2 && is_pair(&folder_at(folders, 0)->files, &folder_at(folders, 1)->files)))
        return true;
    const struct folder *own = NULL; /* a data directory may hold copies of itself */
    for (guint i = 0; i < folders->len; i++)
        if (folder_at(folders, i)->own && (!own || folder_at(folders, i)->depth > own->depth))
            own = folder_at(folders, i);
    const char *path = own ? own->path : NULL;
    for (guint i = folders->len; path && i-- > 0;)
        if (folder_at(folders, i)->path != path)
            g_array_remove_index(folders, i);
    return path != NULL;
}

int layout_find(const struct saved_config *saved, struct layout *ret, char **ret_why)
{
    bool is_complete;
    g_autoptr(GArray) folders = search(saved->source, &is_complete);
    if (folders->len == 0)
        return explain(-ENOENT, ret_why, "%s: it has no snapshot and no transaction log", saved->source);
    bool chosen = choose(folders);
    for (guint i = 0; i < folders->len; i++) {
        const struct folder *f = folder_at(folders, i);
        if (f->err != 0)
            return explain(-f->err, ret_why, "%s: %s", f->path, g_strerror(f->err));
    }
    g_autofree char *paths = join_paths(folders, chosen ? " and " : ", ");
    if (!chosen)
        return explain(-EINVAL, ret_why,
                "%s: it contains the data of several ZooKeeper servers or backups (%s): name one of them",
                saved->source, paths);
    struct folder *data = folder_at(folders, 0), *logs = folder_at(folders, folders->len - 1);
    if (MAX(data->depth, logs->depth) > USUAL_DEPTH || !is_complete) {
        g_autofree char *text = g_strdup_printf("%s: reading ZooKeeper's data in %s%s", saved->source, paths,
                is_complete ? "" : "; there may be more, because " FOLDERS_LIMIT);
        saved->note(saved->ctx, text);
    }
    *ret = (struct layout){g_array_ref(data->files.snapshots), g_array_ref(data->files.logs)};
    for (guint i = 0; logs != data && i < logs->files.logs->len; i++) {
        struct layout_file file = g_array_index(logs->files.logs, struct layout_file, i);
        file.path = g_strdup(file.path);
        g_array_append_val(ret->logs, file);
    }
    return 0;
}
