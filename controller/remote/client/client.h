#pragma once
/*
 * Questions to the brokers and controllers of a cluster that runs elsewhere, over Kafka's protocol. One thread asks all
 * of them; who asks waits for nothing. Other modules use it through request.h.
 *
 * A response has the highest version that both sides know. A question that was sent on a connection which then broke
 * is asked again, unless `writes` is set. A proxy may close the connection at one kind of request, so the questions are
 * then sent one at a time, and only the one at fault fails.
 *
 * One that is silent is waited for once, usually for CLIENT_SILENCE_MS. Until it speaks again, questions fail at once.
 *
 * A connection is replaced before its SASL session expires. While a broker throttles a connection, nothing is sent on
 * it, and that time does not count towards the timeout of a read.
 *
 *   peer.c      one of them: its connection, questions and answers in order, timeouts
 *   early.c     reads that do not wait for the end of the greeting
 *   remote_reads.c  the limit on searches in Tiered Storage
 *   greeting.c  versions, login and cluster id of a new connection
 *   node_check.c  whether it leads to the right broker
 *   handshakes.c  the certificates that a new connection sees
 *   auto_creation.c  keeps a server from creating the topics that a read names
 *   token.c     runs the command that gets a token, and keeps the token
 *   oauth.c     curl as that command, for a token endpoint
 *   oauth_settings.c  what the properties file says about that endpoint
 *   security.c  the properties file that Kafka's own tools take as --command-config
 *   timeouts.c  its timeouts, and how long a broker is waited for
 *   client.c    the thread
 *   address.c   where a broker is asked, by its registration in a tree
 */
#include "controller/kafka/requests.h"
#include "controller/kafka/wire/codec.h"

#define CLIENT_DETOUR_ADVICE "If this machine cannot reach the advertised address, use --proxy or --connect-to"
#define CLIENT_SILENCE_MS 3000
#define CLIENT_WRITE_MS 30000
#define CLIENT_THROTTLE_MS 20000
#define CLIENT_MAX_REMOTE_READS 50
/* As `timeout_ms`, for a response that grows with the cluster: all of request.timeout.ms. */
#define CLIENT_LARGE_RESPONSE INT32_MAX

struct client;
struct detour;
struct journal;

/* Everything may be NULL. All but `detour` is copied. */
struct client_config {
    const char *command_config; /* a properties file (security.h); default: plaintext */
    const char *listener;       /* the advertised listener to use; default: the first with the file's protocol */
    const char *token_command;  /* a shell command that prints an OAUTHBEARER token */
    GHashTable *settings;       /* those of `command_config`, if they have been read: it may be a pipe */
    const struct detour *detour;
    bool polls_once; /* No poll can delay a read of `.state`, so both use the same connections. */
};

/* A broker serves a connection's requests one by one, so each channel has its own connection to each address.
 * CHANNEL_FORWARDED is for reads of `.state` that wait for the controller. */
enum client_channel { CHANNEL_STATE, CHANNEL_FORWARDED, CHANNEL_POLL, CHANNEL_ADMIN };

