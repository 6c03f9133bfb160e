#pragma once
/*
 * What is wrong in a cluster's metadata, before it hurts: contents that make a controller or a broker fail, that keep a
 * deletion or reassignment from ending, or that stop or silently change a migration to KRaft. The rules are tables, one
 * entry a rule, in files named after what they look at; rule.h says what an entry holds.
 *
 * Pure. Any thread: the tree is read in short steps and may change meanwhile.
 */
#include <glib.h>
#include "controller/kafka/dialect.h"
#include "controller/kafka/properties.h"
#include "fs/tree/mirror.h"

enum check_level {
    CHECK_ERROR, /* hurts the cluster as it is */
    CHECK_KRAFT, /* stops or harms a migration to KRaft only */
    CHECK_NOTE,  /* worth knowing */
    CHECK_LEVELS,
};
extern const char *const check_level_names[CHECK_LEVELS];

struct finding {
    const char *rule; /* static */
    enum check_level level;
    int cost;             /* 1: loses data, ... 7: none; rule.h */
    char *path;           /* the znode */
    char *words;          /* printable, one line */
    char *cure;           /* lines that end with a newline; "" */
    char *absent_brokers; /* their ids with commas, if the finding goes when they return; otherwise NULL */
    char *directory;      /* the replica's directory that it is about, or NULL */
    char *key;            /* stays the same until its znode changes; NULL if it was found elsewhere */
    bool has_steps;       /* it has added to the report's sequence */
};

/* What a tree does not show of a broker. */
struct check_broker {
    struct broker_config *config;
    GPtrArray *log_dirs; /* struct check_log_dir */
};
struct check_log_dir {
    char *path;
    char *fault;              /* why it cannot be read; NULL */
    bool missing;             /* there is no such directory */
    char *cluster_id;         /* of meta.properties; NULL: none */
    char *broker_id;          /* of meta.properties; NULL: none */
    GHashTable *topic_ids;    /* topic -> the id in partition.metadata; both char* */
    GArray *logs;             /* struct check_log; may be NULL */
    GPtrArray *unknown_names; /* char*: directories that are not named like a replica; may be NULL */
};
/* A partition's directory. */
struct check_log {
    char *name, *topic;
    int32_t partition;
    char topic_id[23]; /* "": unknown */
    bool stray;
};

struct check_source {
    struct dialect at_start; /* decides which config keys and ACL operations exist, also if the tree changes */
    struct mirror *tree;
    bool incomplete;             /* a part of it could not be read: what is missing says nothing */
    const GPtrArray *brokers;    /* struct check_broker; empty: none is known */
    const GPtrArray *unread;     /* char*: broker files and log dirs that could not be read; may be NULL */
    const struct survey *survey; /* survey.h; may be NULL */
    GHashTable *suspects;        /* NULL, or the `keys` of an earlier report; other findings are then left out */
};

#define OFFSETS_ARE_GONE "the groups have lost their offsets in a rescued topic: set them before consumers start"

struct check_report {
    GPtrArray *findings; /* struct finding, the dearest first */
    GHashTable *keys;    /* the set of their keys */
    GArray *steps;       /* struct step (steps.h) */
    GPtrArray *sequence; /* char*: the lines of those steps */
    bool rescues;        /* they keep a topic whose deletion has begun */
    bool is_adopted;     /* the mount has -o adopt */
    guint accepted;      /* findings that were taken out */
    guint unreadable;    /* nodes that were denied or unreachable, and may hide findings */
    guint unassigned;    /* findings that rely on a topic or replica being absent (survey.h) */
    guint role_findings; /* findings that compare the brokers' roles with the tree (survey.h) */
    bool incomplete;     /* so may a part of the source, a broker file or a log dir */
    GPtrArray *unproven; /* char*: the topics to ask for by name (survey.h) */
    char *looked_at;     /* "3 brokers, 12 topics, ..." */
    char *not_checked;   /* what the source does not show */
};

struct check_report *check_run(const struct check_source *source);
/* Returns the finding about a stored config or quota that keeps a broker from starting, to be freed, or NULL. */
char *check_why_no_start(struct mirror *tree, const struct dialect *dialect);
void check_report_free(struct check_report *r);
/* Adds one that was found elsewhere; the strings are copied. */
void check_report_add(struct check_report *r, const char *rule, const char *path, const char *words, const char *cure);
/* Restores the order of the findings after others were added. */
void check_report_sort(struct check_report *r);
