#pragma once
/* For --check: asks the brokers of a ZooKeeper-mode cluster which of their replicas lead, and at which leader epoch. */
#include "controller/diagnosis/check/survey.h"

struct client;

/* Asks each broker in `survey` about the replicas that `tree` assigns to it, and blocks. The results are stored in
 * `survey`, where they replace those of an earlier call. */
void ask_roles(struct client *client, struct mirror *tree, struct survey *survey);
