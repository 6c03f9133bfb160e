#include "controller/program/repository/repository.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "fs/base/input.h"
#include "fs/base/text.h"

#define MAX_FILE_BYTES ((size_t)32 << 20)
/* The deepest directory is access/config/users/NAME/clients. The limit also ends a loop of symbolic links. */
enum { MAX_DEPTH = 5 };

char *repository_name(const struct repository *r, const char *file)
{
    return strcmp(r->directory, ".") == 0 ? g_strdup(file) : g_build_filename(r->directory, file, NULL);
}

char *repository_subject(const struct repository *r, const char *file)
{
    g_autofree char *name = repository_name(r, file), *part = g_strdup(file);
    for (char *slash; !g_hash_table_contains(r->links, part) && (slash = strrchr(part, '/'));)
        *slash = '\0';
    return g_strconcat(name, g_hash_table_contains(r->links, part) ? THROUGH_A_LINK : "", NULL);
}

/* Returns whether the file exists, and adds it to `r->links` if it is a link. Only ENOENT for the name itself proves
 * absence. A broken link must not look like a removal. */
static bool look_up(struct repository *r, const char *file)
{
    g_autofree char *name = repository_name(r, file);
    struct stat st;
    if (lstat(name, &st) != 0)
        return errno != ENOENT;
    if (S_ISLNK(st.st_mode))
        g_hash_table_add(r->links, g_strdup(file));
    return true;
}

/* Complains unless the file is a regular one, because reading a pipe or a device might never end. */
static bool check_regular_file(const char *name, struct complaints *c)
{
    struct stat st;
    if (stat(name, &st) != 0) {
        complain(c, name, "%s", g_strerror(errno));
        return false;
    }
    if (!S_ISREG(st.st_mode))
        complain(c, name, "this is not a regular file");
    return S_ISREG(st.st_mode);
}

struct bytes *repository_read(const struct repository *r, const char *file, struct complaints *c)
{
    g_autofree char *name = repository_name(r, file), *data = NULL, *why = NULL;
    size_t len;
    if (!check_regular_file(name, c))
        return NULL;
    if (input_read(name, MAX_FILE_BYTES, &data, &len, &why) == 0)
        return bytes_new(data, len);
    complain(c, NULL, "%s", why);
    return NULL;
}

static int is_listed(const struct dirent *entry)
{
    return !g_strv_contains((const char *[]){".", "..", KEEP_FILE, NULL}, entry->d_name);
}

/* Adds the files below `directory` to `r->files`. Unlike g_dir_read_name(), scandir() reports a failed read. */
static void list_files(struct repository *r, const char *directory, int depth, struct complaints *c)
{
    g_autofree char *name = repository_name(r, directory);
    struct dirent **entries = NULL;
    int n = scandir(name, &entries, is_listed, NULL);
    if (n < 0)
        complain(c, name, "%s", g_strerror(errno));
    for (int i = 0; i < n; i++) {
        g_autofree char *file = g_build_filename(directory, entries[i]->d_name, NULL),
                        *child = repository_name(r, file);
        look_up(r, file);
        if (depth < MAX_DEPTH && g_file_test(child, G_FILE_TEST_IS_DIR))
            list_files(r, file, depth + 1, c);
        else
            g_ptr_array_add(r->files, g_steal_pointer(&file));
        free(entries[i]);
    }
    free((void *)entries);
}

void repository_open(struct repository *r, const char *directory, struct complaints *c)
{
    *r = (struct repository){.directory = directory, .files = g_ptr_array_new_with_free_func(g_free)};
    r->links = text_set_new();
    g_autofree char *ignore_file = repository_name(r, IGNORE_FILE), *patterns = NULL, *why = NULL;
    if (look_up(r, IGNORE_FILE) && check_regular_file(ignore_file, c) &&
            input_read_text(ignore_file, INPUT_TEXT, INPUT_MAX_SETTINGS, &patterns, &why) != 0)
        complain(c, NULL, "%s", why);
    r->ignored = ignored_paths_parse(ignore_file, patterns ? patterns : "", c);
    r->has_topics = look_up(r, TOPICS_FILE);
    r->has_access = look_up(r, ACCESS_DIRECTORY);
    if (r->has_access)
        list_files(r, ACCESS_DIRECTORY, 1, c);
    g_ptr_array_sort(r->files, text_compare);
}

void repository_clear(struct repository *r)
{
    g_clear_pointer(&r->ignored, g_ptr_array_unref);
    g_clear_pointer(&r->files, g_ptr_array_unref);
    g_clear_pointer(&r->links, g_hash_table_unref);
}
