#pragma once
/*
 * The deletion of topics (TopicDeletionManager). Whatever happens to a queued topic is noted in its struct deletion,
 * from anywhere; deletion_run() looks at those that have a note, at the end of each event.
 */
#include "controller/core/core.h"

/* ---- deletion_reason.c ---- */
bool deletion_enabled(const struct controller *c);
/* none | queued | started | ineligible: ...; newly allocated */
char *deletion_text(struct controller *c, const char *topic);
/* Appends VIEW_HELD_TOPICS. */
void deletion_list_held(const struct controller *c, GString *out);

/* ---- deletion_queue.c: notes ---- */
struct deletion *deletion_find(const struct controller *c, const char *topic); /* NULL: not queued */
void deletion_enqueue(struct controller *c, GPtrArray *topics);                /* names (enqueueTopicsForDeletion) */
void deletion_forget(struct controller *c, struct deletion *d);                /* it is not queued any more; frees it */
/* deletion_run() is to look at it. */
void deletion_note(struct controller *c, struct deletion *d);
/* The topic may go on being deleted, as far as this event tells (resumeDeletionForTopics). No-op if not queued. */
void deletion_resume_topic(struct controller *c, const char *topic);
/* The same for the topics of these replicas (struct replica_of), once for those of a topic that stand together: it
 * looks at all partitions. */
void deletion_resume_topics_of(struct controller *c, const GArray *replicas);
/* The same if a line of `.state/faults` has failed this deletion, and has been removed since. */
void deletion_resume_after_fault(struct controller *c, const struct deletion *d);
/* A queued topic has to wait. `failure`: what has failed, in words; taken over. NULL: nothing new. */
void deletion_mark_ineligible(struct controller *c, struct topic *t, char *failure);
/* At a failover, after the topics are loaded: which of the queued ones have to wait. */
void deletion_init(struct controller *c);

/* ---- deletion.c ---- */
/* Replicas of queued topics were not deleted (failReplicaDeletion). */
void deletion_fail_replicas(struct controller *c, GArray *replicas);
/* Looks at the topics that something has happened to (resumeDeletions). Topics that are done are freed, with their
 * partitions: nobody may hold one. */
void deletion_run(struct controller *c);
void stop_replica_response(
        struct controller *c, int32_t broker_id, struct control_request *request, struct control_response *response);

/* ---- deleted_offsets.c ---- */
/* Removes the commits in these topics (char*) of each group that has a running coordinator. If the deletion of
 * __consumer_offsets `is_complete`, it removes all commits. Returns false if some may remain. */
bool deleted_offsets_remove(struct controller *c, const GPtrArray *names, bool is_complete);

/* ---- deletion_client.c (ControllerDeletionClient): the only way out for the deletion manager ---- */
/* Removes the nodes of topics that are done: partition states, partitions, topic, configuration, marker. `names`:
 * char*. `done`: for each, whether it is gone now. */
void deletion_client_delete_topics(struct controller *c, GPtrArray *names, bool *done);
/* Removes markers alone (deleteTopicDeletions). */
void deletion_client_delete_markers(struct controller *c, GPtrArray *names);
/* Writes the marks of these topics (struct topic): from then on everybody knows that their deletion has begun
 * (namespace/deletion_marks.h). `rcs`: for each, ZOK, or why it may not begin. */
void deletion_client_take_marks(struct controller *c, GPtrArray *topics, int *rcs);
/* UpdateMetadata for all partitions of these topics (struct topic) to all brokers (sendMetadataUpdate). */
void deletion_client_send_metadata(struct controller *c, GPtrArray *topics);
