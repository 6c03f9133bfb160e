#pragma once
/*
 * Shared by the files that turn responses into nodes. Each read_*() blocks, and adds to `update`.
 *
 * What the cluster refuses or lacks becomes a placeholder, and is not a failure. The functions fail, with ETIMEDOUT
 * and a reason, when an answer is missing; the nodes then keep their last known data.
 */
#include "controller/client/connection.h"
#include "controller/bootstrap/reader.h"
#include "controller/bootstrap/update.h"

struct image;

struct reader {
    struct reader_config config;
    struct connection connection;
    struct update update;
    GHashTable *omissions; /* subject -> struct omission */
    Request *moves;        /* the last ListPartitionReassignments that succeeded; may be NULL */
    GHashTable *known;     /* the ids of all brokers that are registered or hold replicas */
    GHashTable *vanished;  /* the topics (a set) that their last DescribeConfigs did not find */
    bool hides_topics;     /* as probe_topic_access() last found */
    bool loaded;           /* the first reading is complete */
};

/* ---- omissions.c ---- */
GHashTable *omissions_new(void);
/* Notes the result of reading `subject`; 0 ends an omission. Each cause is reported once. */
void omission_note(struct reader *r, const char *subject, int err, const char *why);
/* The errno noted for it, or 0. */
int omission_of(const struct reader *r, const char *subject);
/* A reference to the data of a node that could not be read for this reason. */
struct bytes *placeholder_for(int err);
/* The request for `top` and all below it has failed. Returns what read_*() returns. */
int omit_subtree(struct reader *r, const char *top, const Request *failed, char **ret_why);

/* ---- read_cluster.c ---- */
void read_roots(struct reader *r);
/* KRaft: reads the quorum's leader. `*ret_offset`: the last committed offset; unchanged if it is not told. */
int read_quorum(struct reader *r, int64_t *ret_offset, char **ret_why);
void read_brokers(struct reader *r, const struct MetadataResponse *m, bool with_fenced);
int read_live_brokers(struct reader *r, char **ret_why);
/* Takes the nodes of an image, and frees it. Going through records gives the bytes of a metadata log's tree. */
GHashTable *image_take_nodes(struct image *image);

/* ---- read_topics.c ---- */
int read_moves(struct reader *r, char **ret_why);
/* Brokers and topics, with the configuration of those that have none yet. `only`: NULL, or one topic, whose
 * configuration is read too; then EACCES if this user may not describe it. `fresh_moves`: read_moves() came just
 * before. */
int read_topics(struct reader *r, const char *only, bool fresh_moves, char **ret_why);

/* ---- read_configs.c ---- */
Request *topic_configs_send(struct reader *r, const char *const *names, guint n);
int topic_configs_receive(struct reader *r, Request *request, char **ret_why);
/* `only`: NULL, or the name of one node in /config/brokers. */
void read_broker_configs(struct reader *r, const char *only);
/* Of groups and client metrics. */
int read_listed_configs(struct reader *r, char **ret_why);

/* ---- read_access.c ---- */
/* With the users' SCRAM credentials. The directories on the way to `path` stay, for its writer's next command. */
int read_quotas(struct reader *r, const char *path, char **ret_why);
/* Sets `hides_topics`. After read_acls(), which shows whether there is an authorizer. */
void probe_topic_access(struct reader *r);
/* Of one resource if `path` names one, else all. */
int read_acls(struct reader *r, const char *path, char **ret_why);
