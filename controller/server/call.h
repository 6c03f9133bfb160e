#pragma once
/* One request, and the answer that is being made. Belongs to the network thread. */
#include "controller/config/describe.h"
#include "controller/kafka/broker_metadata.h"
#include "controller/server/network.h"
#include "controller/server/server_core.h"
#include "controller/server/subjects.h"
#include "controller/kafka/wire/header.h"
#include "controller/kafka/wire/messages.h"

#define ANONYMOUS "User:ANONYMOUS"

struct call {
    struct server *server;
    struct connection *connection; /* a reference */
    struct arena *memory;
    struct request_header header;
    const char *principal; /* NULL until the client has logged in */
    bool is_unchecked;     /* Its listener cannot tell who the client is, so no ACL applies. */
    const struct api *api; /* apis.h */
    const void *request;
    struct subjects subjects;
    FaultLine *fault;       /* The line of `.state/faults` that the request has met, or NULL. */
    gen_t released_in;      /* held as background work since a change of the faults has released the call, or 0 */
    enum kafka_error error; /* It fails the whole request, which then changes nothing (gate.h). */
    struct {
        bool has_authorizer, allows_everyone; /* The broker's settings. */
        const char *host;                     /* The client's address as ACLs spell it, or NULL if no ACL applies. */
        GString *denials;                     /* The details for the log, or NULL. */
        unsigned n_denials;
    } access;       /* of gate.c */
    void *response; /* with its defaults at first */
    bool all_topics;
    bool describes_broker;               /* `configs` must include the broker's own config */
    GPtrArray *topics;                   /* char*, borrowed: see call_metadata() */
    struct broker_metadata *metadata;    /* the newest answer; NULL: the broker has died */
    struct broker_configs *configs;      /* likewise */
    GHashTable *seen;                    /* see call_count() */
    struct broker_choice *broker_choice; /* for placing new partitions */
    unsigned pending;                    /* parts that are under way */
    void *work;                          /* the handler's own */
    /* of waiting.c; a wait by a fault also uses `deadline_ms` and `then` */
    int64_t deadline_ms;
    bool asked, ask_again;
    bool (*met)(const struct call *call);
    void (*then)(struct call *call);
};

/* Reads the header; its key is -1 if there is none. The body stays in `in`. */
struct call *call_new(struct server *s, struct connection *c, struct wire_reader *in);
void call_free(struct call *call);
/* Holds and returns the generation for work that the call causes. */
gen_t call_hold(const struct call *call);
/* Sends the response, and frees the call. */
void call_answer(struct call *call);
/* One of the `pending` parts is done. The last one answers. */
void call_part_done(struct call *call);
/* Closes the connection instead, as Kafka does when there is no answer. */
void call_drop(struct call *call);

/* A copy that lives as long as the call. NULL in, NULL out. */
const char *call_text(const struct call *call, const char *text);
const char *call_format(const struct call *call, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Returns the client's name for a line of a journal: `client "ID"`, or `a client` if the request has no client id. */
const char *call_client(const struct call *call);

/* Appends them to a WIRE_ARRAY(int32_t) of the answer. `ids` may be NULL. */
void call_add_ids(const struct call *call, void *array, const struct broker_ids *ids);

/* Counts one more occurrence of a key in the request. Both return how many there are. */
unsigned call_count(struct call *call, const char *key);
unsigned call_counted(const struct call *call, const char *key);
/* Is this key new to the call? What a request repeats is dealt with once: a small one could ask for a lot of work. */
bool call_first_time(struct call *call, const char *key);
/* For a second pass over counted keys, where the last occurrence wins: takes one off. */
bool call_last_time(struct call *call, const char *key);
const char *call_partition_key(const struct call *call, const char *topic, int32_t partition);
/* `read` looks at the broker that was called, on the engine thread (NULL: it has died); then `then` goes on, on the
 * network thread. Meanwhile nobody else uses the call. */
void call_ask(struct call *call, void (*read)(struct call *call, const struct running_broker *b),
        void (*then)(struct call *call));
/* Asks the broker that was called what its metadata cache holds of the topics that were added, or of all. `then` runs
 * on the network thread, with the answer in `call->metadata`. */
void call_add_topic(struct call *call, const char *name);
void call_metadata(struct call *call, bool all, void (*then)(struct call *call));
/* The same for its configuration, in `call->configs`. */
void call_configs(struct call *call, void (*then)(struct call *call));
/* Is the broker that was called the controller? */
bool call_is_for_controller(const struct call *call);
