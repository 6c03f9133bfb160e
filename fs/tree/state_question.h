#pragma once
/*
 * A question about a path of `.state`, and its answer. The asker embeds the question in whatever waits for the answer.
 * It is answered exactly once, by any thread, maybe before the function that it was given to has returned.
 */
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>
#include "fs/base/requester.h"
#include "fs/base/settle.h"
#include "fs/base/worker.h"
#include "fs/tree/bytes.h"

enum state_query {
    STATE_LOOKUP,   /* what kind of thing is `path`? -> kind, or ENOENT */
    STATE_LIST,     /* -> entries */
    STATE_READ,     /* the whole content -> data */
    STATE_READLINK, /* the target -> data */
    STATE_WRITE,    /* `value`, whole; asked at the write that ends with a newline, or at close */
};
enum state_kind { STATE_DIRECTORY, STATE_FILE, STATE_WRITABLE_FILE, STATE_LINK };
struct state_entry {
    const char *name;
    enum state_kind kind;
};

/* What it refers to is valid during the call only. */
struct state_answer {
    int err; /* a positive errno; 0: the member that the query asks for is set */
    enum state_kind kind;
    const char *doubt; /* STATE_LOOKUP: why the name is only presumed to exist; NULL: it is known to */
    const struct state_entry *entries;
    const char *data;     /* the content; STATE_LOOKUP sets it only if it is already known */
    size_t len;           /* of entries or data */
    struct bytes *shared; /* holds the data, so a reference spares a copy; may be NULL */
};

/* The asker keeps path, value and generation until the answer. */
struct state_question {
    enum state_query query;
    const char *path;           /* "/.state/..." */
    const struct bytes *value;  /* STATE_WRITE */
    struct work_report *report; /* STATE_WRITE; may be NULL (work_report.h) */
    gen_t gen;                  /* held */
    uint64_t epoch;             /* changes with each write to the mount and each read of `settled` */
    pid_t caller;               /* the id of the asking thread; 0 if unknown */
    bool for_size;              /* STATE_READ for a stat: a failure is not written to `.state/errors` */
    bool in_outage;             /* the store is out of reach, so the tree may be very old */
    struct requester requester;
    void (*answer)(struct state_question *q, const struct state_answer *answer);
    void *answerer; /* for whoever answers, until then */
};
/* `path` is this kind of thing. If that is an answer, or an error because the query does not fit, it is given. True:
 * the content is wanted, the entries of a directory or the data of a file or link. */
bool state_wants_content(struct state_question *q, enum state_kind kind);
void state_answer_error(struct state_question *q, int err);
void state_answer_kind(struct state_question *q, enum state_kind kind);
void state_answer_found(struct state_question *q, enum state_kind kind, const char *data, size_t len);
void state_answer_presumed(struct state_question *q, enum state_kind kind, const char *doubt);
void state_answer_bytes(struct state_question *q, const char *data, size_t len);
void state_answer_shared(struct state_question *q, struct bytes *data);
void state_answer_list(struct state_question *q, const struct state_entry *entries, size_t n);
void state_answer_done(struct state_question *q); /* a write was accepted */
/* Leaves the answer to a worker whose items are questions. */
void state_ask_worker(struct worker *w, struct state_question *q);
