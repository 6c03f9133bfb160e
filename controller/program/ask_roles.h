#pragma once
/* Asks the running brokers of a ZooKeeper-mode cluster what they do with their replicas, for --check. */
#include "controller/check/survey.h"

struct client;

/* Asks each broker of the survey about the replicas that `tree` assigns to it, and blocks. The responses replace
 * those of an earlier call. */
void ask_roles(struct client *client, struct mirror *tree, struct survey *survey);
