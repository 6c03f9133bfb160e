#pragma once
/* A broker of this daemon, whether it runs or not. Lives as long as the engine. */
#include "controller/brokers/engine/engine_internal.h"

enum hosted_state { HOSTED_STOPPED, HOSTED_STARTING, HOSTED_RUNNING, HOSTED_STOPPING, HOSTED_FAILED };

struct hosted_broker {
    struct engine *engine;
    int32_t id; /* -1: not known yet */
    char *file;
    enum hosted_state state;
    int64_t stop_zxid;            /* as in struct hosted_view */
    char *why;                    /* HOSTED_FAILED */
    struct broker_config *config; /* as last read, for the next start; NULL: the incarnation has it, or it was bad */
    GPtrArray *log_dirs;          /* char *: those of the config as last read; may be NULL */
    struct incarnation *now;      /* NULL: none */
    unsigned old_parts;           /* of former lives: threads and sessions that have not ended */
    unsigned sessions;            /* of those: sessions, so the registration may still be there */
    bool start_again;             /* asked to start while it is stopping */
    bool replication_paused;      /* `.state/brokers/B/replication`; outlasts a restart of the broker */
    GArray *starters;             /* struct waiter: for the start under way */
    GArray *mourners;             /* struct waiter: a kill that came while it was dying by itself */
    GHashTable *undeleted;        /* as in struct hosted_view; outlasts a restart of the broker */
    /* protected by engine->lock */
    GHashTable *defaults; /* values of the file as last read */
    char *fault;          /* see hosted_find_fault() */
};

struct hosted_broker *hosted_new(struct engine *e, int32_t id, const char *file);
void hosted_free(struct hosted_broker *h);
struct hosted_broker *hosted_find(struct engine *e, int32_t id);
void hosted_set_id(struct hosted_broker *h, int32_t id);
/* Says it in `.state/events`. */
void hosted_set_state(struct hosted_broker *h, enum hosted_state state);
const char *hosted_state_name(enum hosted_state state);
/* NULL: none any more. */
void hosted_set_fault(struct hosted_broker *h, const char *why);
/* HOSTED_FAILED, said in `.state/errors` too; takes `why` over. */
void hosted_fail(struct hosted_broker *h, int err, char *why);
/* Notes why a properties file has no broker with an id. That holds until a broker starts with it. */
void hosted_note_unused_file(struct engine *e, const char *file, const char *why);
/* Takes a config over: as last read. */
void hosted_set_config(struct hosted_broker *h, struct broker_config *config);

/* Who waits for a broker to start, or to be gone; `answer(arg, err)` once, 0 or a positive errno. */
struct waiter {
    void (*answer)(void *arg, int err);
    void *arg;
};
void waiters_add(GArray *list, void (*answer)(void *arg, int err), void *arg);
/* The list is empty afterwards. */
void waiters_answer(GArray **list, int err);

/* ---- any thread ---- */
/* broker_link.fault: why a broker does not run, or which log dirs of it have failed, in words; NULL: nothing is known.
 * Newly allocated. */
char *hosted_find_fault(void *engine, int32_t id);
/* brokers_port.unused_file */
char *hosted_unused_file(void *engine);
/* brokers_port.file_value and default_int, from the files as last read. */
char *hosted_file_value(void *engine, int32_t id, const char *key);
int64_t hosted_default_int(void *engine, const char *key, int64_t fallback);
