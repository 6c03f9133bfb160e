#pragma once
/*
 * Stops a recursive removal of the mount (policy.guard).
 *
 * Each unlink(2) of `rm -r` looks deliberate. But listings begin with nodes that cannot be removed (policy.sentinels),
 * so a recursive removal tries one of them first, and from then on its process may remove nothing. rsync and a shell's
 * glob sort the names; they are recognised by working directory and arguments.
 *
 * A caller in another PID namespace cannot be identified and is never banned. FUSE thread only.
 */
#include "fs/fuse/entry.h"

/* For mount.bans. */
GHashTable *removal_bans_new(void);
/* Refuses the request, and returns true, if the caller may not remove or move `entry`. */
bool removal_refused(fuse_req_t req, const struct entry *entry);
/* `rm -r` skips a directory in which something was refused, so the policy never sees the request that the user meant.
 * Returns how many levels above `entry` the highest directory lies that the caller's command line names. */
unsigned removal_recursion(fuse_req_t req, const struct entry *entry);
/* The calling process is saving `path`, and may not remove it. */
void removal_ban_path(fuse_req_t req, const char *path);

/* In `.state`, with or without guards, the rmdir of a directory that has files is a command. A recursive removal shows
 * itself by what it does before. Callers that cannot be identified count as one, for a few seconds. */
void removal_note_visit(fuse_req_t req, const char *path);
bool removal_has_visited(fuse_req_t req, const char *path);
