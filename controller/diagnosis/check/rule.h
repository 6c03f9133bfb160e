#pragma once
/*
 * One rule, one entry: its name, what it looks at, the words, the cure. The files with the tables look at the things of
 * their kind one by one (look_at()), and the first rule that fits speaks.
 *
 * Words and cures are texts with places: `{key}` stands for the fact `key`, which the rule's function or the table's
 * file has given. In words a fact is made printable; in a cure it is quoted for a shell, so that it can be pasted
 * whatever it is.
 *
 * A cure is read in the mount. A line without a gap must be safe whatever the tree does not show; else it has a gap in
 * capital letters, which the mount refuses as long as it is not filled, or stands behind a `#`. Nothing in a `#` line
 * needs a closing quote: some shells read those lines, too.
 *
 * A tree does not show whether an absent broker will return. A rule that its absence can trip gives the fact `wait`,
 * which becomes the first line of the cure. Any step that a returning broker makes needless stands behind a `#`, or has
 * a gap, and follows the condition that the broker is permanently lost.
 *
 * A repair must work in a guarded live mount, or name the option that it needs. A raw mount validates nothing, so its
 * placeholders are shell variables: ${NAME:?}. A command behind a `#` ends the line, and follows "# " or ": ".
 */
#include "controller/diagnosis/check/check.h"
#include "controller/diagnosis/check/steps.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/znodes.h"

/* What a rule's finding costs, for the order of the findings. */
enum check_cost {
    COST_DATA = 1,   /* messages, topics, the whole cluster, or a stranger gets in */
    COST_HEADLESS,   /* a migration stops half way: no controller until somebody acts */
    COST_BROKERS,    /* brokers do not start again */
    COST_NO_START,   /* the migration does not begin */
    COST_CONTROLLER, /* the cluster suffers now or at its next failover, the migration passes */
    COST_SETTINGS,   /* settings or partition states are dropped or changed */
    COST_NOTHING,
};

struct look;

enum { CURES_MAX = 5 };

#define NEEDS_RAW "# on a live cluster, this needs -o raw:\n"
#define NEEDS_NOGUARD "# on a live cluster, this needs -o noguard:\n"

/* These end a cure whose rule adds steps (steps.h). The second also makes the cure's commands steps, and adds an
 * election after them. If the cure has a gap or no command, a person must act first, unless the fact `certain` is
 * given. */
#define SEE_STEPS "# follow the steps at the end of this report\n"
#define THEN_ELECT "# this takes a new controller: follow the steps at the end of this report\n"

/* Consequences that many rules share. A finding with one of them keeps the steps from electing, or starting brokers. */
#define BROKERS_FAIL "brokers fail at their next start"
#define MIGRATION_CRASHES "a migration crashes the KRaft controller"
#define NO_ELECTION "no new controller can be elected"
#define ELECTION_LOOP "after the next failover, the controller is stuck in an election loop"

struct rule {
    const char *name; /* as in the table of what was tried with real programs */
    enum check_level level;
    enum check_cost cost;
    bool (*fits)(struct look *l); /* may give facts */
    const char *words;            /* NULL: the rule does not hold in ZooKeeper mode */
    const char *cures[CURES_MAX]; /* the first of which all facts are given is used */
    bool admin_api; /* admin requests to a ZooKeeper-mode cluster show this too, and the cures work through them */
    struct {
        enum check_level level;
        const char *words;            /* NULL: the rule does not hold on KRaft */
        const char *cures[CURES_MAX]; /* none: those above */
    } kraft;
};

/* The words of a note that holds for every kind of tree. */
#define NOTE_EVERYWHERE(text) .words = (text), .admin_api = true, .kraft = {.level = CHECK_NOTE, .words = (text)}

/* All that the rules know of the whole tree. */
struct check {
    struct mirror *tree;
    bool incomplete;
    struct dialect dialect;
    struct dialect at_start;   /* as in struct check_source */
    GHashTable *unreadable;    /* path -> errno, of the placeholders that rules have met */
    const GPtrArray *settings; /* struct check_broker */
    const struct survey *survey;
    GHashTable *local;             /* broker ids (a set) whose log dirs were looked for on this machine */
    GPtrArray *unmatched_log_dirs; /* char*: those with logs that do not have the cluster's and the broker's id */
    char *cluster_id;              /* NULL if the tree has none */
    GHashTable *suspects;          /* as in struct check_source */
    GArray *steps;                 /* as in struct check_report */
    unsigned old_markers;          /* delete markers that are older than their topics */
    bool rescues;                  /* as in struct check_report */
    GHashTable *offline;           /* names (a set) of the hosted topics that have a partition without a leader */
    GHashTable *lagging;           /* the same for a replica that is out of sync */
    GHashTable *removed;           /* names (a set) of the topics that brokers still hold, and the tree does not */
    unsigned unassigned;           /* as in struct check_report */
    unsigned role_findings;        /* as in struct check_report */
    GHashTable *cached;            /* names (a set, borrowed) of the topics in any broker's metadata cache */
    GHashTable *unproven;          /* topic -> why it is not shown to be deleted; both are borrowed */
    GPtrArray *findings;
    GHashTable *live;      /* broker id -> struct broker_registration, of those that have a session */
    GHashTable *hosts;     /* broker ids (a set) that hold a replica */
    GHashTable *deleted;   /* names (a set) of the topics that are being deleted */
    guint racks;           /* different ones of the live brokers; 0 if one has none */
    GHashTable *features;  /* name -> how many live brokers support it */
    int32_t epoch;         /* of the controller, as its node has it; -1: none */
    int32_t highest_epoch; /* of a controller in a partition's state */
    unsigned above_epoch;  /* partitions with one above that of the node */
    char *first_above;     /* the state node of the first of them */
    bool has_topic_ids;    /* one of the topics has, so all should */
    bool has_run;          /* a broker or a controller has used this tree */
    bool reassigning;      /* a partition is being moved */
    bool unlisted;         /* the cluster does not list the replicas of a partition, so `hosts` is incomplete */
    unsigned topics, partitions, entities, acls; /* how much has been looked at */
};

