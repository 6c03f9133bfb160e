#pragma once
/*
 * Finds out whether a connection leads to the broker that a request is meant for. Behind a tunnel or a wrong DNS entry,
 * another broker of the same cluster would answer with its own groups and log dirs, and without an error.
 *
 * Kafka 4.4 compares the node id in ApiVersions 5, but on a SASL listener only after the login. Older brokers name
 * their id when they refuse DescribeConfigs for another. A server that does neither is believed.
 *
 * This is the last step of a greeting, and the caller does the I/O in the same way.
 */
#include "controller/remote/client/greeting.h"
#include "controller/kafka/wire/messages.h"

void node_check_begin(struct greeting *g, int32_t node);
/* Takes the response to `g->request`, which is NULL if it was malformed. */
void node_check_take(struct greeting *g, const void *response);
/* Says which node has answered in place of the expected one. The caller frees the text. */
char *node_check_describe(const struct node_check *check);
/* Has a broker refused this request because it names another one? */
bool node_check_is_wrong_id(const struct DescribeConfigsResponse_DescribeConfigsResult *result);
