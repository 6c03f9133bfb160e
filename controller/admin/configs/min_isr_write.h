#pragma once
/*
 * Keeps a write of min.insync.replicas from leaving partitions offline unnoticed.
 *
 * Each metadata record for this key makes KRaft clear the eligible leader replicas: those of the topic, or those of all
 * topics if the config is a broker's. An offline partition then stays offline when its brokers return. For a broker's
 * config, Kafka writes the record even if the value is the same.
 */
#include "controller/admin/configs/configs.h"

#define MIN_ISR "min.insync.replicas"

/* Returns whether the write repeats the value that the entity already has. The key is then not sent. */
bool min_isr_write_is_repeated(const struct entity_update *u);
/* Warns of the partitions that the write would leave offline, and adds them to the review as a loss. It blocks. */
void min_isr_write_check_offline(const struct admin *a, const struct entity_update *u, struct plan *plan);
/* Makes the same check if a half-written file (validate_only) lacks the key, which min_isr_write_check_offline()
 * ignores because a later line may set it. Call this when -o confirm holds such a write, which then does remove the
 * key. */
void min_isr_write_check_dropped(const struct admin *a, const struct entity_update *u, struct plan *plan);
