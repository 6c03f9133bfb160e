#pragma once
/*
 * Finds the groups that use a topic. Pure.
 *
 * A group uses the topics that it subscribes to or has offsets in. It also uses those in which Kafka Streams keeps its
 * state, although it may commit no offset there. Streams names them GROUP-NAME-changelog and GROUP-NAME-repartition.
 */
#include "controller/admin/readers/group.h"

typedef struct topic_users TopicUsers;

/* `groups` must be sorted, and is borrowed. */
TopicUsers *topic_users_new(const group_list *groups);
void topic_users_free(TopicUsers *users);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(TopicUsers, topic_users_free)

/* Returns the groups (struct group *) that use the topic, sorted by id. The caller frees the array. */
GPtrArray *topic_users_of(const TopicUsers *users, const char *topic);
/* Returns whether the topic's name ends as those do in which Kafka Streams keeps its state. */
bool topic_may_hold_state(const char *topic);
/* Returns whether the topic's name says that Kafka Streams keeps the state of this group in it. */
bool topic_holds_state_of(const char *topic, const struct group *g);
