#pragma once
/* What the functions of the rules work with. */
#include "controller/diagnosis/health/problems.h"

struct judging {
    const struct snapshot *snapshot;
    struct arena *memory;
    const struct health_rule *rule;
    problem_list problems;
};

/* Adds a problem of the current rule, with the count 1. The result is valid until the next one is added. */
struct problem *add_problem(struct judging *j, const char *subject, const char *detail);
/* Reports that the current rule could not be checked for this subject, or at all if that is NULL. */
void add_unchecked(struct judging *j, const char *subject, const char *why);

typedef void rule_function(struct judging *j);

/* broker_rules.c */
rule_function judge_store_failed;
rule_function judge_cluster_unreachable, judge_no_controller, judge_broker_unreachable, judge_log_dir_offline;
rule_function judge_broker_down, judge_voter_absent, judge_disk_full, judge_certificate_expiring, judge_metadata;
rule_function judge_config_refused, judge_entity_pending, judge_broker_file_unused, judge_listener_unchecked;

/* topic_rules.c */
rule_function judge_partition_offline, judge_partition_under_min_isr, judge_partition_under_replicated;
rule_function judge_deletion_stuck, judge_deletion_paused, judge_move_stuck, judge_move_paused, judge_throttle_unused;
rule_function judge_replica_missing, judge_config_pending, judge_offsets_topic_one_replica;

/* group_rules.c */
rule_function judge_group_behind, judge_group_stopped, judge_group_unassigned, judge_group_overrun, judge_group_ahead;

/* transaction_rules.c */
rule_function judge_transaction_open;
