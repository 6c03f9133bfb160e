#pragma once
/*
 * Stores the writes that wait for a confirmation in `.state/held`, oldest first. Thread-safe; the clock and the random
 * numbers are passed in.
 */
#include "controller/admin/confirm/review.h"
#include "fs/tree/policy.h"

enum { HELD_ID_LEN = 6, HELD_MINUTES = 15, MAX_HELD = 4096, MAX_HELD_BYTES = 64 << 20 };

struct held_writes;

/* A held write is immutable and reference-counted. */
typedef struct held_write {
    char id[HELD_ID_LEN + 1];
    struct request request; /* A copy that owns its paths and its value. */
    struct review review;
    int64_t expires_ms;
    size_t size;
} HeldWrite;

void held_write_unref(struct held_write *w);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(HeldWrite, held_write_unref)
/* Returns the file that the request changes, relative to the mount's root. The caller frees it. */
char *held_request_file(const struct request *request);
/* Returns `ID FILE: TEXT`, without a newline. The caller frees it. */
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
/* An observer is called on any thread, with no lock held. */
typedef void held_observer(enum held_event event, const struct held_write *w);
void held_writes_observe(struct held_writes *h, held_observer *observer);
/* Drops the writes that have expired. All functions below do that too. */
void held_writes_expire(struct held_writes *h);

/* Holds a copy of the request, and takes ownership of the review. If a held write depends on the same facts
 * (review_same()), the new one replaces it, and inherits its id and its position in the list. Returns a reference, or
 * NULL if MAX_HELD or MAX_HELD_BYTES would be exceeded. */
struct held_write *held_writes_add(struct held_writes *h, const struct request *request, struct review *review);
/* Removes and returns the held writes (struct held_write) that change a key or entity that the reviewed request also
 * changes. With `except_same`, a write that depends on the same facts (review_same()) stays. */
GPtrArray *held_writes_supersede(struct held_writes *h, const struct review *review, bool except_same);
/* Returns false if no write has this id. */
bool held_writes_remove(struct held_writes *h, const char *id);
/* Removes a write that has been carried out, and reports HELD_APPLIED to the observer. */
void held_writes_applied(struct held_writes *h, const struct held_write *w);
/* Returns whether the last confirmed write that set this limit has one of the `ids` (a set). */
bool held_writes_have_set(struct held_writes *h, GHashTable *ids, enum limit which);
/* Returns a reference, or NULL. */
struct held_write *held_writes_find(struct held_writes *h, const char *id);
/* Returns references to all held writes (struct held_write). */
GPtrArray *held_writes_list(struct held_writes *h);
