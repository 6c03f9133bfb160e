#pragma once
/*
 * Each metadata record for min.insync.replicas makes KRaft forget the eligible leader replicas: those of the topic, or
 * for a broker's entity those of all topics. An offline partition then stays offline when its brokers return. For a
 * broker's entity, Kafka writes the record even if the value is the same.
 */
#include "controller/admin/configs.h"

#define MIN_ISR "min.insync.replicas"

/* Does the write set the override that the entity has already? Then the key is not sent. */
bool min_isr_is_repeated(const struct entity_update *u);
/* Warns of the partitions that the write would leave offline, and tells the review. It blocks. */
void min_isr_check_offline(const struct admin *a, const struct entity_update *u, struct plan *plan);
/* The same for the first lines of a value that lack the key, once it is known that they are held. */
void min_isr_check_dropped(const struct admin *a, const struct entity_update *u, struct plan *plan);
