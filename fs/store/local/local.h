#pragma once
/*
 * The embedded store (LMDB) of a cluster directory.
 *
 * One store thread takes queued transactions, validates each against what is stored plus what the batch has done so
 * far, commits the batch with one fsync, and then publishes and answers each of them in order.
 *
 * All sessions end with the daemon: ephemeral nodes left by a crash are removed at open, before store_load().
 *
 * Each function returns 0, or -errno with one clear line in `*ret_why` (to be freed). `dir` is the metadata directory.
 */
#include <stdio.h>
#include <sys/types.h>
#include "fs/store/store.h"

/* `dir` is created if absent (`create`); -EBUSY if another process has it open (store_holder()); -EUCLEAN damaged;
 * -EPROTO made by a newer version; -EROFS, -EACCES, -ENOSPC. `read_only`: changes get ZNOTREADONLY. */
int store_open_lmdb(const char *dir, bool create, bool read_only, const struct store_config *config, struct store **ret,
        char **ret_why);
/* That process, as it has said itself; 0: nobody has. */
pid_t store_holder(const char *dir);
/* Returns whether it is certain that no process has the store open for writing. */
bool store_is_idle(const char *dir);

/* ---- offline: `kafkafs --check`, `--dump`, `--load`, `--clone` ---- */
/* Tells `fault` each fault, and returns their number. */
int store_check(const char *dir, store_fault *fault, void *arg, char **ret_why);
/* Does the same with the store's open file. It gives no reason. */
int store_check_file(int fd, store_fault *fault, void *arg);
/* Visits what can be read of a store, its ephemeral nodes included; then -EUCLEAN if it is damaged. */
int store_salvage(const char *dir, node_visitor *visit, void *arg, char **ret_why);
/* A new store. `fill` hands the nodes to `add(store, ...)`, parents first, and returns 0, or -errno with one line; then
 * nothing is made. -EEXIST if a store is there. Ephemeral nodes are left out, as if their sessions had ended. */
typedef int store_filler(void *arg, node_taker *add, void *store, char **ret_why);
int store_build(const char *dir, store_filler *fill, void *arg, char **ret_why);
/* A new store from such text, with the same stat fields. -EEXIST if a store is there; -EINVAL for a bad line, which is
 * named by its number. Else as store_build(). */
int store_load_text(const char *dir, FILE *in, char **ret_why);
