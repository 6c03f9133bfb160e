#pragma once
/*
 * A broker or controller at the other end of a connection. The connection is made when there is a question, and ends
 * when there has been none for a while. One thread; nothing here waits.
 */
#include <poll.h>
#include "controller/remote/client/client.h"
#include "controller/remote/client/peer_context.h"

struct peer;

/* All that it is given is copied, but for `context`, which must outlive it. */
struct peer *peer_new(struct peer_context *context, const char *host, int32_t port);
/* What has not been answered gets ESHUTDOWN. */
void peer_free(struct peer *p);
void peer_ask(struct peer *p, struct client_question *q);
bool peer_is_open(const struct peer *p);
/* What to poll for, and for how long at most (ms; -1: for ever). */
int peer_poll(const struct peer *p, struct pollfd *ret);
/* Does what can be done now. */
void peer_work(struct peer *p);
