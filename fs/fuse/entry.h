#pragma once
/* Names in directories, which the kernel calls entries: what each means, and the inode for it. */
#include "fs/fuse/fusefs.h"

enum entry_type {
    ENTRY_NODE,    /* the znode `path`, there (`node`) or not */
    ENTRY_DATA,    /* `.data` of the znode `path` */
    ENTRY_TEMP,    /* the private file `temp` */
    ENTRY_VIRTUAL, /* below `.state`: `path` */
};
struct entry {
    enum entry_type type;
    char *path;
    bool exists, directory;
    uint64_t ino;       /* of `node`, or of its `.data`; 0 without a node */
    bool copy;          /* it is being created by a program that copies a tree (copy.h) */
    struct znode *node; /* a reference: the znode itself, or the one `.data` belongs to */
    struct inode *temp; /* a reference */
};
/* 0 or an errno: ESTALE (the directory is gone), ENAMETOOLONG, EINVAL (no znode can have the name; the reason is then
 * in `*ret_why`, static), ENOTDIR. */
int entry_find(struct mount *m, fuse_ino_t parent, const char *name, struct entry *ret, const char **ret_why);
void entry_clear(struct entry *entry);
/* The same for an operation that makes, removes or renames: answers the request if there is an error, with a line in
 * `.state/errors`. */
bool entry_find_or_refuse(fuse_req_t req, fuse_ino_t parent, const char *name, struct entry *ret);

/* The inode of a znode or its `.data` that has been found, with one lookup more: a reference, or NULL if it has gone
 * since. */
struct inode *entry_inode(struct mount *m, const struct entry *entry);
/* The inode for what a request has made at `path`: the znode's own if it has the shape that was asked for, else a
 * staged one for `asked`. A reference, with one lookup. */
enum entry_shape { MADE_FILE, MADE_DIRECTORY, MADE_DATA };
struct inode *entry_made(struct mount *m, const char *path, const char *asked, enum entry_shape shape);
/* A new, empty private file of the caller: a reference, with one lookup. NULL: the directory has been removed. */
struct inode *entry_new_temp(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, bool backup);
/* Makes `to`, which is `name` in `parent`, a private copy of `from`. Returns 0 or an errno. */
int entry_copy_to_private(
        fuse_req_t req, const struct entry *from, const struct entry *to, fuse_ino_t parent, const char *name);
