#pragma once
/* Reads a cluster through admin requests, into a mirror. It changes nothing in the cluster. One thread; it blocks. */
#include <glib.h>
#include "controller/remote/bootstrap/ages.h"
#include "controller/remote/bootstrap/scope.h"
#include "fs/tree/mirror.h"
#include "fs/tree/txn.h"

struct client;
struct reader;

struct reading {
    int err; /* 0; EACCES: the named topic is hidden; ETIMEDOUT: the tree may be stale */
    char *why;
    bool connected;  /* a broker answers */
    bool confirmed;  /* it had applied all that the KRaft controller had committed */
    int32_t broker;  /* the one that was read */
    int64_t work_us; /* as in struct client_question, of all its requests */
};

/* Something that the tree lacks. */
struct omission {
    char *subject; /* usually a path */
    int err;       /* EACCES, EOPNOTSUPP, ETIMEDOUT, or EHOSTDOWN for a dead broker's settings */
    char *why;
    bool is_late; /* It was found by a first reading that the start had left out. */
};

/* These subjects are no paths. */
#define OMITTED_ACLS "some ACLs"
#define OMITTED_QUOTAS "some quotas"
#define OMITTED_LATEST "the latest changes"

struct reader_config {
    const char *servers;    /* HOST[:PORT],... */
    const char *origin;     /* their key and file, for errors; NULL: the command line */
    const char *cluster_id; /* NULL: the first one that answers */
    struct client *client;
    struct mirror *mirror;
    void *ctx;
    void (*publish)(void *ctx, struct commit *commit);    /* applies it to the mirror */
    void (*omitted)(void *ctx, const struct omission *o); /* once for each cause; may be NULL */
    const struct scope *scope;                            /* borrowed; NULL: everything */
    void (*part_read)(void *ctx);                         /* after the mirror and the ages show a part; may be NULL */
    bool defers_settings; /* Without a scope: configs, quotas and ACLs get `bytes_unread` instead of their values. */
};

#define PART_TOPICS "/brokers/topics"
#define PART_TOPIC_CONFIGS "/config/topics"

/* What is read in one go. */
struct part {
    char *path;
    GPtrArray *topics; /* only these of PART_TOPIC_CONFIGS or PART_TOPICS; else NULL */
};
struct part *part_new(const char *path);
void part_free(void *part);

/* Reads the scope. 0, or -errno with one line. Close the reader even after a failure. */
int reader_open(const struct reader_config *config, struct reader **ret, char **ret_why);
void reader_close(struct reader *r);
/* Reads the parts that have these paths, with requests that are sent together. `current`: the broker must have caught
 * up with the controller. The result has the first error. */
struct reading reader_read(struct reader *r, const struct part *const *parts, guint n, bool current);
/* They last as long as the reader. */
struct ages *reader_ages(const struct reader *r);
/* The set of the topics in the tree that did not exist when their configs were last requested. It is borrowed. */
GHashTable *reader_vanished(const struct reader *r);
/* Adds all parts (struct part) but PART_TOPICS, with up to `slice` topics in each. */
void reader_list_settings(const struct reader *r, guint slice, GQueue *parts);
/* Adds the parts (struct part) among `parts` (enum scope_part) that are still unread, except the configs of topics. Any
 * thread may call this. */
void reader_list_unread(const struct reader *r, unsigned parts, GPtrArray *ret);
/* Applies creations and removals to the mirror alone. */
void reader_apply(struct reader *r, struct txn *txn);
/* Have all topics been read at least once? Any thread. */
bool reader_has_all_topics(const struct reader *r);
/* May the cluster have topics that this user cannot see? That is possible as long as the ACLs are unread. */
bool reader_hides_topics(const struct reader *r);
/* Did the controller fail to respond when it was last asked? */
bool reader_controller_is_silent(const struct reader *r);
/* HOST:PORT of the broker that is read, to be freed; NULL: there is none. */
char *reader_address(const struct reader *r);
/* Returns copies of the omissions (struct omission), sorted by subject. */
GPtrArray *reader_omissions(const struct reader *r);
