#pragma once
/* A group of any type, and its text in `.state/groups`. Everything lies in one arena. Pure. */
#include "controller/readers/fields.h"
#include "controller/wire/codec.h"

enum group_type { GROUP_CLASSIC, GROUP_CONSUMER, GROUP_SHARE, GROUP_STREAMS, GROUP_UNKNOWN };

/* Whether a coordinator shows every acknowledged change to a group (group_barrier.h). */
enum group_view { VIEW_UNCHECKED, VIEW_CURRENT, VIEW_MAY_BE_STALE };

struct group_partition {
    const char *topic;
    int32_t partition;
    int64_t committed, start, end; /* negative: unknown */
    int64_t lag;                   /* only a share group tells it */
    const char *metadata;          /* of the commit; may be NULL */
};
typedef WIRE_ARRAY(struct group_partition) group_partitions;

struct group_member {
    const char *id, *client, *host;
    group_partitions assigned;
    WIRE_ARRAY(const char *) subscribed; /* only of a stored group */
    const char *znode;                   /* likewise: its name in `ids` and `owners` */
};
typedef WIRE_ARRAY(struct group_member) group_members;

struct group {
    const char *id;
    const char *name; /* of its directory */
    enum group_type type;
    int32_t coordinator;
    enum group_view view;
    const char *state; /* NULL: not described */
    group_members members;
    WIRE_ARRAY(const char *) subscribed;
    bool assignments_hidden; /* a classic group reveals neither them nor its subscriptions during a rebalance */
    bool offsets_fetched;
    bool ends_known; /* of all its partitions that exist */
    bool is_new;     /* mkdir has made it, and only this mount knows it */
    group_partitions offsets;
};

typedef WIRE_ARRAY(struct group) group_list;
typedef WIRE_ARRAY(const char *) group_ids;

/* A valid znode name, different for each id. Newly allocated. */
char *group_encode_id(const char *id);
/* The reverse. NULL: no id is encoded like this. */
char *group_decode_id(const char *name);
/* A valid file name, different for each id. Newly allocated. */
char *group_file_name(const char *id);
/* The reverse. NULL: no id has this name, or it is shortened. */
char *group_id_of(const char *name);
/* The partition of __consumer_offsets that holds the group. -1: the id is not UTF-8. */
int32_t group_offsets_partition(const char *id, int32_t partitions);

struct group *groups_add(struct arena *memory, group_list *groups, const char *id);
void groups_sort(const group_list *groups);
/* After groups_sort(). NULL: there is none. */
struct group *groups_find(const group_list *groups, const char *id);

struct group_partition *group_partitions_add(
        struct arena *memory, group_partitions *list, const char *topic, int32_t partition);
/* The embedded messages of the classic consumer protocol. False: malformed. No bytes mean no partitions. */
bool group_parse_assignment(struct arena *memory, const void *data, size_t len, group_partitions *ret);
void group_parse_subscription(struct arena *memory, const void *data, size_t len, struct group *g);

/* The set of topics (char*) that it subscribes to, is assigned, or has offsets in. */
GHashTable *group_topics(const struct group *g);
/* Adds the assigned partitions without a committed offset to `offsets`, and sorts it for group_find_offset(). */
void group_merge_assignments(struct arena *memory, struct group *g);
struct group_partition *group_find_offset(const struct group *g, const char *topic, int32_t partition);

/* NULL: there is none. */
struct group_member *group_find_member(const group_members *members, const char *id);

/* Has a share group processed all messages of the partition? Its start offset can stay behind although it has. */
bool group_partition_is_processed(const struct group_partition *p);
/* False: unknown. It is negative for an offset beyond the end. */
bool group_partition_lag(const struct group_partition *p, int64_t *ret);

void group_append_members(const struct group *g, GString *out);
/* Does every partition have the lag 0? */
bool group_looks_caught_up(const struct group *g);
/* Each line begins with `prefix`. */
void group_append_offsets(const struct group *g, const char *prefix, GString *out);
