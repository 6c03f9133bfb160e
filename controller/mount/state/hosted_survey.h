#pragma once
/* Finds out which logs and topics the hosted brokers hold, for `.state/check`. */
#include "controller/diagnosis/check/survey.h"
#include "controller/kafka/ports.h"

/* These two add what a running broker, and what the controller, has in memory. `held` is VIEW_HELD_TOPICS. */
void hosted_survey_add_roles(struct survey *s, struct surveyed_broker *broker, const struct running_broker *b);
void hosted_survey_add_held(struct survey *s, const char *held);
/* Compares the brokers' memory with the logs that were found in their log dirs. */
void hosted_survey_match_logs(struct survey *s);

/* A listing of the log dirs that a hanging disk has kept from ending. */
struct disk_scan;

/* Blocks. `*stuck` is NULL at first, and is kept from one call to the next, so that a hanging disk delays only one call
 * and holds only one thread. Calls with the same `stuck` must not overlap. */
struct survey *hosted_survey(struct mirror *tree, const struct brokers_port *brokers,
        const struct controller_port *controller, struct disk_scan **stuck);
/* Does not wait for the disk. Accepts NULL. */
void disk_scan_abandon(struct disk_scan *scan);
