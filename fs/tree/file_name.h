#pragma once
/*
 * File names of znodes. Every znode has exactly one, and most have their own name. `.data` and `.state`, which have a
 * meaning of their own in a mount, are shown as `%2Edata` and `%2Estate`, and a name that looks like such an encoding
 * has its `%` encoded (`%252Edata`). A name that is too long, or that looks like a shortened one, is shortened. Pure.
 */
#include <stdbool.h>
#include <stddef.h>

#define NAME_DATA ".data"
#define NAME_STATE ".state"
#define NAME_MAX_BYTES 255

/* The file name of a znode: `name` itself, or written into `buf`. */
const char *name_encode(const char *name, char buf[NAME_MAX_BYTES + 1]);
/* The same for each component of a path. Newly allocated. */
char *name_encode_path(const char *path);
/* Returns name_encode_path() as one word of a shell command. The caller frees it. */
char *name_shell_word(const char *path);
/* The znode that a file name means: `name` itself, or written into `buf`. NULL for `.data` and `.state`, which mean
 * none, and for a shortened name, which mirror_full_name() knows. `name` has at most NAME_MAX_BYTES. Says nothing about
 * ZooKeeper's rules (path_valid_name). */
const char *name_decode(const char *name, char buf[NAME_MAX_BYTES + 1]);

/* The first 200 bytes of `name`, or up to 3 fewer to end with a character, then `%~` and 32 hex digits of the SHA-256
 * of `identity`. `name` has more than 200 bytes. Returns `buf`. */
const char *name_shorten(const char *name, const char *identity, char buf[NAME_MAX_BYTES + 1]);
/* Has it the form that name_shorten() gives? */
bool name_is_shortened(const char *name);
