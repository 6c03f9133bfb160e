#pragma once
/* For --check: asks running brokers which logs and topics they hold, and stores the results in a struct survey. */
#include "controller/diagnosis/check/survey.h"

struct client;

/* Asks each broker that is registered in `tree`, and blocks. A broker is not asked for its logs if `local` (struct
 * check_broker) has read its log dirs from this machine. Whatever cannot be read is listed in `survey->unseen`. */
void ask_survey(struct client *client, struct mirror *tree, const GPtrArray *local, struct survey *survey);
/* Asks the surveyed brokers for `topics` (char*) by name, and blocks. Each topic gets an entry in `survey->named`. */
void ask_by_name(struct client *client, struct mirror *tree, const GPtrArray *topics, struct survey *survey);
