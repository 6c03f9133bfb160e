#pragma once
/* The model of a Kafka group of any type, and the text of its files in `.state/groups`. All of a group's data is
 * allocated in one arena. Pure. */
#include "controller/kafka/group_znodes.h"
#include "controller/kafka/fields.h"
#include "controller/kafka/wire/codec.h"

enum group_type { GROUP_CLASSIC, GROUP_CONSUMER, GROUP_SHARE, GROUP_STREAMS, GROUP_UNKNOWN };

/* Whether a coordinator shows every acknowledged change to a group (group_barrier.h). */
enum group_view { VIEW_UNCHECKED, VIEW_CURRENT, VIEW_MAY_BE_STALE };

struct group_partition {
    const char *topic;
    int32_t partition;
    int64_t committed, start, end; /* negative if unknown */
    int64_t lag;                   /* reported only for a share group */
    const char *metadata;          /* the metadata of the commit; may be NULL */
    bool is_assigned;              /* a member has it; set by group_merge_assignments() */
    bool is_unowned;               /* no member has it, although one should; see unowned.h */
    /* These three are set together with `end`. */
    const struct partition_info *log;    /* NULL if the partition was not described */
    const struct log_settings *settings; /* those of its topic; NULL if `log` is */
    bool is_deleted;                     /* the partition is gone, or its topic is being deleted */
    /* These are the age that --ignore allows its old messages, or 0, and the search for that age, or NULL. */
    int64_t limit_ms;
    const struct partition_info *at_limit;
};
typedef WIRE_ARRAY(struct group_partition) group_partitions;

struct group_member {
    const char *id, *client, *host;
    group_partitions assigned;
    group_partitions owned;              /* what it had when it last joined a classic group, if it tells that */
    WIRE_ARRAY(const char *) subscribed; /* only for a hosted group (stored_groups.h) */
    const char *znode;                   /* only for a hosted group: the member's name in `ids` and `owners` */
};
typedef WIRE_ARRAY(struct group_member) group_members;

struct group {
    const char *id;
    const char *name; /* the name of its directory */
    enum group_type type;
    int32_t coordinator;
    enum group_view view;
    const char *state; /* NULL until the group has been described */
    group_members members;
    WIRE_ARRAY(const char *) subscribed;
    bool assignments_hidden; /* assignments and subscriptions are unknown, as while a classic group rebalances */
    bool other_protocol;     /* its members are not consumers but, for example, the workers of Kafka Connect */
    bool offsets_fetched;
    bool ends_known; /* the end offsets of all its existing partitions are known */
    bool is_new;     /* mkdir has made it, and only this mount knows it */
    group_partitions offsets;
    /* These two are for group_lag(), and are set only if `offsets` shows no lag. */
    group_partitions unlisted;       /* the partitions of its topics that `offsets` lacks */
    const char *undescribed_topic;   /* one of its topics whose partitions are unknown, or NULL */
    const char *why_unowned_unknown; /* see unowned.h */
};

typedef WIRE_ARRAY(struct group) group_list;
typedef WIRE_ARRAY(const char *) group_ids;

/* Encodes the id as a valid znode name, which differs for each id. The caller frees it. */
char *group_encode_id(const char *id);
/* Reverses group_encode_id(). Returns NULL if no id has this encoding. */
char *group_decode_id(const char *name);
/* Like group_encode_id(), but shortens a name that is too long for a file. */
char *group_file_name(const char *id);
/* Reverses group_file_name(). Returns NULL if no id has this name, or if the name was shortened. */
char *group_id_of(const char *name);

struct group *groups_add(struct arena *memory, group_list *groups, const char *id);
void groups_sort(const group_list *groups);
/* The list must be sorted. Returns NULL if it has no such group. */
struct group *groups_find(const group_list *groups, const char *id);

struct group_partition *group_partitions_add(
        struct arena *memory, group_partitions *list, const char *topic, int32_t partition);
/* These two parse the messages that the classic consumer protocol embeds. The first returns false if the assignment is
 * malformed. An empty one is valid, and has no partitions. */
bool group_parse_assignment(struct arena *memory, const void *data, size_t len, group_partitions *ret);
void group_parse_subscription(
        struct arena *memory, const void *data, size_t len, struct group *g, struct group_member *m);

/* Returns the set of topics (char*) that the group's members subscribe to or are assigned. */
GHashTable *group_subscribed_topics(const struct group *g);
/* Returns the set of topics (char*) that the group subscribes to, is assigned, or has offsets in. */
GHashTable *group_topics(const struct group *g);
/* Adds the assigned partitions without a committed offset to `offsets`, and sorts it for group_find_offset(). */
void group_merge_assignments(struct arena *memory, struct group *g);
void group_sort_offsets(const struct group *g);
struct group_partition *group_find_offset(const struct group *g, const char *topic, int32_t partition);

/* Returns a table from each id to the last member that has it. The table points into the list. */
GHashTable *group_index_members(const group_members *members);

/* Returns whether a share group has processed all messages of the partition. Its start offset can be behind the end
 * even then. */
bool group_partition_is_processed(const struct group_partition *p);
/* Returns whether the group has committed an offset in any partition. */
bool group_has_commit(const struct group *g);
/* Returns false if the lag is unknown. The lag is negative if the committed offset is beyond the end. */
bool group_partition_lag(const struct group_partition *p, int64_t *ret);

void group_append_members(const struct group *g, GString *out);
/* Returns whether every partition is known to have the lag 0. */
bool group_looks_caught_up(const struct group *g);
/* Each line begins with `prefix`. */
void group_append_offsets(const struct group *g, const char *prefix, GString *out);
