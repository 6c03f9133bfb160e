#pragma once
/* A topic as its node says, for the rules of assignment.c and partition.c. */
#include "controller/diagnosis/check/rule.h"

struct topic {
    const char *name;
    struct zstat stat;
    struct document doc; /* read only if the node is not in the form that Kafka writes, or has no topic id */
    bool readable;       /* Kafka's reader does not throw */
    struct topic_assignment *assignment; /* what it gets: empty if there is no JSON */
    GArray *states;                      /* struct state_node, by partition */
    guint n_nodes;                       /* partitions that have a node, whoever is assigned */
    bool deleted;                        /* marked so */
};
struct state_node {
    int32_t partition;
    struct bytes *data; /* of the node `state`, a reference */
};

/* The maps of partitions in an assignment, ended by NULL. */
extern const char *const assignment_maps[];
/* Is the item missing, or an object? */
bool assignment_map_is_good(const cJSON *item);
/* The first partition with a list in one of the maps that is none of numbers; NULL: all are good. */
const char *assignment_bad_list(const struct document *d);
/* Integer.parseInt() */
bool read_int(const char *text, int32_t *ret);
/* Is this broker registered? If none is, the source does not tell: true. */
bool is_live(const struct check *c, int32_t broker);

/* The id that log dirs of brokers with a replica agree on; NULL: none is known. `*ret_certain`: all of them do. */
const char *log_dirs_topic_id(const struct check *c, const struct topic *t, bool *ret_certain);
/* The cluster's id that all known log dirs agree on; NULL: none is known. `*ret_certain`: those of all brokers do. */
const char *log_dirs_cluster_id(const struct check *c, bool *ret_certain);
/* Adds the findings about a log dir itself. Returns whether its logs belong to this cluster and this broker, which is
 * -1 if unknown. */
bool check_log_dir_identity(struct check *c, int32_t broker, const struct check_log_dir *dir);

/* Looks at name, assignment and topic id; `owners`: topic id -> struct id_owner, of the topics so far. */
void check_assignment(struct check *c, const char *path, const struct topic *t, GHashTable *owners);
struct id_owner {
    char *path;
    int64_t czxid;
};
/* Looks at the brokers that have its replicas. */
void check_replicas(struct check *c, const char *path, const struct topic *t);
/* Looks at the states of its partitions. */
void check_partitions(struct check *c, const char *path, const struct topic *t);
/* Compares its partitions with what the brokers do with them. */
void check_roles(struct check *c, const char *path, const struct topic *t, bool only_directories);
/* Adds the steps that start the hosted brokers which its deletion or its moves wait for. */
void check_waiting_work(struct check *c, const char *path, const struct topic *t);
/* Adds the steps that start these brokers, or restart those with an offline log dir. */
void start_brokers(struct look *l, const struct broker_ids *ids);
/* Adds the finding about a marker whose deletion the controller has given up, and returns whether it has. */
bool check_held_deletion(struct look *l);
/* Fits admin/reassign_partitions if it has a move that does not run. Gives the facts `topic`, `partition` and `why`. */
bool plan_is_ignored(struct look *l);
struct surveyed_replica;
/* Returns the highest leader epoch that a running broker has accepted for these replicas of the topic. */
int32_t highest_epoch(const struct surveyed_replica *list, const struct topic *t);
/* If a replica is known to lead, gives the facts `kept`, its broker, and `state`, in which it goes on leading above
 * `epoch`. Returns whether it did. */
bool give_state_of_leader(struct look *l, const struct topic *t, const struct partition_assignment *p, int32_t epoch);
/* If an edit has taken a hosted leader out of the assignment, adds the step that puts it back, and returns true. */
bool restore_leader(struct look *l, const struct topic *t, const struct partition_assignment *p);
/* Returns whether the topic is being deleted although it has no marker, and adds that finding. */
bool check_unmarked_deletion(struct check *c, const char *path, const struct topic *t);
/* Adds the finding about hosted replicas that have lost their directories. Its writes must follow all others. */
void check_missing_directories(struct check *c, const char *path, const struct topic *t);
/* NULL: the partition has none. */
const struct state_node *find_state(const struct topic *t, int32_t partition);

/* Parts of the cures that write a partition's state. They need the facts `topic`, `partition` and `epoch`. */
#define WHO_LEADS                                                                                                      \
    "# LEADER must be the replica with the longest log in the latest leader epoch, or messages are lost\n"             \
    "# to find it, compare leader-epoch-checkpoint and the sizes in LOG_DIR/{topic}-{partition} on the brokers\n"      \
    "# EPOCH must be higher than the last epoch in those files\n"
#define PRINT_STATE(leader)                                                                                            \
    "printf '{\"controller_epoch\":{epoch},\"leader\":%d,\"version\":1,\"leader_epoch\":%d,\"isr\":[%d]}' " leader     \
    " ${EPOCH:?} " leader " > {file}\n"
#define CHOOSE_LEADER WHO_LEADS "LEADER= EPOCH=\n" NEEDS_RAW PRINT_STATE("${LEADER:?}")
