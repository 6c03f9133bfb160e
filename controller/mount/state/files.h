#pragma once
/* The functions that table.c names. */
#include "controller/mount/state/file.h"

file_function read_fault_lines;                                   /* mount_files.c */
file_function read_lost_writes, write_lost_writes;                /* lost_writes.c */
file_function read_source, read_undo, read_metrics;               /* mount_files.c */
file_function read_check, read_repair;                            /* repair.c */
file_function read_own_directory, read_store_copy, read_findings; /* for_commands.c */
file_function read_held, read_confirm;                            /* held.c */
file_function read_view, read_replica_states;                     /* controller_files.c */
file_function find_topic, list_topics, find_partition, list_partitions;
/* The variant of a list is an enum partition_fault, or this. */
enum { LIST_REASSIGNING = 0 };
file_function read_partition_list;   /* partition_lists.c */
file_function read_partitions_table; /* partitions_table.c */
file_function read_drain_plans;      /* plans.c */
file_function read_balance_plan, read_balance_bytes_plan, read_election_plan, read_replication_factor_plans;

file_function read_deletion;                                           /* deletion.c */
file_function read_topic_size, sweep_topic_sizes;                      /* topic_size.c */
file_function read_topic_offsets, sweep_topic_offsets;                 /* topic_offsets.c */
file_function read_topics_table;                                       /* topics_table.c */
file_function read_replicas_table, read_disks_table, read_moves_table; /* log_tables.c */
file_function read_quorum_table;                                       /* quorum.c */
file_function read_acls_table, read_topic_access;                      /* acls_table.c */

enum group_file { GROUP_FILE_STATE, GROUP_FILE_MEMBERS, GROUP_FILE_OFFSETS, GROUP_FILE_LAG };
file_function find_group, list_groups, read_group_file, sweep_group_files; /* groups.c */
file_function read_groups_table, read_offsets_table;                       /* group_tables.c */
file_function read_topic_groups, sweep_topic_groups;                       /* topic_groups.c */

file_function read_delete_records, read_topics_document, read_create_topics, read_throttle,
        read_max_moves; /* admin_files.c */

file_function find_broker, list_brokers, read_bootstrap; /* brokers.c */
file_function read_broker_state, write_broker_state, read_replication, write_replication;
file_function read_broker_deletion, write_broker_deletion;
file_function read_safe_to_stop;                    /* safe_to_stop.c */
file_function read_logs, sweep_logs, read_log_dirs; /* broker_logs.c */
file_function read_metadata;                        /* broker_metadata.c */
file_function read_config, sweep_configs;           /* broker_configs.c */
file_function read_tree_configs;                    /* broker_quotas.c */

file_function read_problems_table; /* problems.c */
file_function read_marked_groups;  /* group_tables.c: `tables/groups` with the findings of each group */
file_function read_cluster_status; /* cluster_status.c */
file_function read_topic_status;   /* topic_status.c */
file_function read_group_status;   /* group_status.c */
file_function read_table_view;     /* views.c */
file_function read_awaited_work;   /* waiting.c */

struct inventory;
struct partition_info;
struct survey;
struct topic_info;
/* repair.c: the callers of these three hold `checking`. The survey and the suspects (check.h) may be NULL. */
struct survey *survey_hosted_brokers(const struct state_file *f);
struct check_report *check_with_survey(const struct state_file *f, const struct survey *survey, GHashTable *suspects);
/* Returns the report of `.state/check`. `ret_failure`, which may be NULL, gets what could not be read. */
struct check_report *check_settled(struct state_file *f, char **ret_failure);
/* deleted_replicas.c: appends a table with the state and the directory of each replica of a hosted topic. */
void append_deleted_replicas(struct state_file *f, const struct topic_info *t);
/* log_tables.c: all topics with their logs, and a warning if some may be missing. False after failing the query. */
bool read_logs_of_all(struct state_file *f, struct inventory *v);
/* partition_lists.c: must the states of partitions come from the brokers, because the tree may be behind them? */
bool partitions_need_brokers(struct state_file *f);
/* Then it reads them, after `topics`, and fails the query unless they are complete and current. */
void confirm_partitions(struct state_file *f, struct inventory *v);
/* controller_files.c: appends a view of the controller for the query's path. False: the query has failed. */
bool show_view(struct state_file *f, struct view_request request, GString *out);
/* Initializes `v` with the partitions of the path's topic, or of all topics, as the controller has them. If their
 * states depend on a node that cannot be read, it fails the query and returns false. */
bool read_controller_partitions(struct state_file *f, struct inventory *v, bool needs_moves);