struct fact {
    const char *name; /* static */
    char *text;
    bool ours; /* not from the tree: it needs no quotes */
};

/* One thing that is looked at. */
struct look {
    struct check *check;
    const char *path;  /* of the znode that a finding names */
    const void *thing; /* what the table's functions expect */
    GArray *facts;     /* struct fact; the last of a name counts */
};

/* Asks the rules in their order; the first that fits adds a finding, if it holds for this kind of tree. False: none
 * fits. Of the znode these facts are given: `node`, its place in the mount, `file`, that of its data, `name`, the last
 * component, and `rm`, the command that removes it. */
bool look_at(struct look *l, const struct rule *rules, size_t n);
#define LOOK_AT(l, rules) look_at(l, rules, G_N_ELEMENTS(rules))
void look_init(struct look *l, struct check *c, const char *path, const void *thing);
void look_clear(struct look *l);
/* Gives a fact. Returns true, so that a rule can end with it. */
bool fact(struct look *l, const char *name, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* The same for words of our own, which are no single word for a shell. */
bool phrase(struct look *l, const char *name, const char *words);
/* Gives the place of a znode in the mount as a fact. */
void path_fact(struct look *l, const char *name, const char *path);
/* Gives the empty fact `certain`, which stands in cures that are safe only where a rule has looked at more. */
bool certain(struct look *l);
/* Gives the usual `wait` for these brokers, such as "3" or "3,4". Returns true. */
bool wait_for(struct look *l, const char *brokers);

/* Adds a step to the sequence. `text` can have places for facts. The step is dropped if the rule's finding is. */
void add_step(struct look *l, enum step_kind kind, int32_t broker, const char *text);
/* Adds a STEP_BLOCKS_ELECTION that lets the sequence go on if the command `unless` succeeds. */
void block_election(struct look *l, const char *unless, const char *text);
/* Adds the steps that move the directory in the fact `dir` out of the broker's log dir. */
void set_aside(struct look *l, int32_t broker);
/* Is this broker registered? Unlike is_live(), it knows when all hosted brokers are stopped. */
bool is_running(const struct check *c, int32_t broker);

/* ---- reading ---- */

/* The node's data, one reference, and its stat; false if it is missing or unreadable. Outputs may be NULL. */
bool check_get(const struct check *c, const char *path, struct bytes **ret_data, struct zstat *ret_stat);
/* Records the node if its data is a placeholder. */
bool check_note_unreadable(const struct check *c, const char *path, const struct bytes *data);
/* Is it, or the directory that would hold it, a placeholder? Records that. */
bool check_is_unreadable(const struct check *c, const char *path);
/* Names of the children (char*), never NULL. */
GPtrArray *check_children(const struct check *c, const char *path);

/* What Kafka's readers find in a node. */
enum document_shape { SHAPE_NULL, SHAPE_EMPTY, SHAPE_NO_JSON, SHAPE_NO_OBJECT, SHAPE_OBJECT };
struct document {
    enum document_shape shape;
    cJSON *root; /* SHAPE_OBJECT; else NULL */
};
void document_read(struct document *d, const struct bytes *data);
void document_clear(struct document *d);
/* The member of an object; NULL: none. */
const cJSON *document_get(const struct document *d, const char *key);
bool json_is_int32(const cJSON *item);
/* A number as it is written in the node; newly allocated. */
char *json_number_text(const cJSON *item);
/* A list of 32-bit integers? */
bool json_is_ids(const cJSON *item);
/* Such a list; NULL: an empty one. */
struct broker_ids *json_read_ids(const cJSON *list);
/* Leaves the first 1000. */
void cut_ids(struct broker_ids **ids);
/* The first of `keys` (ended by NULL) that is missing or that `good` does not hold for; NULL: none. */
const char *document_fault(const struct document *d, const char *const *keys, bool (*good)(const cJSON *item));

/* The controller's epoch, which the states of partitions are compared with. */
void read_epoch(struct check *c);
/* The areas; each looks at its part of the tree. In this order. */
void check_brokers(struct check *c);
void check_topics(struct check *c);
void check_fenced_brokers(struct check *c); /* after check_topics() */
void check_election(struct check *c);
void check_cluster(struct check *c);
void check_requests(struct check *c);
void check_markers(struct check *c);
void check_configs(struct check *c);
void check_quotas(struct check *c);
void check_access(struct check *c);
void check_foreign_forms(struct check *c); /* after all that can find a value to be broken */
void check_leftovers(struct check *c);
void check_held_names(struct check *c);
/* If the other rules have added steps, starts the hosted brokers that partitions wait for, and prevents unclean
 * elections. */
void check_unclean_elections(struct check *c);
