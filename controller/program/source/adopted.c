#include "controller/program/source/adopted.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "fs/base/log.h"

/* The file has this line until it has been said, and is empty then. */
static const char hint[] = "log dirs were adopted with this metadata (-o adopt): do not write this dump back to "
                           "ZooKeeper; a topic deleted here must also be marked for deletion there\n";

void adopted_note(const char *metadata)
{
    g_autofree char *path = g_build_filename(metadata, "adopted", NULL);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 && errno == EEXIST)
        return;
    if (fd < 0 || write(fd, hint, sizeof hint - 1) < 0)
        log_warning("%s: %s", path, strerror(errno));
    if (fd >= 0)
        close(fd);
}

bool adopted_is_noted(const char *metadata)
{
    g_autofree char *path = g_build_filename(metadata, "adopted", NULL);
    return access(path, F_OK) == 0;
}

void adopted_say(const char *metadata)
{
    g_autofree char *path = g_build_filename(metadata, "adopted", NULL);
    struct stat st;
    if (stat(path, &st) < 0 || st.st_size == 0)
        return;
    fprintf(stderr, "kafkafs: %s", hint);
    int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
    if (fd >= 0) /* else it is said again */
        close(fd);
}
