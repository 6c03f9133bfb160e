#pragma once
/* What the files of this directory share. */
#include <pthread.h>
#include "controller/client/messages.h"
#include "controller/client/results.h"
#include "controller/remote/remote.h"
#include "controller/wire/messages.h"
#include "fs/tree/state_content.h"

struct remote {
    struct remote_config config;
    struct controller_port tree; /* who reads the tree */
    pthread_mutex_t lock;        /* protects what is below */
    GHashTable *faults;          /* broker -> why it could not be asked when it was last tried */
    GHashTable *recent_groups;   /* file name -> struct recent_group (group_list.c) */
    GArray *down;                /* brokers_down() at `down_zxid`; it reads every assignment */
    int64_t down_zxid;
};

/* A question about `.state/brokers/B/SUBJECT/...`, while a broker is asked. */
struct inquiry {
    Request *request; /* set by `ask` */
    struct remote *remote;
    struct state_question *asker;
    const struct subject *subject;
    int32_t broker;
    char **path;   /* the names below the subject */
    guint n;       /* of them */
    int err;       /* set by `ask`, which has logged the reason */
    char **pieces; /* what `path` points into */
};

struct subject {
    const char *name;
    /* Makes the request. Where no broker is needed, it answers by itself, and leaves the request NULL. False:
     * there is no such place. */
    bool (*ask)(struct inquiry *i, struct state_content *ret);
    /* What the response says. 0, or a kafka_error. */
    int (*read)(const struct inquiry *i, const void *response, struct state_content *ret);
};

/* Of the port (config_queries.c). */
int remote_describe(
        void *ctx, int32_t id, const char *const *keys, GHashTable *effective, GHashTable *in_file, char **ret_why);
int remote_validate(
        void *ctx, const struct config_entity *e, const GPtrArray *changed, GHashTable *config, char **ret_why);

/* The files outside `.state/brokers`; views.c routes to them. */
void groups_ask(struct remote *r, struct state_question *asker);
void bootstrap_read(struct remote *r, struct state_question *asker);
void topic_deletion_read(struct remote *r, struct state_question *q, const char *topic);
void topic_groups_read(struct remote *r, struct state_question *asker, const char *topic);
void topic_size_read(struct remote *r, struct state_question *asker, const char *topic);

/* The brokers (int32_t, ascending) that KRaft or an assignment names, and that are not running. */
GArray *brokers_down(struct remote *r);
/* The same on a KRaft cluster, and none in ZooKeeper mode. */
GArray *brokers_fenced(struct remote *r);

extern const struct subject metadata_subject;
extern const struct subject config_subject, config_source_subject;
extern const struct subject logs_subject, log_dirs_subject, offline_log_dirs_subject;
extern const struct subject quotas_subject, throttled_subject;

/* Of a subject that the tree tells, if the broker runs (tree_configs.c). */
bool ask_whether_it_runs(struct inquiry *i, struct state_content *ret);
int read_tree_configs(const struct inquiry *i, const void *response, struct state_content *ret);
