#pragma once
/*
 * A survey is what the brokers were found to hold: logs in their log dirs, and topics in their metadata caches.
 * leftover.c compares it with the tree. Pure: the caller reads the disks or asks the brokers.
 *
 * People delete what a finding names, and a topic can be created or moved while the brokers are read. So the caller
 * also reads the assignments twice, before and after the brokers. One reading is the tree that is checked, and the
 * other is `assignments`. A log is a leftover only if neither names it.
 *
 * A tree from admin requests also lacks the topics that ACLs hide, while brokers report the logs of all topics. There,
 * a topic counts as deleted only if the brokers say so when they are asked for it by name.
 */
#include "controller/check/check.h"

struct surveyed_broker {
    int32_t id;
    GPtrArray *log_dirs;      /* struct check_log_dir; empty if they were not read, or if check_broker has them */
    GPtrArray *cached_topics; /* char*; empty if they were not read */
};

/* What the brokers said when they were asked for a topic by name. */
struct named_topic {
    bool is_unknown;   /* a broker says that it does not exist */
    bool is_described; /* a broker has it */
    const char *doubt; /* why the responses prove nothing, or NULL; the string is never freed */
};

struct survey {
    GPtrArray *brokers;      /* struct surveyed_broker */
    GPtrArray *unseen;       /* char*: what could not be read, with the reason, for "not checked" */
    const char *failure;     /* the entry of `unseen` for a hosted log dir that should have been readable, or NULL */
    GHashTable *assignments; /* from survey_assignments(); NULL if the tree cannot have changed */
    GHashTable *named;       /* a topic's name -> struct named_topic */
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
/* Returns the topic's entry in `named`, and adds it if necessary. */
struct named_topic *survey_name_topic(struct survey *s, const char *topic);
void survey_add_unseen(struct survey *s, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* Returns each topic's name with its znode's data (struct bytes, or NULL). Returns NULL if the topics are unknown. */
GHashTable *survey_assignments(struct mirror *tree);
/* Returns a text that differs if the brokers hold other logs or cached topics. It leaves out the topics' ids. */
char *survey_holdings(const struct survey *s);

/* Returns an array that owns its struct check_log_dir. */
GPtrArray *check_log_dirs_new(void);
/* The result belongs to `dirs`. */
struct check_log_dir *check_log_dirs_add(GPtrArray *dirs, const char *path);
/* Adds a replica's directory, unless its name can be no topic's. `topic_id` may be NULL. */
void check_log_dir_add(struct check_log_dir *dir, const char *name, const char *topic, int32_t partition,
        const char *topic_id, bool is_stray);