/* The asker embeds it in whatever waits for the answer, and keeps it, and all that it names, until then. */
struct client_question {
    const char *host;
    int32_t port;
    /* Which life of the broker is meant (its epoch): silence in a former one says nothing. 0: not known. */
    int64_t life;
    const char *cluster; /* its id: what another cluster answers there is no answer. NULL: any */
    bool names_node;     /* only the broker with the id `node` may answer */
    int32_t node;
    const struct wire_message *request; /* NULL: the body and the response are those of handshakes.h */
    const void *body;
    int min_version;      /* where older ones mean something else */
    int max_version;      /* is preferred to later ones; 0: none */
    struct arena *memory; /* the response will lie in it */
    /* Called once, on the client's thread, or before client_ask() has returned. `response`: NULL with a positive errno
     * and one line. ETIMEDOUT: nobody answers there; EACCES: the login is refused; EOPNOTSUPP: it does not know the
     * request; EPROTO: what answers is no Kafka; EAGAIN: it is throttled for longer than CLIENT_THROTTLE_MS or a
     * write's timeout; ETIME: the process's time limit has passed; ESHUTDOWN: client_stop(); ECANCELED: it is a
     * validation that this cluster might carry out, so it was not sent. */
    void (*answer)(struct client_question *q, const void *response, int err, const char *why);
    /* Set by the caller: the request changes the cluster. It is never sent twice, and its response may take
     * CLIENT_WRITE_MS. Later requests on the same connection wait behind it. */
    bool writes;
    enum client_channel channel;
    /* How many reads of Tiered Storage the request may start. It waits until it fits CLIENT_MAX_REMOTE_READS. That
     * limit is kept for each connection, so all such requests must use CHANNEL_STATE. */
    int remote_reads;
    /* How long the response may take once the connection is open. For a write it counts from client_ask(), and a write
     * that times out unsent is never sent. Only this request fails: the broker does not count as silent.
     * The time that earlier responses need to arrive does not count.
     * 0: CLIENT_SILENCE_MS or CLIENT_WRITE_MS of silence. */
    int timeout_ms;
    /* The caller has a deadline, so the timeout counts from client_ask(), as for a write. Other reads get
     * timeouts_response_ms(). */
    bool fixed_timeout;
    /* A read fails at this time (CLOCK_MONOTONIC) at the latest, also behind the slow response to another. 0: none. */
    int64_t cutoff_ms;
    /* For a write: a response that its connection has brought after this time (CLOCK_MONOTONIC), and within the last
     * second, shows that the connection is open. Otherwise a request goes first to find that out. 0: always. */
    int64_t began_ms;
    /* Set by the client: the request may have reached the broker, so after an error the outcome is unknown. */
    bool sent;
    int err;             /* set by the client: as passed to answer() */
    int version;         /* set by the client: the version sent, else -1 */
    uint64_t connection; /* set by the client: the same for requests that were last sent on the same connection */
    /* Set by the client: how long the broker took to begin its response, and the client to decode it. The network's
     * delay and the wait behind other requests are left out. */
    int64_t work_us;
    /* private to the client */
    int limit_ms;        /* the timeout that applies */
    int64_t deadline_ms; /* CLOCK_MONOTONIC; 0: none */
    bool asks_for_all;   /* as it was last sent (auto_creation.h) */
    int64_t left_ms;     /* the part of the timeout that earlier connections have not used */
};

static inline bool client_question_has_deadline(const struct client_question *q)
{
    return q->writes || q->fixed_timeout;
}

/* 0, or -errno with one line. */
int client_new(const struct client_config *config, struct client **ret, char **ret_why);
/* Where an address that leads to the wrong broker is reported. Call it before the first question. */
void client_report_to(struct client *c, struct journal *errors);
/* Answers whoever still waits; blocks for a moment. What is asked afterwards is answered at once. Accepts NULL. */
void client_stop(struct client *c);
/* Returns whether client_stop() has been called. Nobody waits for a reading then, so its failure needs no report. */
bool client_is_stopping(struct client *c);
void client_free(struct client *c); /* accepts NULL */

/* PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. */
const char *client_protocol(const struct client *c);
bool client_uses_tls(const struct client *c);
/* Who has logged in, to be freed. NULL: nobody yet, or only the broker knows. Any thread. */
char *client_user(struct client *c);
/* Returns the principal that the brokers give this client by default, such as User:app, or NULL if only they know it.
 * `*ret_is_certain` is false if their settings often change it. The caller frees the result. Any thread may call it. */
char *client_principal(struct client *c, bool *ret_is_certain);
/* Has the server been seen to create the topics that a read names (auto_creation.h)? Then a topic that ACLs hide looks
 * unknown. Any thread. */
bool client_names_no_topics(const struct client *c);
/* The properties file asks to wait for a slow response. Any thread. */
bool client_awaits_slow_responses(const struct client *c);
/* Returns the longest timeout that the properties file sets, or 0. Any thread may call these two. */
int client_longest_timeout_ms(const struct client *c);
bool client_has_reached_a_broker(const struct client *c);
/* Returns whether a wait for a broker has been cut short, and no login was refused. Any thread may call this. */
bool client_may_gain_by_waiting(const struct client *c);
/* From now on brokers are waited for as long as Kafka's clients do. False, and nothing changes, if that cannot help.
 * Any thread. */
bool client_become_patient(struct client *c);
/* The endpoint at which a broker is to be asked. NULL, with one line: there is none. Any thread. */
const struct broker_endpoint *client_endpoint(
        const struct client *c, const struct broker_endpoint *endpoints, size_t n, char **ret_why);
/* Any thread. */
void client_ask(struct client *c, struct client_question *q);
