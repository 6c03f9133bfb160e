#pragma once
/*
 * On kafka://, this delays the reply to a deletion, and reads of `.state/settled`, until a cluster in
 * ZooKeeper mode has finished that deletion (fs/base/settle.h).
 *
 * Such a cluster responds to DeleteTopics, and drops the topic from Metadata, when the deletion begins. The name stays
 * taken until the brokers have deleted their replicas, and only CreateTopics shows that. So a thread repeats a
 * CreateTopics that cannot create anything: it has ValidateOnly, and an invalid assignment that Kafka checks after the
 * name.
 */
#include "controller/admin/admin.h"

/* `shared` is the mount's struct admin, not a write's copy of it. It is borrowed. */
struct awaited_deletions *awaited_deletions_new(const struct admin *shared, struct settle *settle);
/* Accepts NULL. */
void awaited_deletions_free(struct awaited_deletions *d);
/* Starts to wait for a deletion that the cluster has accepted. Any thread may call this. */
void awaited_deletions_add(struct awaited_deletions *d, const char *topic);
