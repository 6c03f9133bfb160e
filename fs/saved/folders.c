#include "fs/saved/folders.h"

#include <dirent.h>
#include <glib.h>
#include <stdint.h>
#include <sys/stat.h>
#include "fs/base/text.h"

/* An extracted backup has paths like HOST/var/lib/zookeeper/data/version-2. */
enum { MAX_DEPTH = 8, MAX_FOLDERS = 20000 };

static bool is_new_directory(GHashTable *seen, const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISDIR(st.st_mode) &&
           g_hash_table_add(seen, g_strdup_printf("%jx:%jx", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino));
}

static void add_children(GPtrArray *level, GHashTable *seen, const char *dir)
{
    DIR *d = opendir(dir);
    if (!d)
        return;
    for (const struct dirent *e; g_hash_table_size(seen) <= MAX_FOLDERS && (e = readdir(d));) {
        if (e->d_name[0] == '.' || e->d_type == DT_REG)
            continue;
        g_autofree char *path = g_build_filename(dir, e->d_name, NULL);
        if (is_new_directory(seen, path) && g_hash_table_size(seen) <= MAX_FOLDERS)
            g_ptr_array_add(level, g_steal_pointer(&path));
    }
    closedir(d);
}

bool folders_search(const char *top, enum folders_step (*visit)(void *arg, const char *dir, int depth), void *arg)
{
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GPtrArray) next = g_ptr_array_new_with_free_func(g_free);
    if (is_new_directory(seen, top))
        g_ptr_array_add(next, g_strdup(top));
    for (int depth = 0; next->len > 0; depth++) {
        g_autoptr(GPtrArray) level = next;
        next = g_ptr_array_new_with_free_func(g_free);
        g_ptr_array_sort(level, text_compare);
        for (guint i = 0; i < level->len; i++) {
            enum folders_step step = visit(arg, level->pdata[i], depth);
            if (step == FOLDERS_STOP)
                return true;
            if (step == FOLDERS_ENTER && depth < MAX_DEPTH)
                add_children(next, seen, level->pdata[i]);
        }
    }
    return g_hash_table_size(seen) <= MAX_FOLDERS;
}
