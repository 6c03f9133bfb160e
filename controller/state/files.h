#pragma once
/* The functions that table.c names. */
#include "controller/state/state_write.h"

query_function read_source, read_undo, read_check, read_metrics; /* mount_files.c */
query_function read_held, read_confirm;                          /* held.c */
query_function read_view, read_replica_states;                   /* controller_files.c */
query_function find_topic, list_topics, find_partition, list_partitions;
query_function read_partition_list; /* partition_lists.c */
query_function read_drain_plans;    /* plans.c */
query_function read_balance_plan, read_election_plan, read_replication_factor_plans;

query_function read_deletion;                                           /* deletion.c */
query_function read_topic_size;                                         /* topic_size.c */
query_function read_topic_offsets;                                      /* topic_offsets.c */
query_function read_topics_table;                                       /* topics_table.c */
query_function read_replicas_table, read_disks_table, read_moves_table; /* log_tables.c */
query_function read_quorum_table;                                       /* quorum.c */
query_function read_acls_table;                                         /* acls_table.c */

query_function find_group, list_groups, read_topic_groups; /* groups.c */
query_function read_group_state, read_group_members, read_group_offsets, read_group_lag;
state_operation set_offsets;          /* op_set_offsets.c */
state_operation make_or_delete_group; /* op_delete_group.c */

state_operation delete_records; /* op_delete_records.c */
state_operation create_topics;  /* create_topics.c */
query_function read_delete_records, read_create_topics;

query_function find_broker, list_brokers, read_bootstrap; /* brokers.c */
query_function read_broker_state, write_broker_state, read_replication, write_replication;
query_function read_safe_to_stop;        /* safe_to_stop.c */
query_function read_logs, read_log_dirs; /* broker_logs.c */
query_function read_metadata;            /* broker_metadata.c */
query_function read_config;              /* broker_configs.c */
query_function read_tree_configs;        /* broker_quotas.c */

struct inventory;
/* log_tables.c: all topics with their logs, and a warning if some may be missing. False after failing the query. */
bool read_logs_of_all(struct query *q, struct inventory *v);
/* controller_files.c: appends a view of the controller for the query's path. False: the query has failed. */
bool show_view(struct query *q, struct view_request request, GString *out);
/* throttle_file.c */
query_function read_throttle;
state_operation write_throttle;
