#pragma once
/* Where a broker is to be asked, by its registration. */
#include "controller/remote/client/client.h"
#include "fs/tree/mirror.h"

/* Sets address, life and cluster of the question, which lie in its memory. 0, or a positive errno with one line, but
 * for ENOENT: it is not registered. Any thread. */
int address_find(
        const struct client *client, struct mirror *tree, int32_t broker, struct client_question *q, char **ret_why);
