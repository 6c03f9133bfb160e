#pragma once
/* Finds the snapshots and transaction logs of one ZooKeeper server in or below a directory. */
#include <glib.h>
#include "fs/saved/saved.h"

/* `snapshot.1f`, `snapshot.1f.gz`, `log.20` */
struct layout_file {
    char *path;
    int64_t zxid;
};

struct layout {
    GArray *snapshots, *logs; /* struct layout_file, oldest first */
};

/* Does `dir` have ZooKeeper's files itself? */
bool layout_has_files(const char *dir);
/* Are there any in or below it? */
bool layout_exists(const char *dir);
/* 0, or -errno with one line: a directory cannot be listed, or there are the files of several servers. */
int layout_find(const struct saved_config *saved, struct layout *ret, char **ret_why);
void layout_clear(struct layout *l);
