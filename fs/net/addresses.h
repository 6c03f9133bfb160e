#pragma once
/* The addresses of a host name, which is looked up without waiting. */
#include <netdb.h>

/* A zeroed one has no address. */
struct addresses {
    struct lookup *lookup;    /* NULL once it is done */
    struct addrinfo *all;     /* all that were found */
    struct addrinfo *current; /* the last that was tried */
    struct addrinfo *next;    /* the next to try */
};

void addresses_begin(struct addresses *a, const char *host, const char *port);
/* 1: the lookup is done, 0: not yet, or -errno with one line. */
int addresses_await(struct addresses *a, char **ret_why);
/* Only during the lookup: what becomes readable at its end. It may be -1. */
int addresses_fd(const struct addresses *a);
/* Makes the next address the current one, and returns it. NULL: none is left. */
const struct addrinfo *addresses_take(struct addresses *a);
/* The current address is the next one again. */
void addresses_repeat(struct addresses *a);
void addresses_clear(struct addresses *a);
