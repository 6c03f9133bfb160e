#pragma once
/*
 * Keeps editors' backup, swap and probe files out of the cluster's directories (PATH_MANAGED). Such a file becomes a
 * private file. If it could also be meant as a node it is refused, because a private file would hide that the write had
 * no effect. Without policy.guard only unmistakable files are recognised. FUSE thread only.
 */
#include "fs/fuse/entry.h"

enum editor_file {
    EDITOR_NONE,
    EDITOR_PRIVATE,
    EDITOR_STAGING,   /* private too, and about to be renamed over the file that is being saved */
    EDITOR_AMBIGUOUS, /* for editor_refuse() */
    EDITOR_PROBE,     /* if vim cannot create it, vim overwrites the file instead of renaming it */
};

/* What a new file is, by its name and the flags of open(2). */
enum editor_file editor_file(struct mount *m, const struct entry *entry, int flags);
/* Is it `F.new` or the output of patch(1), beside a file F, where the cluster can hold no such file?
 * See also policy.holds_writes. */
bool editor_saves_beside(fuse_req_t req, const struct entry *entry, int flags);
/* Is it a backup, NAME~, of vim or a fork? neovim opens it like any other file, so editor_file() cannot tell. */
bool editor_is_vim_backup(fuse_req_t req, const struct entry *entry);
/* Is it the file that git writes beside one that it has tried to remove? */
bool editor_is_git_output(fuse_req_t req, const struct entry *entry, int flags);
void editor_refuse(fuse_req_t req, const struct entry *entry);
/* Logs that the file is private, unless vim creates it: vim removes its files. */
void editor_warn(struct mount *m, const struct entry *entry, int flags);
/* Answers a rename that makes a backup, and returns true; `from` stays. `to` is `name` in `parent`. */
bool editor_rename(
        fuse_req_t req, const struct entry *from, const struct entry *to, fuse_ino_t parent, const char *name);
/* Is it a file that an editor tries to create beside any file that it opens or saves, and can do without? */
bool editor_tries_name(const char *name, int flags);

/* To save a file, vim first reads it again for its backup. That read belongs to the write: the user does not see its
 * result, so it must not hide another client's change from the write's guards. This notes a read of the inode's data.
 */
void editor_note_read(const struct handle *h);
/* Is this process a vim that has read the inode before? */
bool editor_reads_again(const struct inode *i, pid_t pid);
