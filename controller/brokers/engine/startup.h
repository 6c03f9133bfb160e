#pragma once
/*
 * Brokers start (KafkaServer.startup): persistent roots and cluster id; log dirs opened, locked and checked; ids; all
 * usable brokers of the group registered in one transaction, so that nobody elects before the others are there; then
 * the candidates, in ascending order of id.
 */
#include "controller/brokers/engine/incarnation.h"

/* Starts brokers together. The group holds `gen` until all of them have registered or failed. */
void startup_begin(struct engine *e, GPtrArray *brokers, gen_t gen);
/* A part of a former life of the broker has ended. */
void startup_part_ended(struct hosted_broker *h);
/* The incarnation takes no part any more, if it is still starting: before its end. */
void startup_leave(struct incarnation *inc);
/* Goes on without log dirs that do not answer. Returns the next time to look, -1: no need. */
int64_t startup_tick(struct engine *e, int64_t now);
void startup_free_groups(struct engine *e);
