#pragma once
/* What the files of the configuration manager share. Not for others: they use manager.h. */
#include "controller/config/dynamic_broker.h"
#include "controller/config/entity.h"
#include "controller/config/manager.h"
#include "controller/config/notification.h"
#include "controller/config/quota.h"
#include "controller/config/topic_config.h"
#include "controller/kafka/znodes.h"

/* A topic whose configuration this broker has read: at its start, for a notification, or for its first replica. */
struct topic_state {
    GHashTable *overrides; /* in force, as topic_config_parse() gives them */
    bool hosted;           /* a replica is here */
    int64_t czxid;         /* of the topic when it was read, 0 if there was none: tells a topic from its successor */
    int64_t mzxid;         /* of the configuration when it was read, 0 likewise */
};

/* The replication throttle of a topic on this broker: "*", partitions, or NULL. */
struct topic_throttle {
    char *leader, *follower;
    int64_t czxid; /* as above */
};

/* Why this broker has refused an entity's config, or some of its keys, when it last read it. */
struct refusal {
    int64_t czxid; /* as above; 0 for other entities than topics */
    char why[];
};

struct config_manager {
    const struct broker_config *config;
    struct config_manager_env env;
    struct dynamic_broker *broker;
    GHashTable *topics;    /* name -> struct topic_state */
    guint topics_full;     /* when there are so many, those of deleted topics are removed */
    GHashTable *throttles; /* topic -> struct topic_throttle; none is empty */
    GHashTable *entities;  /* path of a client, user, pair or ip -> its configuration in force (char* -> char*) */
    GHashTable *users;     /* The same for each user, by the decoded name. A login looks up its credential here. */
    struct quota_table *quotas;
    struct notification_listener *listener;
    char *level_paths[N_BROKER_LEVELS]; /* the two broker entities that apply to this broker */
    GHashTable *last_read;              /* path of an entity that is no topic -> its data (struct bytes) */
    GHashTable *refusals;               /* path -> struct refusal */
    char *conflict; /* why what the two broker entities say cannot come into force together, or NULL */
    bool running;   /* start-up is over: changes are events */
};

/* ---- entity_node.c; `path` is below /config ---- */
/* The configuration that the tree has for an entity; false if it cannot be taken at all (said in errors). A node that
 * is missing, empty or no JSON object reads as no configuration, as in Kafka. */
bool manager_read(struct config_manager *m, const char *path, GHashTable **ret);
/* The czxid of a topic's node, and the mzxid of its configuration's; 0 if there is none. */
int64_t manager_topic_czxid(struct config_manager *m, const char *topic);
int64_t manager_topic_mzxid(struct config_manager *m, const char *topic);
/* A line of `.state/errors`. */
void manager_complain(struct config_manager *m, int err, const char *path, const char *what);
/* One line each, of char*; a document of 900 KB gets no more than a few. */
void manager_complain_all(struct config_manager *m, int err, const char *path, GPtrArray *what);
/* A line of `.state/events` if a value in force has changed; NULL is none. Secrets are hidden. */
void manager_changed(struct config_manager *m, const char *path, const char *key, const struct config_def *def,
        const char *old, const char *now);

/* ---- unapplied.c ---- */
/* These work like manager_complain(), and also keep the refusal until the entity is read again. */
void manager_refuse(struct config_manager *m, const char *path, const char *why);
void manager_refuse_all(struct config_manager *m, const char *path, GPtrArray *reasons);
/* Returns the first few reasons (char*) as one text, or NULL if there are none. The caller frees it. */
char *manager_join_reasons(const GPtrArray *reasons);
/* Returns NULL if this broker uses all that it has last read of the entity. */
const char *manager_why_refused(struct config_manager *m, const char *path);
/* Returns whether an entity that is no topic has other values than when this broker last read it. */
bool manager_is_behind(struct config_manager *m, const char *path);

/* ---- topic_handler.c, broker_handler.c, quota_handler.c ---- */
/* One entity is read and applied; `start`: the broker starts, so there is nothing old to keep. */
void topic_handler_apply(struct config_manager *m, const struct config_entity *e, bool start);
void broker_handler_apply(struct config_manager *m, const struct config_entity *e, bool start);
void quota_handler_apply(struct config_manager *m, const struct config_entity *e, bool start);

/* What is known of the topic that is there now, not of one before it; NULL: nothing. */
struct topic_state *topic_state_find(struct config_manager *m, const char *topic);
struct topic_throttle *topic_throttle_find(struct config_manager *m, const char *topic);
void topic_state_free(void *state);
void topic_throttle_free(void *throttle);
