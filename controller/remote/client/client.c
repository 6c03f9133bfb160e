#include "controller/remote/client/client.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "controller/remote/client/handshakes.h"
#include "controller/remote/client/peer.h"
#include "fs/base/clock.h"
#include "fs/base/time_limit.h"

struct client {
    struct peer_context context;
    char *listener; /* NULL: any */
    bool polls_once;
    pthread_t thread;
    bool runs;            /* there is a thread to be joined */
    GHashTable *peers;    /* "host:port/channel" -> struct peer; of the thread */
    int wake;             /* eventfd */
    pthread_mutex_t lock; /* protects the members below */
    GQueue asked;         /* struct client_question */
    bool stopping;
};

/* ---- the thread ---- */

static struct peer *find_peer(struct client *c, const struct client_question *q)
{
    enum client_channel channel = c->polls_once && q->channel == CHANNEL_POLL ? CHANNEL_STATE : q->channel;
    char *name = g_strdup_printf("%s:%d/%d", q->host, q->port, (int)channel);
    struct peer *p = g_hash_table_lookup(c->peers, name);
    if (p) {
        g_free(name);
        return p;
    }
    p = peer_new(&c->context, q->host, q->port);
    g_hash_table_insert(c->peers, name, p);
    return p;
}

/* False: it is to end, and nothing more will be asked. */
static bool take_asked(struct client *c)
{
    uint64_t n;
    ssize_t ignored = read(c->wake, &n, sizeof n);
    (void)ignored;
    pthread_mutex_lock(&c->lock);
    GQueue asked = c->asked;
    c->asked = (GQueue)G_QUEUE_INIT;
    bool goes_on = !c->stopping;
    pthread_mutex_unlock(&c->lock);
    for (struct client_question *q; (q = g_queue_pop_head(&asked));) {
        if (q->request)
            peer_ask(find_peer(c, q), q);
        else
            handshakes_ask(&c->context, q, peer_is_open(find_peer(c, q)));
    }
    return goes_on;
}

static void wait_for_news(struct client *c, GArray *fds)
{
    GHashTableIter it;
    gpointer peer;
    g_array_set_size(fds, 0);
    g_array_append_val(fds, ((struct pollfd){.fd = c->wake, .events = POLLIN}));
    int wait_ms = handshakes_poll(&c->context, fds);
    g_hash_table_iter_init(&it, c->peers);
    while (g_hash_table_iter_next(&it, NULL, &peer)) {
        struct pollfd fd;
        int ms = peer_poll(peer, &fd);
        wait_ms = wait_ms < 0 ? ms : ms < 0 ? wait_ms : MIN(ms, wait_ms);
        g_array_append_val(fds, fd);
    }
    poll((struct pollfd *)(void *)fds->data, fds->len, wait_ms);
}

static void *run(void *arg)
{
    struct client *c = arg;
    g_autoptr(GArray) fds = g_array_new(FALSE, FALSE, sizeof(struct pollfd));
    pthread_setname_np(pthread_self(), "client");
    sigset_t broken_pipe; /* OpenSSL writes without MSG_NOSIGNAL */
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &broken_pipe, NULL);
    while (take_asked(c)) {
        GHashTableIter it;
        gpointer peer;
        g_hash_table_iter_init(&it, c->peers);
        while (g_hash_table_iter_next(&it, NULL, &peer))
            peer_work(peer);
        handshakes_work(&c->context);
        wait_for_news(c, fds);
    }
    g_hash_table_remove_all(c->peers);
    g_hash_table_remove_all(c->context.handshakes);
    return NULL;
}

/* ---- asking ---- */

void client_ask(struct client *c, struct client_question *q)
{
    const uint64_t one = 1;
    q->sent = false;
    q->err = 0;
    q->version = -1;
    if (q->cutoff_ms == 0 && !q->writes)
        q->cutoff_ms = time_limit_ms();
    bool fixed = client_question_has_deadline(q) || q->timeout_ms == 0;
    q->limit_ms = fixed ? q->timeout_ms : timeouts_response_ms(&c->context.timeouts, q->timeout_ms);
    q->deadline_ms = fixed && q->timeout_ms > 0 ? monotonic_ms() + q->timeout_ms : 0;
    pthread_mutex_lock(&c->lock);
    bool stopping = c->stopping;
    if (!stopping)
        g_queue_push_tail(&c->asked, q);
    pthread_mutex_unlock(&c->lock);
    if (stopping) {
        q->err = ESHUTDOWN;
        q->answer(q, NULL, ESHUTDOWN, "kafkafs is shutting down");
        return;
    }
    ssize_t ignored = write(c->wake, &one, sizeof one);
    (void)ignored;
}

