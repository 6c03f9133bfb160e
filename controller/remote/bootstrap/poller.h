#pragma once
/*
 * The store of a kafka:// mount. Its thread does all reading, one part at a time, so responses are applied in the order
 * in which they were requested. Transactions change only the mirror; the cluster is changed by admin operations.
 */
#include "controller/remote/bootstrap/reader.h"
#include "controller/kafka/ports.h"
#include "fs/base/journal.h"
#include "fs/store/store.h"

struct poller;

struct poller_config {
    const char *servers, *origin, *cluster_id; /* as in reader_config */
    const struct scope *scope;                 /* likewise */
    int64_t refresh_ms;                        /* 0: only on demand */
    struct client *client;                     /* to be stopped before the store is closed */
    struct mirror *mirror;
    struct settle *settle;
    struct journal *events, *errors;
    struct store_config store;
};

/* store_load() reads the cluster into the config's mirror. */
struct poller *poller_new(const struct poller_config *config);
/* Makes store_load() leave out the configs, quotas and ACLs. They are read when a request needs them, or with the first
 * regular poll. With `polls_at_once`, that poll begins right after the start. */
void poller_defer_settings(struct poller *p, bool polls_at_once);
/* After store_close(). */
void poller_free(struct poller *p);
struct store *poller_store(struct poller *p);

/* The rest is for any thread. */
/* Reads the part that has this path as it is now, or everything for "/". Blocks, at most until `deadline_ms`. */
struct reading poller_read(struct poller *p, const char *path, int64_t deadline_ms);
/* The same for a part with `topics` (struct part). It may keep a reference to the array, which must own its names. */
struct reading poller_read_some(struct poller *p, const char *path, GPtrArray *topics, int64_t deadline_ms);
/* Reads the configs, quotas and ACLs of `needs` that are still unread. It waits as long as a start would, counted from
 * `asked_ms`. The result is an error if no broker responds, or if a topic's config stays unread. Other parts that stay
 * unread are no error, because the start goes on without them too. */
struct reading poller_read_unread(struct poller *p, const struct scope *needs, int64_t asked_ms);
/* Waits until the first poll of the settings has ended, and returns false at the deadline. */
bool poller_await_first_poll(struct poller *p, int64_t deadline_ms);
/* Works as reader_omissions() does, for one caller at a time. Returns NULL if the cluster does not respond. */
GPtrArray *poller_omissions(struct poller *p, int64_t deadline_ms);
/* `.state/settled` waits for these (struct move) from now on. */
void poller_await_moves(struct poller *p, const GArray *moves);
/* False: because of its scope, the tree has only some of the topics. */
bool poller_has_all_topics(struct poller *p);
/* The line of `.state/source`, to be freed. */
char *poller_status(struct poller *p);
struct source_health poller_health(struct poller *p);
