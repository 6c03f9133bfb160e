#pragma once
/*
 * A store on a live ensemble: a client like any other, over one connection.
 *
 * The thread of the store polls that connection; nothing else waits for the network. While it is away, the mirror stays
 * as it was, and transactions wait for the length of the session's timeout. After that store_in_reach() is false.
 */
#include "fs/net/detour.h"
#include "fs/store/store.h"
#include "fs/tree/mirror.h"

struct zookeeper_config {
    const char *servers;         /* HOST:PORT[,HOST:PORT...][/CHROOT] */
    const char *tls_file;        /* NULL: without TLS; zookeeper.ssl.* (fs/net/tls.h) */
    const char *auth_file;       /* NULL: nobody in particular (login.h) */
    const struct detour *detour; /* borrowed; may be NULL */
    const char *const *roots;    /* the names in its root that are followed, ended by NULL; NULL: all */
    const char *needed;          /* a name without which its root is not what is meant; NULL: none */
    /* With a login, a new node that `is_secret` accepts is private, even below an open parent. Besides its creator, it
     * admits the owners of `readers_node`, or of its parent if that node is missing. But if `readers_node` is open,
     * those who need the secret may have no login, so the new node gets its parent's ACL. Both may be NULL together. */
    bool (*is_secret)(const char *path);
    const char *readers_node;
    int session_timeout_ms;
    bool read_only;
    /* What the feed is applied to: what is read is compared with it. */
    struct mirror *mirror;
    /* What has become of a change at `path` whose caller got ZOPERATIONTIMEOUT after it had been sent: "unknown" then,
     * and "done", "not done" or "cannot be told" after the next connection. Store thread. May be NULL. */
    void (*told)(void *ctx, const char *path, const char *what);
    void *ctx;
    struct settle *settle; /* other clients' changes are held as work; NULL: they are not */
};

/* 0, or -errno with one clear line in `*ret_why` (to be freed). The connection is made by store_load(). */
int store_open_zookeeper(const struct zookeeper_config *zookeeper, const struct store_config *config,
        struct store **ret, char **ret_why);
/* Who has logged in, to be freed; NULL: not known. Any thread. */
char *store_zookeeper_user(struct store *store);
