#pragma once
/*
 * Work for one log dir, between the broker that decides on it and the disk that does it: directories of replicas that
 * are to be made, removed or set aside. Pure.
 */
#include "controller/kafka/requests.h"

enum disk_work {
    DISK_CREATE, /* makes the replica's directory, or completes one that is torn or lacks the topic id. The result is
                    -EEXIST if the directory has another topic id. */
    DISK_DELETE, /* renames the directory to `-delete` and removes it, at once or after the delay. One of another topic
                    id gets its `-stray` name. The log dir is fsynced once a batch. */
    DISK_CHECK,  /* changes nothing; the result is -ENOENT if the directory is missing */
};

/* One replica's directory. */
struct log_task {
    struct topic_ref *topic; /* owned reference; its id is "" if unknown */
    int32_t partition;
    bool future;    /* DISK_DELETE: the `-future` directory of that replica, not its current one */
    bool is_loaded; /* DISK_DELETE: the broker has seen the directory, so its absence fails the log dir, as in Kafka */
    uint32_t index; /* the broker's own */
    /* result */
    int err;    /* 0 or -errno. It says nothing about other tasks unless the batch has `failed`. */
    bool aside; /* DISK_DELETE: what lay there was another topic's and is a `-stray` now */
};

struct disk_batch {
    enum disk_work work;
    int dir;       /* index of the log dir */
    GArray *tasks; /* struct log_task */
    /* result: why the whole log dir has failed (an IOException in Kafka's words), NULL if it has not; owned. Tasks that
     * were not done have an error. */
    char *failed;
};

struct disk_batch *disk_batch_new(enum disk_work work, int dir);
/* Takes a reference to the topic. The task is valid until the next one is added. */
struct log_task *disk_batch_add(struct disk_batch *b, struct topic_ref *topic, int32_t partition);
/* The log dir has failed: the tasks from `from` on have `err`. Takes `why` over. */
void disk_batch_fail(struct disk_batch *b, guint from, int err, char *why);
void disk_batch_free(struct disk_batch *b); /* accepts NULL */
