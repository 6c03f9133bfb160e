#pragma once
/* Inside the controller thread: what controller_thread.c (queue, loop, functions for other threads) and
 * controller_thread_env.c (the candidates' environment) share. */
#include <pthread.h>
#include <semaphore.h>
#include "controller/core/controller.h"
#include "controller/core/observer.h"
#include "controller/brokers/engine/controller_thread.h"

struct candidate {
    struct controller_thread *thread;
    struct controller *controller;
    int32_t broker_id;
    int64_t session;
    const atomic_bool *unclean_default;
    int64_t timer_ms; /* CLOCK_MONOTONIC, -1: not armed */
};

struct watch;

struct controller_thread {
    struct controller_thread_config config;
    struct broker_link link;
    struct queue *queue;
    pthread_t thread;
    bool started;

    /* ---- of the controller thread ---- */
    GPtrArray *candidates;     /* struct candidate, in the order in which they came */
    struct candidate nobody;   /* whose environment the observer reads by */
    struct observer *observer; /* answers while no candidate is active */
    gen_t gen;                 /* of the event that is being handled */
    atomic_int handling;       /* its enum controller_event_type, -1: none; any thread reads it */

    /* ---- a pipeline of transactions that the thread waits for ---- */
    atomic_size_t running;
    sem_t run_done; /* posted by the last of them */

    /* ---- what is queued ---- */
    atomic_uint waiting[EVENT_TYPES];
    pthread_mutex_t lock; /* protects all below */
    struct watch *pending[EVENT_TYPES];
    bool stopped;    /* the thread has ended */
    GPtrArray *late; /* struct item: came between the closing of the queue and that */
};

/* The environment of a candidate (controller.h). */
struct controller_env candidate_env(struct candidate *candidate);
/* Is it a transaction of this thread's? */
bool thread_owns(const struct controller_thread *t, const struct txn *txn);
