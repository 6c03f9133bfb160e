#pragma once
/*
 * A survey is what the brokers were found to hold: logs in their log dirs, topics in their metadata caches, and the
 * roles of their replicas. leftover.c, roles.c and deletion.c compare it with the tree. Pure: the caller reads the
 * disks or asks the brokers.
 *
 * People delete what a finding names, and a topic can be created or moved while the brokers are read. So the caller
 * also reads the assignments twice, before and after the brokers. One reading is the tree that is checked, and the
 * other is `assignments`. A log is a leftover only if neither names it.
 *
 * A tree from admin requests also lacks the topics that ACLs hide, while brokers report the logs of all topics. There,
 * a topic counts as deleted only if the brokers say so when they are asked for it by name.
 */
#include "controller/diagnosis/check/check.h"
#include "controller/kafka/controller_view.h"

struct surveyed_broker {
    int32_t id;
    GPtrArray *log_dirs;      /* struct check_log_dir; empty if they were not read, or if check_broker has them */
    GPtrArray *cached_topics; /* char*; empty if they were not read */
    bool has_cache;           /* a real broker has listed its cached topics */
    bool has_roles;           /* the survey has its replicas */
    /* The rest is known only of a hosted broker. */
    bool is_stopped, is_paused, has_offline_dir, is_replication_paused;
    GHashTable *cached_sizes;  /* each of cached_topics -> its number of partitions */
    int64_t stop_zxid;         /* as in struct hosted_view */
    GPtrArray *unread_dirs;    /* char*: log dirs that have failed, or have no meta.properties */
    int64_t last_notification; /* it ignores numbers up to this one, and the mount gives such numbers; otherwise -1 */
};

/* What a running broker does with one replica. Of a stopped hosted broker, it has only what its disk shows. */
struct surveyed_replica {
    const char *topic;
    int32_t partition, broker;
    bool is_unknown; /* The broker has not told the next two. */
    bool leads;
    bool is_idle;                      /* A hosted broker neither leads nor follows. */
    int32_t leader_epoch;              /* LEADER_EPOCH_NONE if it has accepted no state */
    int32_t cached_leader;             /* in a real broker's cache; LEADER_NONE if there is none, or if unknown */
    int32_t partition_epoch;           /* -1 if unknown */
    int64_t topic_czxid;               /* of the znode for which a hosted broker has it; 0 if unknown */
    struct broker_ids *replicas, *isr; /* of a leader; NULL if unknown */
    char topic_id[23];                 /* "" if unknown */
    char *log_dir;                     /* NULL if unknown */
    /* These are read from a hosted log's files, if no replica that has a directory leads the partition. */
    bool is_log_unread;
    int32_t log_epoch; /* the last leader epoch in the log, or LEADER_EPOCH_NONE */
    int64_t log_end;
    struct surveyed_replica *next; /* of the same partition */
};

/* What the brokers said when they were asked for a topic by name. */
struct named_topic {
    bool is_unknown;   /* a broker says that it does not exist */
    bool is_described; /* a broker has it */
    const char *doubt; /* why the responses prove nothing, or NULL; the string is never freed */
};

/* A `-delete` directory that a hosted broker has failed to remove. */
struct undeleted_log {
    int32_t broker;
    const char *path, *why; /* The path is in the survey's `names`, and the reason is never freed. */
};

struct survey {
    GPtrArray *brokers;      /* struct surveyed_broker */
    GArray *undeleted;       /* struct undeleted_log */
    GPtrArray *unseen;       /* char*: what could not be read, with the reason, for "not checked" */
    const char *failure;     /* the entry of `unseen` for a hosted log dir that should have been readable, or NULL */
    GHashTable *assignments; /* from survey_assignments(); NULL if the tree cannot have changed */
    GHashTable *named;       /* a topic's name -> struct named_topic */
    GHashTable *replicas;    /* the first struct surveyed_replica of each partition (a set) */
    GStringChunk *names;     /* their topics */
    bool has_roles;          /* some broker has */
    GHashTable *held;        /* a topic's name -> its enum held_topic, as a hosted controller tells */
    GHashTable *injected;    /* a topic's name -> why its deletion waits, if a line of .state/faults holds it */
    char *set_aside;         /* where leftovers go; NULL unless the brokers are those of a mount */
    bool is_unclean;         /* a hosted broker allows unclean elections by default */
    int64_t roles_zxid;      /* of a mounted tree before the roles were read; otherwise INT64_MAX */
    struct mirror *later;    /* the tree after the roles were read, if it was read again; owned */
    bool is_unconfirmed;     /* the other reading has failed, so nothing counts as a leftover */
    bool is_hosted;          /* the brokers are those of a cluster directory */
    bool has_asked;          /* running brokers were asked for what is not on this machine */
    bool is_of_copy;         /* the tree may be older than the log dirs, as a backup is */
};

typedef struct survey Survey;
struct survey *survey_new(void);
void survey_free(struct survey *s);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Survey, survey_free)
/* The result belongs to the survey. */
struct surveyed_broker *survey_add_broker(struct survey *s, int32_t id);
/* Returns NULL if the survey lacks that broker. */
const struct surveyed_broker *survey_broker(const struct survey *s, int32_t id);
/* Returns an enum held_topic, or 0. */
int survey_held(const struct survey *s, const char *topic);
/* Returns the topic's entry in `named`, and adds it if necessary. */
struct named_topic *survey_name_topic(struct survey *s, const char *topic);
void survey_add_unseen(struct survey *s, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* Returns each topic's name with its znode's data (struct bytes, or NULL). Returns NULL if the topics are unknown. */
GHashTable *survey_assignments(struct mirror *tree);
/* Returns a text that differs if the brokers hold other logs, roles or cached topics. */
char *survey_holdings(const struct survey *s);
/* Returns why a topic that the brokers do not list may be known to them all the same, or NULL. */
const char *survey_doubt(const struct survey *s, const char *topic, bool may_be_cached);

/* The result belongs to the survey. */
struct surveyed_replica *survey_add_replica(struct survey *s, int32_t broker, const char *topic, int32_t partition);
void survey_forget_roles(struct survey *s);
/* Each returns NULL if there is none. */
struct surveyed_replica *survey_replicas(const struct survey *s, const char *topic, int32_t partition);
struct surveyed_replica *survey_find_replica(
        const struct survey *s, int32_t broker, const char *topic, int32_t partition);
bool survey_has_roles_of(const struct survey *s, int32_t broker);
/* Returns whether this znode of `tree` has changed while the roles were read, so that they cannot be compared. */
bool survey_saw_change(const struct survey *s, struct mirror *tree, const char *path);

/* Returns an array that owns its struct check_log_dir. */
GPtrArray *check_log_dirs_new(void);
/* The result belongs to `dirs`. */
struct check_log_dir *check_log_dirs_add(GPtrArray *dirs, const char *path);
/* Adds a replica's directory, unless its name can be no topic's. `topic_id` may be NULL. */
void check_log_dir_add(struct check_log_dir *dir, const char *name, const char *topic, int32_t partition,
        const char *topic_id, bool is_stray);
