#pragma once
/*
 * A tree as text, of whatever store: one line a znode, parents first, siblings sorted by name.
 *
 *   PATH czxid=N mzxid=N pzxid=N ctime=N mtime=N version=N cversion=N [ephemeralOwner=N] [data=DATA]
 *
 * No `data=` is null data; DATA goes on to the end of the line. A backslash is written `\\`, a newline `\n`, any other
 * control character or byte that is not UTF-8 `\xNN`, and so is a space in PATH. When a line is read, a number that is
 * left out is 0. Every line ends with a newline, so that a text that was cut is noticed. Blank lines and
 * aligned columns are read too, in the encodings and with the line ends of fs/base/line_reader.h.
 */
#include <glib.h>
#include <stdio.h>
#include "fs/tree/change.h"

/* A line has room for 16 MiB of data, escaped. */
#define TREE_TEXT_MAX_LINE ((size_t)65 << 20)
#define TREE_TEXT_MAX_SIZE ((uint64_t)2 << 30)

struct tree_text;

struct tree_text *tree_text_new(void);
void tree_text_free(struct tree_text *t);
/* False: the node and all below it must be left out. A placeholder is written as empty data, which is read as denied.
 */
bool tree_text_can_hold(const struct bytes *data);
/* Adds a node, in any order: a visitor for store_load(). */
void tree_text_add(void *tree_text, const char *path, struct bytes *data, const struct zstat *stat);
/* Writes all of it. 0 or -EIO. */
int tree_text_print(struct tree_text *t, FILE *out);
void tree_text_append(struct tree_text *t, GString *out);

/* Reads a text. 0, or -errno with one clear line in `*ret_why` (to be freed): -EINVAL for a bad line, which is named by
 * its number, or -EFBIG above a limit. */
int tree_text_read(FILE *in, node_taker *add, void *arg, char **ret_why);
/* The same, but leaves out bad lines: then -EUCLEAN, or -EINVAL if half of the lines are bad. */
int tree_text_salvage(FILE *in, node_taker *add, void *arg, char **ret_why);
