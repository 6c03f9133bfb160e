#pragma once
/* Reads the snapshot that health/ judges. Nothing here fails the query: what cannot be read becomes a gap.
 * Responses come from slightly different times, so a change in between can look like a problem. A replica that is out
 * of sync, a commit before the start of its log, and a missing directory are therefore confirmed first. */
#include "controller/diagnosis/health/snapshot.h"
#include "controller/mount/state/for_people.h"

/* Returns an empty snapshot. Its time is taken before any commit is read, so that a slow reading ages no message. */
struct snapshot new_snapshot(struct state_file *f);
/* Reads the whole cluster or, if the path names a topic, what concerns that topic. */
struct snapshot read_snapshot(struct state_file *f);
/* Adds groups that have been read with their end offsets. `failure` is why parts of them are unknown, or NULL. */
void snapshot_add_groups(struct query *q, struct snapshot *s, group_list groups, const char *failure);

/* ---- for the files that do the reading ---- */

struct health_reading {
    struct state_file *file;
    struct query *query;
    struct snapshot *snapshot;
    struct inventory logs; /* has the brokers' disks, and the sizes of at least the partitions that move */
    bool from_brokers;     /* the brokers have described the topics, and `q->metadata` lists those that are up */
    bool leaders_known;
    const char *hidden_topics;  /* why topics may be hidden from this user, or NULL */
    const char *unread_configs; /* why some topic's `throttled` is unknown, or NULL */
    GPtrArray *rate_requests;   /* NULL unless `from_brokers` is set */
};

/* Takes the query's failure or warning, if any, as a gap. Returns its reason, or NULL. */
static inline const char *take_gap(struct health_reading *r, unsigned about, const char *subject)
{
    const char *why = take_doubt(r->query);
    snapshot_add_gap(r->snapshot, about, subject, why);
    return why;
}

/* health_topics.c: reads the partitions, the log dirs, the moves and the quorum. */
void read_topics_for_health(struct health_reading *r);
/* health_brokers.c */
void read_brokers_for_health(struct health_reading *r);
/* health_groups.c */
void read_groups_for_health(struct health_reading *r);
/* health_throttles.c */
void send_rate_requests(struct health_reading *r);
void read_throttles_for_health(struct health_reading *r);
/* health_moves.c: needs the brokers' rates. */
void read_move_throttles(struct health_reading *r);
/* health_hosted.c: reads the pending configs, the replicas' directories and `.state/check`. */
void read_hosted_for_health(struct health_reading *r);
