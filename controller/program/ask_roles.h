#pragma once
/* For --check: asks the brokers of a ZooKeeper-mode cluster which of their replicas lead, and at which leader epoch. */
#include "controller/check/survey.h"

struct client;

/* Asks each broker of the survey about the replicas that `tree` assigns to it, and blocks. The responses replace
 * those of an earlier call. */
void ask_roles(struct client *client, struct mirror *tree, struct survey *survey);
