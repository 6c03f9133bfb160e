#include "fs/net/addresses.h"

#include <errno.h>
#include <glib.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "fs/net/shortage.h"

/* A name that is being looked up, by a thread of its own: that can take longer than a session lasts. */
struct lookup {
    char *host, *port;
    struct addrinfo *found;
    int rc;
    atomic_bool done;
    int wake;         /* an eventfd that is written when it is done; -1: there was none to be had */
    atomic_int users; /* the thread and the caller */
};

static void lookup_leave(struct lookup *l)
{
    if (atomic_fetch_sub(&l->users, 1) > 1)
        return;
    if (l->found)
        freeaddrinfo(l->found);
    if (l->wake >= 0)
        close(l->wake);
    g_free(l->host);
    g_free(l->port);
    g_free(l);
}

static void lookup_end(struct lookup *l)
{
    atomic_store(&l->done, true);
    eventfd_write(l->wake, 1);
    lookup_leave(l);
}

static void *look_up(void *arg)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG};
    struct lookup *l = arg;
    errno = 0;
    l->rc = getaddrinfo(l->host, l->port, &hints, &l->found);
    if (l->rc != 0 && errno != EAGAIN) /* The resolver leaves EAGAIN behind if a name server is silent. */
        shortage_note(errno);
    lookup_end(l);
    return NULL;
}

static struct lookup *lookup_begin(const char *host, const char *port)
{
    struct lookup *l = g_new0(struct lookup, 1);
    pthread_t thread;
    l->host = g_strdup(host);
    l->port = g_strdup(port);
    l->wake = eventfd(0, EFD_CLOEXEC);
    atomic_init(&l->users, 2);
    int err = pthread_create(&thread, NULL, look_up, l);
    if (err == 0) {
        pthread_detach(thread);
    } else {
        shortage_note(err);
        l->rc = EAI_SYSTEM;
        lookup_end(l);
    }
    return l;
}

void addresses_begin(struct addresses *a, const char *host, const char *port)
{
    const struct addrinfo numeric = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
    *a = (struct addresses){0};
    if (getaddrinfo(host, port, &numeric, &a->all) == 0)
        a->next = a->all;
    else
        a->lookup = lookup_begin(host, port);
}

int addresses_await(struct addresses *a, char **ret_why)
{
    if (!a->lookup)
        return 1;
    if (!atomic_load(&a->lookup->done))
        return 0;
    int rc = a->lookup->rc;
    a->all = a->next = g_steal_pointer(&a->lookup->found);
    g_clear_pointer(&a->lookup, lookup_leave);
    if (rc == 0)
        return 1;
    *ret_why = g_strdup(gai_strerror(rc));
    return -EHOSTUNREACH;
}

int addresses_fd(const struct addresses *a)
{
    return a->lookup->wake;
}

const struct addrinfo *addresses_take(struct addresses *a)
{
    if (!a->next)
        return NULL;
    a->current = a->next;
    a->next = a->next->ai_next;
    return a->current;
}

void addresses_repeat(struct addresses *a)
{
    if (a->current)
        a->next = a->current;
}

void addresses_clear(struct addresses *a)
{
    if (a->lookup)
        lookup_leave(a->lookup);
    if (a->all)
        freeaddrinfo(a->all);
    *a = (struct addresses){0};
}
