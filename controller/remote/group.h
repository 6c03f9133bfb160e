#pragma once
/* A group of any type, and its text in `.state/groups`. Everything lies in one arena. Pure. */
#include "controller/wire/codec.h"

enum group_type { GROUP_CLASSIC, GROUP_CONSUMER, GROUP_SHARE, GROUP_STREAMS, GROUP_UNKNOWN };

struct group_partition {
    const char *topic;
    int32_t partition;
    int64_t committed, end, lag; /* negative: none */
};
typedef WIRE_ARRAY(struct group_partition) group_partitions;

struct group_member {
    const char *id, *client, *host;
    group_partitions assigned;
};

struct group {
    const char *id;
    const char *name; /* of its directory */
    enum group_type type;
    int32_t coordinator;
    const char *state; /* NULL: not described */
    WIRE_ARRAY(struct group_member) members;
    WIRE_ARRAY(const char *) subscribed;
    bool assignments_hidden; /* a classic group reveals neither them nor its subscriptions during a rebalance */
    bool offsets_fetched;
    group_partitions offsets;
};

/* A valid file name, different for each id. Newly allocated. */
char *group_file_name(const char *id);

struct group_partition *group_partitions_add(
        struct arena *memory, group_partitions *list, const char *topic, int32_t partition);
/* The embedded messages of the classic consumer protocol. False: malformed. No bytes mean no partitions. */
bool group_parse_assignment(struct arena *memory, const void *data, size_t len, group_partitions *ret);
void group_parse_subscription(struct arena *memory, const void *data, size_t len, struct group *g);

bool group_uses_topic(const struct group *g, const char *topic);
/* Adds the assigned partitions without a committed offset to `offsets`, and sorts it for group_find_offset(). */
void group_merge_assignments(struct arena *memory, struct group *g);
struct group_partition *group_find_offset(const struct group *g, const char *topic, int32_t partition);

/* The files, newly allocated. */
char *group_state_text(const struct group *g);
char *group_members_text(const struct group *g);
char *group_offsets_text(const struct group *g);
char *group_lag_text(const struct group *g);
