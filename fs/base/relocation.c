#include "fs/base/relocation.h"

#include <fcntl.h>
#include <glib.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>
#include <sys/stat.h>

static int followed_fd = -1; /* It is set before other threads use it. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static GSList *places; /* char *: where the directory has been seen, newest first; protected by `lock` */

void relocation_follow(const char *dir)
{
    g_assert(followed_fd < 0);
    followed_fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    places = g_slist_prepend(places, g_strdup(dir));
}

/* Returns NULL if the directory has no path any more, because it was removed or its disk was detached. */
static char *find_place(void)
{
    g_autofree char *link = g_strdup_printf("/proc/self/fd/%d", followed_fd);
    g_autofree char *place = g_file_read_link(link, NULL);
    struct stat followed, found;
    if (!place || fstat(followed_fd, &followed) < 0 || stat(place, &found) < 0)
        return NULL;
    bool is_same = followed.st_dev == found.st_dev && followed.st_ino == found.st_ino;
    return is_same ? g_steal_pointer(&place) : NULL;
}

char *relocation_identify(struct stat *ret)
{
    if (fstat(followed_fd, ret) < 0)
        return NULL;
    char *place = find_place();
    return place ? place : g_strdup("");
}

/* Returns what follows the directory's place in `path`, or NULL if the path lies elsewhere. */
static const char *find_rest(const char *path)
{
    const char *rest = NULL;
    pthread_mutex_lock(&lock);
    for (const GSList *place = places; place && !rest; place = place->next) {
        size_t len = strlen(place->data);
        if (strncmp(path, place->data, len) == 0 && (path[len] == '/' || path[len] == '\0'))
            rest = path + len;
    }
    pthread_mutex_unlock(&lock);
    return rest;
}

char *relocated_path(const char *path)
{
    const char *rest = find_rest(path);
    g_autofree char *place = rest ? find_place() : NULL;
    if (!place)
        return g_strdup(path);
    pthread_mutex_lock(&lock);
    if (strcmp(place, places->data) != 0)
        places = g_slist_prepend(places, g_strdup(place));
    pthread_mutex_unlock(&lock);
    return g_strconcat(place, rest, NULL);
}
