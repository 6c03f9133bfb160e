#pragma once
/* --proxy and --connect-to: how to reach a server whose own address is out of reach. Pure. */
#include <glib.h>
#include <stdbool.h>

/* A zeroed one leads straight to the server. */
struct detour {
    char *proxy_host, *proxy_port; /* of a SOCKS5 proxy; NULL: there is none */
    bool proxy_resolves;           /* socks5h */
    GPtrArray *rules;              /* of --connect-to, in the order given; may be NULL */
};

/* Each returns 0, or -EINVAL with one line. */
int detour_set_proxy(struct detour *d, const char *url, char **ret_why);
int detour_add_rule(struct detour *d, const char *text, char **ret_why);
void detour_clear(struct detour *d);

/* The rest accepts NULL for `d`. */

/* Replaces the address as the first rule that matches says. The results are borrowed from `d`. */
void detour_apply(const struct detour *d, const char **host, const char **port);
/* Words to put behind the address in a message, such as " at HOST2:PORT2". Empty if the way is straight. To be freed.
 */
char *detour_describe(const struct detour *d, const char *host, const char *port);
