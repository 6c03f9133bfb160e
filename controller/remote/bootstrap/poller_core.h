#pragma once
/* What the files of the poller share. */
#include <pthread.h>
#include "controller/remote/bootstrap/poller.h"
#include "controller/remote/bootstrap/schedule.h"
#include "controller/kafka/own_moves.h"

#define NEVER INT64_MAX

enum { POLL_SLICE = 100 }; /* how many topics a poll puts in one DescribeConfigs request */

/* A call of poller_read(), or the open of a file. */
struct job {
    const char *path;
    GPtrArray *topics; /* as in struct part */
    /* For an open: the job is over once the file has been read at `since_ms` or later. */
    bool is_open, is_walk;
    bool wants_omissions; /* it reads nothing, and sets the poller's `omissions` */
    /* Only a first reading (deferred_settings.c) has these: its function, and the parts (enum scope_part) that it
     * needs. */
    struct reading (*read_unread)(struct poller *p, const struct job *job);
    unsigned unread;
    int64_t since_ms;
    struct reading result;
    bool done;
};

struct poller {
    struct store base;
    struct store_ops ops;
    struct poller_config config;
    void (*first_poll)(struct poller *p); /* does one step of it; NULL unless the start leaves out the settings */
    bool polls_at_once;
    pthread_t thread;
    bool started;

    /* The thread's own. A sweep reads everything, for `settled` or after a lost connection. */
    struct reader *reader;
    struct schedule schedule;
    int64_t topics_due, settings_due, sweep_due;
    GQueue cycle, sweep; /* struct part: what is left of the periodic reading of settings, and of a sweep */
    guint cycle_parts;
    int64_t cycle_began, sweep_began;
    GQueue settling;        /* struct txn: answered when the sweep ends */
    bool moving;            /* but not while one of own_moves is pending */
    guint read_ahead;       /* how many configs of topics a walk gets at once; 0 before the first walk */
    unsigned first_opens;   /* how many jobs in a row have been the first reading of a topic's config */
    bool has_polled_others; /* The first poll has read all but the configs of topics. */

    /* For the one thread that calls store_refresh(). */
    struct {
        const char *directory;
        unsigned opens;
        int64_t last_ms;
    } walk;

    pthread_mutex_t lock; /* protects all below */
    pthread_cond_t changed;
    bool closing;
    GQueue edits, barriers; /* struct txn */
    GQueue jobs;
    struct job *running; /* NULL also if its caller has given up */
    char *stall;         /* why the last job that waited for a timeout failed */
    int64_t stall_ms;
    struct own_moves own_moves;
    int64_t lost_ms;                /* NEVER: connected */
    int64_t topics_ms, settings_ms; /* when they were last read whole */
    int64_t oldest_config_ms;
    int64_t current_ms; /* when the topics were last read without trouble */
    bool hides_topics;
    bool awaits_first_poll; /* The start has left out the settings, and their first poll has not ended. */
    bool is_silent;         /* an open has waited in vain, or the last reading has found no broker */
    char *address, *since, *trouble;
    GPtrArray *omissions; /* for poller_omissions() to take; may be NULL */
};

/* ---- poller.c ---- */
/* The first two are for the poller's thread. */
struct reading poller_read_parts(struct poller *p, const struct part *const *parts, guint n, bool current);
void poller_poll_topics(struct poller *p);
/* Gives the job to that thread, and waits for it until the deadline. */
struct reading poller_await_job(struct poller *p, struct job job, int64_t deadline_ms);

/* ---- status.c; for the poller's thread ---- */
/* `why` is NULL if a broker responds. */
void status_set_connection(struct poller *p, const char *why);
void status_note_topics(struct poller *p, const char *trouble);
void status_note_oldest_config(struct poller *p);
void status_note_settings(struct poller *p, int64_t began_ms);
/* For struct store_ops; any thread. */
bool status_in_reach(struct store *store);

/* ---- opens.c ---- */
/* For struct store_ops. */
bool opens_is_outdated(struct store *store, const char *path);
char *opens_refresh(struct store *store, const char *path);
/* Returns whether the job is an open whose file is new enough by now. */
bool opens_is_served(struct poller *p, const struct job *job);
/* Does the job of an open, on the poller's thread. */
struct reading opens_read(struct poller *p, const struct job *job);
/* Reads the configs of these topics on that thread. The open of the first one need not wait for all of them. */
struct reading opens_read_configs(struct poller *p, const GPtrArray *topics);