bool client_is_stopping(struct client *c)
{
    pthread_mutex_lock(&c->lock);
    bool stopping = c->stopping;
    pthread_mutex_unlock(&c->lock);
    return stopping;
}

char *client_user(struct client *c)
{
    return peer_context_user(&c->context);
}

/* Brokers map the names of Kerberos, certificates and tokens by rules of their own. */
char *client_principal(struct client *c, bool *ret_is_certain)
{
    const struct security *s = &c->context.security;
    g_autofree char *user = client_user(c);
    if (!s->mechanism) {
        *ret_is_certain = !s->tls;
        return g_strconcat("User:", user ? user : "ANONYMOUS", NULL);
    }
    *ret_is_certain = false;
    if (!user || strcmp(s->mechanism, "GSSAPI") == 0)
        return NULL;
    *ret_is_certain = !s->tokens;
    return g_strconcat("User:", user, NULL);
}

bool client_names_no_topics(const struct client *c)
{
    return c->context.creates_named_topics;
}

bool client_awaits_slow_responses(const struct client *c)
{
    return c->context.timeouts.request_ms > CLIENT_SILENCE_MS;
}

int client_longest_timeout_ms(const struct client *c)
{
    const struct timeouts *t = &c->context.timeouts;
    int setup_ms = MAX(t->setup_ms, t->max_setup_ms), response_ms = MAX(t->request_ms, t->api_ms);
    return MAX(setup_ms, response_ms);
}

bool client_has_reached_a_broker(const struct client *c)
{
    return c->context.has_greeted;
}

bool client_may_gain_by_waiting(const struct client *c)
{
    return c->context.timed_out && !c->context.refused;
}

bool client_become_patient(struct client *c)
{
    return client_may_gain_by_waiting(c) && !atomic_exchange(&c->context.timeouts.patient, true);
}

/* ---- where ---- */

const char *client_protocol(const struct client *c)
{
    return c->context.security.protocol;
}

bool client_uses_tls(const struct client *c)
{
    return c->context.security.tls != NULL;
}

const struct broker_endpoint *client_endpoint(
        const struct client *c, const struct broker_endpoint *endpoints, size_t n, char **ret_why)
{
    g_autoptr(GString) all = g_string_new(NULL);
    for (size_t i = 0; i < n; i++) {
        const struct broker_endpoint *e = &endpoints[i];
        bool meant = !c->listener || g_ascii_strcasecmp(e->listener, c->listener) == 0;
        if (meant && strcmp(e->security_protocol, c->context.security.protocol) == 0)
            return e;
        g_string_append_printf(all, "%s%s (%s)", i > 0 ? ", " : "", e->listener, e->security_protocol);
    }
    *ret_why = g_strdup_printf("the broker has no listener%s%s for %s, only %s: see --command-config and -o listener",
            c->listener ? " " : "", c->listener ? c->listener : "", c->context.security.protocol, all->str);
    return NULL;
}

/* ---- life ---- */

static void free_peer(gpointer peer)
{
    peer_free(peer);
}

int client_new(const struct client_config *config, struct client **ret, char **ret_why)
{
    struct client *c = g_new0(struct client, 1);
    int rc = peer_context_read(&c->context, config, ret_why);
    c->listener = g_strdup(config->listener);
    c->polls_once = config->polls_once;
    c->peers = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_peer);
    c->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    pthread_mutex_init(&c->lock, NULL);
    if (rc == 0 && (c->wake < 0 || (rc = -pthread_create(&c->thread, NULL, run, c)) < 0)) {
        rc = rc < 0 ? rc : -EMFILE;
        *ret_why = g_strdup_printf("cannot start a thread: %s", g_strerror(-rc));
    }
    c->runs = rc == 0;
    if (rc < 0)
        client_free(c);
    else
        *ret = c;
    return rc;
}

void client_report_to(struct client *c, struct journal *errors)
{
    c->context.errors = errors;
}

void client_stop(struct client *c)
{
    const uint64_t one = 1;
    if (!c || !c->runs)
        return;
    pthread_mutex_lock(&c->lock);
    c->stopping = true;
    pthread_mutex_unlock(&c->lock);
    ssize_t ignored = write(c->wake, &one, sizeof one);
    (void)ignored;
    pthread_join(c->thread, NULL);
    c->runs = false;
}

void client_free(struct client *c)
{
    if (!c)
        return;
    client_stop(c);
    peer_context_clear(&c->context);
    g_hash_table_unref(c->peers);
    if (c->wake >= 0)
        close(c->wake);
    pthread_mutex_destroy(&c->lock);
    g_free(c->listener);
    g_free(c);
}
