#pragma once
/* The functions that table.c names. */
#include "controller/state/file.h"

file_function read_source, read_undo, read_check, read_metrics; /* mount_files.c */
file_function read_held, read_confirm;                          /* held.c */
file_function read_view, read_replica_states;                   /* controller_files.c */
file_function find_topic, list_topics, find_partition, list_partitions;
file_function read_partition_list; /* partition_lists.c */
file_function read_drain_plans;    /* plans.c */
file_function read_balance_plan, read_election_plan, read_replication_factor_plans;

file_function read_deletion;                                           /* deletion.c */
file_function read_topic_size;                                         /* topic_size.c */
file_function read_topic_offsets;                                      /* topic_offsets.c */
file_function read_topics_table;                                       /* topics_table.c */
file_function read_replicas_table, read_disks_table, read_moves_table; /* log_tables.c */
file_function read_quorum_table;                                       /* quorum.c */
file_function read_acls_table;                                         /* acls_table.c */

file_function find_group, list_groups, read_topic_groups; /* groups.c */
file_function read_group_state, read_group_members, read_group_offsets, read_group_lag;

file_function read_delete_records, read_create_topics, read_throttle; /* admin_files.c */

file_function find_broker, list_brokers, read_bootstrap; /* brokers.c */
file_function read_broker_state, write_broker_state, read_replication, write_replication;
file_function read_safe_to_stop;        /* safe_to_stop.c */
file_function read_logs, read_log_dirs; /* broker_logs.c */
file_function read_metadata;            /* broker_metadata.c */
file_function read_config;              /* broker_configs.c */
file_function read_tree_configs;        /* broker_quotas.c */

struct inventory;
/* log_tables.c: all topics with their logs, and a warning if some may be missing. False after failing the query. */
bool read_logs_of_all(struct state_file *f, struct inventory *v);
/* controller_files.c: appends a view of the controller for the query's path. False: the query has failed. */
bool show_view(struct state_file *f, struct view_request request, GString *out);
