#pragma once
/*
 * Up to where the quorum has confirmed its log. No file says it: a broker is asked, who asks the leader
 * (DescribeQuorum).
 */
#include "controller/remote/client/client.h"
#include "fs/tree/mirror.h"

struct quorum;

struct quorum_config {
    const char *dir; /* of the log */
    struct client *client;
    struct mirror *mirror; /* has the brokers */
    void *ctx;
    void (*answered)(void *ctx);               /* any thread */
    void (*warn)(void *ctx, const char *text); /* a broker refuses to say it; one line, any thread */
};

struct quorum *quorum_new(const struct quorum_config *config);
/* After client_stop(). Accepts NULL. */
void quorum_free(struct quorum *q);
/* Asks, but neither twice at once nor too soon after an answer that brought nothing. Returns the time in ms until it
 * can be asked again; -1: when it has answered. One thread. */
int quorum_ask(struct quorum *q);
/* All below this offset is confirmed. -1: nobody has said it lately. Any thread. */
int64_t quorum_high_watermark(struct quorum *q);
/* The log is another cluster's. */
void quorum_forget(struct quorum *q);
/* The number of the last question, and of the last that was answered. Any thread. */
void quorum_count(struct quorum *q, uint64_t *ret_asked, uint64_t *ret_answered);
