#pragma once
/* What the controller does about each event; events.c calls it. */
#include "controller/core/core.h"

/* ---- controller_election.c (KafkaController.elect, resign) ---- */
void election_elect(struct controller *c);
void election_resign(struct controller *c, const char *why);
/* /controller is not mine any more (or is it?): resigns if so (maybeResign). */
void election_check(struct controller *c);
/* Fenced off: resign and give /controller back if it is still mine; and elect again. */
void election_give_up(struct controller *c);
void election_step_down(struct controller *c);
/* failover.c: this one has won. */
void controller_failover(struct controller *c);

/* ---- brokers ---- */
void broker_change(struct controller *c);
void broker_modifications(struct controller *c, GHashTable *names);
void controlled_shutdown(struct controller *c, struct broker_request *request);
void log_dir_event_notification(struct controller *c);
void leader_and_isr_response(struct controller *c, int32_t broker_id, struct control_request *request,
        struct control_response *response); /* log_dir_event.c */
/* offline_replicas.c; `replicas`: struct replica_of */
void replicas_become_offline(struct controller *c, GArray *replicas);

/* ---- topics and partitions ---- */
void topic_change(struct controller *c, GHashTable *names);
void partition_modifications(struct controller *c, GHashTable *names); /* topic_change.c */
/* A request names these partitions (struct reassignment_entry): what is queued about topics that are not known yet is
 * taken in first. */
void topics_catch_up(struct controller *c, const GArray *entries); /* topic_change.c */
void isr_change_notification(struct controller *c);
void partition_state_change(struct controller *c, GHashTable *names); /* isr_change.c */
void alter_partition(struct controller *c, struct broker_request *request);

/* ---- what operators ask for ---- */
void topic_deletion(struct controller *c, GHashTable *names);       /* deletion_request.c */
void topic_deletion_retry(struct controller *c, GHashTable *names); /* deletion_request.c */
/* deletion_request.c; failover, before the topics are loaded: what is queued */
void deletion_load(struct controller *c);
void reassignment_request(struct controller *c);
void reassignment_raw_request(struct controller *c); /* the file was made or changed */
void reassignment_resume(struct controller *c);      /* failover: what it says, then what the topics' nodes say */
void replica_leader_election(struct controller *c);  /* preferred_election.c */
void auto_preferred_election(struct controller *c);  /* preferred_election.c */
void unclean_election_enable(struct controller *c, GHashTable *names); /* preferred_election.c */
void unclean_election(struct controller *c, GHashTable *names);        /* preferred_election.c */
void allocate_producer_ids(struct controller *c, struct broker_request *request);

/* retry.c: what the store had no room for; sets `retry` again where it still has none. */
void retry_writes(struct controller *c);
