#pragma once
/* How admin operations reach a kafka:// cluster. */
#include "controller/admin/executor.h"
#include "controller/bootstrap/poller.h"

/* Free with g_free(). */
struct executor *request_executor_new(struct poller *poller, struct client *client);
