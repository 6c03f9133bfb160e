#pragma once
/* The writes that wait for a confirmation, oldest first. Thread-safe; the clock and the randomness are passed in. */
#include "controller/admin/confirm/review.h"
#include "fs/tree/policy.h"

enum { HELD_ID_LEN = 6, HELD_MINUTES = 15, MAX_HELD = 4096, MAX_HELD_BYTES = 64 << 20 };

struct held_writes;

/* It never changes, and is shared by reference. */
typedef struct held_write {
    char id[HELD_ID_LEN + 1];
    struct request request; /* with its own paths and value */
    struct review review;
    int64_t expires_ms;
    size_t size;
} HeldWrite;

void held_write_unref(struct held_write *w);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(HeldWrite, held_write_unref)
/* The file that the request changes, from the mount's root. To be freed. */
char *held_file(const struct request *request);
/* `ID FILE: TEXT`, without a newline. To be freed. */
char *held_write_line(struct held_writes *h, const struct held_write *w);
bool held_is_id(const char *text);

struct held_config {
    void *ctx;
    int64_t (*now_ms)(void *ctx);
    uint32_t (*random)(void *ctx);
};

struct held_writes *held_writes_new(const struct held_config *config);
void held_writes_free(struct held_writes *h);

enum held_event { HELD_APPLIED, HELD_EXPIRED };
/* Called on any thread, without a lock. */
typedef void held_observer(enum held_event event, const struct held_write *w);
void held_writes_observe(struct held_writes *h, held_observer *observer);
/* Drops what has expired, as every other function does too. */
void held_writes_expire(struct held_writes *h);

/* Holds a copy of the request, and takes the review over. A write with the same terms is replaced, and passes on its id
 * and its place. Returns a reference; NULL: there is no room. */
struct held_write *held_writes_add(struct held_writes *h, const struct request *request, struct review *review);
/* Removes the writes that overlap the review, and returns them (struct held_write). `except_same`: a repetition
 * stays. */
GPtrArray *held_writes_supersede(struct held_writes *h, const struct review *review, bool except_same);
/* False: there is no such write. */
bool held_writes_remove(struct held_writes *h, const char *id);
/* Removes a write that has been carried out. */
void held_writes_applied(struct held_writes *h, const struct held_write *w);
/* Has one of these ids (a set) made the last change to this limit? */
bool held_writes_have_set(struct held_writes *h, GHashTable *ids, enum limit which);
/* A reference, or NULL. */
struct held_write *held_writes_find(struct held_writes *h, const char *id);
/* References to all (struct held_write). */
GPtrArray *held_writes_list(struct held_writes *h);
