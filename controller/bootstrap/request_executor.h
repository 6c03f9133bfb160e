#pragma once
/* Admin operations as Kafka requests. An operation returns when the mount shows its result. */
#include "controller/admin/executor.h"
#include "controller/bootstrap/poller.h"

/* Free with g_free(). */
struct executor *request_executor_new(struct poller *poller, struct client *client, struct journal *errors);
