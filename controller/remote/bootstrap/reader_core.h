#pragma once
/*
 * Shared by the files that turn responses into nodes. Each send_*() sends what can be asked without any response, and
 * does not wait. The matching read_*() takes those requests, blocks, and adds to `update`.
 *
 * What the cluster refuses or lacks becomes a placeholder, and is not a failure. The functions fail, with ETIMEDOUT
 * and a reason, when an answer is missing; the nodes then keep their last known data.
 */
#include <stdatomic.h>
#include "controller/remote/bootstrap/reader.h"
#include "controller/remote/bootstrap/update.h"
#include "controller/remote/client/connection.h"

struct image;

struct reader {
    struct reader_config config;
    struct connection connection;
    struct update update;
    GHashTable *omissions; /* subject -> struct omission */
    Request *moves;        /* the last ListPartitionReassignments that succeeded; may be NULL */
    GHashTable *known;     /* the ids of all brokers that are registered or hold replicas */
    GHashTable *vanished;  /* the topics (a set) that their last DescribeConfigs did not find */
    struct ages *ages;
    GPtrArray *just_read;      /* the paths for `ages`, which gets them when the mirror shows their values */
    bool needs_probe;          /* the server may create a topic that a read names (client/auto_creation.h) */
    bool hides_topics;         /* as probe_topic_access() last found */
    bool controller_is_silent; /* when it was last asked */
    bool skips_configs;        /* The scope needs no config of a topic that it does not name. */
    bool wants_names;          /* The scope needs nothing but the names of the topics. */
    bool is_late;              /* The part that is being read was left out by the start. */
    atomic_bool has_all_topics;
    bool loaded; /* the first reading is complete */
};

/* The requests of one part, in the order in which send_*() has sent them. */
typedef GPtrArray sent_requests;

/* To the chosen broker. Returns the request, which `sent` owns. */
static inline Request *reader_send(struct reader *r, sent_requests *sent, Request *request, int timeout_ms)
{
    connection_send(&r->connection, r->connection.broker, request, timeout_ms);
    g_ptr_array_add(sent, request);
    return request;
}

/* The first request of this kind; NULL: there is none. */
static inline Request *sent_find(const sent_requests *sent, const struct wire_message *message)
{
    for (guint i = 0; i < sent->len; i++)
        if (((Request *)sent->pdata[i])->question.request == message)
            return sent->pdata[i];
    return NULL;
}

/* ---- omissions.c ---- */
GHashTable *omissions_new(void);
/* For `just_read`. */
void reader_note_read(struct reader *r, const char *path);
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
int read_quorum(struct reader *r, Request *request, int64_t *ret_offset, char **ret_why);
void send_fenced_brokers(struct reader *r, sent_requests *sent);
/* `fenced`: the request of send_fenced_brokers(); NULL: they stay as they are. */
void read_brokers(struct reader *r, const struct MetadataResponse *m, Request *fenced);
int read_live_brokers(struct reader *r, Request *request, char **ret_why);
/* Takes the nodes of an image, and frees it. Going through records gives the bytes of a metadata log's tree. */
GHashTable *image_take_nodes(struct image *image);

/* ---- read_topics.c ---- */
Request *send_moves(struct reader *r);
/* Takes the request over. */
int read_moves(struct reader *r, Request *sent, char **ret_why);
void send_topics(struct reader *r, const char *only, sent_requests *sent);
/* The same for a reader that skips configs, which then leaves out that of `only` too. */
void send_bare_topic(struct reader *r, const char *only, sent_requests *sent);
/* Brokers and topics, with the configuration of those that have none yet. `only`: NULL, or one topic, whose
 * configuration is read too; then EACCES if this user may not describe it. `fresh_moves`: read_moves() came just
 * before. */
int read_topics(struct reader *r, const char *only, sent_requests *sent, bool fresh_moves, char **ret_why);
/* Adds those of the named topics that exist, and removes the others. */
void send_named_topics(struct reader *r, const GPtrArray *names, sent_requests *sent);
int read_named_topics(struct reader *r, Request *request, char **ret_why);

/* ---- read_configs.c ---- */
Request *topic_configs_send(struct reader *r, const char *const *names, guint n);
int topic_configs_receive(struct reader *r, Request *request, char **ret_why);
/* `only`: NULL, or the name of one node in /config/brokers. */
void send_broker_configs(struct reader *r, const char *only, sent_requests *sent);
void read_broker_configs(struct reader *r, const char *only, sent_requests *sent);
/* Of groups and client metrics. */
void send_config_lists(struct reader *r, sent_requests *sent);
int read_listed_configs(struct reader *r, const sent_requests *sent, char **ret_why);

/* ---- read_access.c ---- */
void send_quotas(struct reader *r, sent_requests *sent);
/* With the users' SCRAM credentials. The directories on the way to `path` stay, for its writer's next command. */
int read_quotas(struct reader *r, const char *path, const sent_requests *sent, char **ret_why);
/* Of one resource if `path` names one, else all. For /kafka-acl itself, they also find out `hides_topics`. */
void send_acls(struct reader *r, const char *path, sent_requests *sent);
int read_acls(struct reader *r, const char *path, const sent_requests *sent, char **ret_why);
