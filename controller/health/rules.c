/* The rules. Within a level, problems are shown in this order. docs/reference/health.md describes each rule. */
#include "controller/health/rules.h"

#define ALL_PROBLEMS ".state/views/problems"

/* clang-format off */
const struct health_rule health_rules[] = {
    {"cluster-unreachable", PROBLEM_CRITICAL, SUBJECT_NONE, judge_cluster_unreachable, 0,
        .one = "the cluster is unreachable", .file = ".state/source"},
    {"store-failed", PROBLEM_CRITICAL, SUBJECT_NONE, judge_store_failed, ABOUT_STORE,
        .one = "the store cannot keep changes", .file = ALL_PROBLEMS},
    {"no-controller", PROBLEM_CRITICAL, SUBJECT_NONE, judge_no_controller, ABOUT_CONTROLLER,
        .one = "the cluster has no controller", .file = ".state/events"},
    {"broker-unreachable", PROBLEM_CRITICAL, SUBJECT_BROKER, judge_broker_unreachable, ABOUT_BROKERS,
        "broker", "does not respond", "do not respond", .file = ALL_PROBLEMS},
    {"log-dir-offline", PROBLEM_CRITICAL, SUBJECT_BROKER, judge_log_dir_offline, ABOUT_LOG_DIRS,
        "broker", "has an offline log dir", "have offline log dirs", .file = ".state/views/disks"},
    {"partition-offline", PROBLEM_CRITICAL, SUBJECT_TOPIC, judge_partition_offline, ABOUT_LEADERS,
        "partition", "has no leader", "have no leader", ".state/partitions/unavailable", .counts = true},
    {"partition-under-min-isr", PROBLEM_CRITICAL, SUBJECT_TOPIC, judge_partition_under_min_isr,
        ABOUT_ISR | ABOUT_MIN_ISR, "partition", "is under min.insync.replicas", "are under min.insync.replicas",
        ".state/partitions/under_min_isr", .counts = true},

    {"broker-down", PROBLEM_WARNING, SUBJECT_BROKER, judge_broker_down, ABOUT_BROKERS,
        "broker", "is down", "are down", .file = ".state/views/partitions"},
    {"partition-under-replicated", PROBLEM_WARNING, SUBJECT_TOPIC, judge_partition_under_replicated, ABOUT_ISR,
        "partition", "is under-replicated", "are under-replicated", ".state/partitions/under_replicated",
        .counts = true},
    {"voter-absent", PROBLEM_WARNING, SUBJECT_BROKER, judge_voter_absent, ABOUT_QUORUM,
        "quorum voter", "has stopped fetching", "have stopped fetching", .file = ".state/views/quorum"},
    {"disk-full", PROBLEM_WARNING, SUBJECT_BROKER, judge_disk_full, ABOUT_LOG_DIRS | ABOUT_DISK_SPACE,
        "broker", "is running out of disk space", "are running out of disk space", .file = ".state/views/disks"},
    {"certificate-expiring", PROBLEM_WARNING, SUBJECT_BROKER, judge_certificate_expiring, 0,
        "certificate", "must be renewed", "must be renewed", ALL_PROBLEMS, .counts = true},
    {"replica-missing", PROBLEM_WARNING, SUBJECT_TOPIC, judge_replica_missing, ABOUT_HOSTED_LOGS,
        "replica", "has no directory", "have no directory", ALL_PROBLEMS, .counts = true},
    {"metadata", PROBLEM_WARNING, SUBJECT_NONE, judge_metadata, ABOUT_HOSTED_LOGS,
        .one = "the metadata has errors or leftovers", .file = ".state/check"},
    {"deletion-stuck", PROBLEM_WARNING, SUBJECT_TOPIC, judge_deletion_stuck, ABOUT_DELETIONS,
        "topic deletion", "is stuck", "are stuck", ALL_PROBLEMS, .counts = true},
    {"move-stuck", PROBLEM_WARNING, SUBJECT_TOPIC, judge_move_stuck, ABOUT_MOVES,
        "move", "waits for a broker that is down", "wait for a broker that is down", ".state/views/moves",
        .counts = true},
    {"throttle-unused", PROBLEM_WARNING, SUBJECT_TOPIC, judge_throttle_unused, ABOUT_THROTTLES,
        "topic", "is throttled without a move", "are throttled without a move", .file = ALL_PROBLEMS},
    {"group-overrun", PROBLEM_WARNING, SUBJECT_GROUP, judge_group_overrun, ABOUT_GROUPS,
        "group", "has missed messages", "have missed messages", .file = ".state/views/groups"},
    {"transaction-open", PROBLEM_WARNING, SUBJECT_TOPIC, judge_transaction_open, ABOUT_GROUPS,
        "topic", "has an open transaction", "have open transactions", .file = ALL_PROBLEMS},
    {"group-behind", PROBLEM_WARNING, SUBJECT_GROUP, judge_group_behind, ABOUT_GROUPS,
        "group", "is behind", "are behind", .file = ".state/views/groups"},
    {"group-stopped", PROBLEM_WARNING, SUBJECT_GROUP, judge_group_stopped, ABOUT_GROUPS,
        "group", "has stopped", "have stopped", .file = ".state/views/groups"},

    {"config-pending", PROBLEM_NOTE, SUBJECT_TOPIC, judge_config_pending, 0,
        "topic", "has a PENDING config", "have PENDING configs", .file = ALL_PROBLEMS},
    {"deletion-paused", PROBLEM_NOTE, SUBJECT_TOPIC, judge_deletion_paused, 0,
        "topic deletion", "is paused", "are paused", ALL_PROBLEMS, .counts = true},
    {"offsets-topic-one-replica", PROBLEM_NOTE, SUBJECT_TOPIC, judge_offsets_topic_one_replica, 0,
        .one = OFFSETS_TOPIC " has only one replica", .file = ".state/views/partitions"},
};
/* clang-format on */

const size_t n_health_rules = G_N_ELEMENTS(health_rules);
