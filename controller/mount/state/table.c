#include "controller/mount/state/table.h"

#include <string.h>
#include "controller/kafka/partition_faults.h"
#include "controller/mount/state/files.h"
#include "controller/mount/state/layout.h"

/* The text is the same for every source, so it says which mounts can run its commands. */
static const char readme_introduction[] =
        "To create a topic and delete it, run this in the root of the mount:\n"
        "\n"
        "  echo '{\"partitions\":3}' > brokers/topics/my-topic\n"
        "  mkdir admin/delete_topics/my-topic\n"
        "\n"
        "That needs a hosted cluster, or a live one that is mounted with -i or -o write.\n"
        "A dump, a backup, a KRaft metadata log and a mount with -o ro are read-only.\n"
        "\n"
        "The files below are in .state, but not every mount has all of them. T is a\n"
        "topic, P a partition, B a broker and G a group. See also `man 5 kafkafs`.\n";

/* Each heading stands above the row with this pattern. */
static const struct heading {
    const char *pattern, *text;
} readme_headings[] = {
        {.pattern = "README", .text = "THE CLUSTER AND THE MOUNT"},
        {.pattern = "admin/topics", .text = "MAKING CHANGES"},
        {.pattern = "tables/problems", .text = "TABLES FOR SCRIPTS (an unknown field is -)"},
        {.pattern = "controller/broker", .text = "THE CONTROLLER AND THE PARTITIONS"},
        {.pattern = "plans/drain", .text = "PLANS"},
        {.pattern = "topics/T/", .text = "TOPICS"},
        {.pattern = "groups/G/", .text = "CONSUMER GROUPS"},
        {.pattern = "brokers/B/", .text = "BROKERS"},
};

enum { README_PATH_COLUMNS = 25 };

static void read_readme(struct state_file *f)
{
    g_string_append(f->text, readme_introduction);
    const struct heading *next = readme_headings;
    for (const struct state_row *row = state_rows(); row->pattern; row++) {
        if (next < readme_headings + G_N_ELEMENTS(readme_headings) && strcmp(row->pattern, next->pattern) == 0)
            g_string_append_printf(f->text, "\n%s\n", next++->text);
        g_autofree char *path = g_strconcat(row->pattern, row->below ? "/" : NULL, row->below, NULL);
        g_autofree char *label = g_strdup_printf("%-*s  ", README_PATH_COLUMNS, path);
        if (row->summary)
            append_wrapped(f->text, label, row->summary, README_PATH_COLUMNS + 2, /* max_lines= */ 0);
    }
}

/* The lists that read the reassignments come last. That can add a partition that Metadata has not described to the
 * shared inventory, and the other lists must not see it. */
static const int partition_lists[] = {
        FAULT_UNAVAILABLE, FAULT_UNDER_MIN_ISR, FAULT_AT_MIN_ISR, FAULT_UNDER_REPLICATED, LIST_REASSIGNING, -1};

#define WITH_CONFIGS (SCOPE_TOPICS | SCOPE_TOPIC_CONFIGS | SCOPE_BROKER_CONFIGS)
#define PARTITION_LIST(name, view, summary, parts)                                                                     \
    {"partitions/" name, summary, .read = read_partition_list, .reads_all = true, .listed_with = partition_lists,      \
            .variant = (view), .scope = (parts)}
#define OF_GROUP(view)                                                                                                 \
    .read = read_group_file, .sweep = sweep_group_files, .variant = (view), .needs = NEEDS_BROKERS,                    \
    .scope = SCOPE_OFFSETS_TOPIC
#define VIEW(...) .view = (&(const struct view){__VA_ARGS__})
#define OF_BROKER(name, paths, summary, ...)                                                                           \
    {"brokers/B/" name, summary, .needs = NEEDS_RUNNING, .below = (paths), .read = __VA_ARGS__}

/* clang-format off */
static const struct state_row declared_rows[] = {
    {"README", "this list", .read = read_readme, .scope = SCOPE_LEAST},
    {"status", "the cluster on one screen, problems first", .read = read_cluster_status, .reads_all = true,
        .is_unsized = true, .scope = SCOPE_TOPICS},
    {"settled", "a read waits until earlier changes have taken effect", .read = read_awaited_work,
        .is_served_by_fs = true, .scope = SCOPE_TOPICS},
    {"errors", "why operations failed, and warnings; newest last", .read = NULL},
    {"lost_writes", "writes that failed unseen, at their close; write none to clear it", .read = read_lost_writes,
        .write = write_lost_writes, .scope = SCOPE_LEAST},
    {"events", "state changes, one on each line; works with tail -f", .read = NULL},
    {"requests", "hosted cluster: TIME BROKER CLIENT PRINCIPAL REQUEST RESULT DETAILS", .read = NULL},
    {"faults", "hosted cluster: write REQUEST EFFECT [applied] [CONDITION...], -LINE or none", .read = read_fault_lines,
        .has_operation = true, .needs = NEEDS_HOSTED},
    {"last", "live cluster: the last known tree, as a dump", .read = NULL},
    {"source", "what is mounted, and whether it is reachable", .read = read_source, .scope = SCOPE_TOPICS},
    {"undo", "live cluster or -o guard: a script that reverts this mount's changes", .read = read_undo,
        .needs = NEEDS_UNDO, .scope = SCOPE_LEAST},
    {"held", "-o confirm: a held write's effect; rm discards it", .read = read_held, .needs = NEEDS_CONFIRM,
        .below = "ID", .scope = SCOPE_LEAST},
    {"confirm", "-o confirm: write a held write's id to apply it", .read = read_confirm, .needs = NEEDS_CONFIRM,
        .planned = true, .scope = SCOPE_LEAST},
    {"check", "problems in the metadata, and how to fix them", .read = read_check},
    {"repair", "hosted cluster: a script that ends its stuck states", .read = read_repair, .needs = NEEDS_HOSTED},
    {"metrics", "Prometheus metrics", .read = read_metrics, .scope = SCOPE_TOPICS | SCOPE_ACLS,
        .reports_outage = true},
    {"bootstrap", "the brokers' addresses, for --bootstrap-server", .read = read_bootstrap,
        .needs = NEEDS_BROKERS, .scope = SCOPE_LEAST},

    {".commands/directory", .read = read_own_directory, .is_unlisted = true, .scope = SCOPE_LEAST},
    {".commands/store", .read = read_store_copy, .is_unlisted = true, .needs = NEEDS_HOSTED},
    {".commands/findings", .read = read_findings, .is_unlisted = true, .needs = NEEDS_HOSTED},

    {"admin/topics", "each topic's partitions, replication factor and config; write it to apply them",
        .read = read_topics_document, .tells_health = true, .has_operation = true,
        .scope = SCOPE_TOPICS | SCOPE_TOPIC_CONFIGS},
    {"admin/create_topics", "write {\"version\":1,\"topics\":{T:{\"partitions\":N},...}} to create many topics",
        .read = read_create_topics, .needs = NEEDS_BROKERS, .has_operation = true, .scope = SCOPE_LEAST},
    {"admin/delete_records", "write TOPIC PARTITION POSITION to delete the messages before it",
        .read = read_delete_records, .needs = NEEDS_BROKERS, .has_operation = true, .scope = SCOPE_LEAST},
    {"admin/throttle", "bytes a second for this mount's moves, such as 50M, or none", .read = read_throttle,
        .has_operation = true, .needs = NEEDS_BROKERS, .scope = SCOPE_LEAST},
    {"admin/max_moves", "how many replicas this mount's plans copy to one broker at a time, or none",
        .read = read_max_moves, .has_operation = true, .needs = NEEDS_BROKERS, .scope = SCOPE_LEAST},

    {"tables/problems", "LEVEL RULE SUBJECT TEXT; empty only if all is well", .read = read_problems_table,
        .reads_all = true, .scope = SCOPE_TOPICS,
        VIEW("LEVEL,RULE,SUBJECT,TEXT", {COLUMN_TEXT, COLUMN_TEXT, COLUMN_VERBATIM, COLUMN_TEXT},
            .if_empty = "There are no problems.")},
    {"tables/topics", "TOPIC BYTES MESSAGES LAST_WRITE GROUPS", .read = read_topics_table, .reads_all = true,
        .needs = NEEDS_BROKERS, .scope = SCOPE_TOPICS,
        VIEW("TOPIC,>SIZE,>MESSAGES,LAST WRITE,>GROUPS",
            {COLUMN_TEXT, COLUMN_SIZE, COLUMN_COUNT, COLUMN_TIME, COLUMN_COUNT}, .if_empty = "There are no topics.",
            .details = ".state/topics/TOPIC/status", .optional = 1 << 3,
            .summary = "for people: tables/topics with a header and units; each table has a view")},
    {"tables/partitions", "TOPIC PARTITION LEADER REPLICAS ISR", .read = read_partitions_table, .reads_all = true,
        .scope = SCOPE_TOPICS,
        VIEW("TOPIC,>PARTITION,>LEADER,REPLICAS,ISR",
            {COLUMN_TEXT, COLUMN_TEXT, COLUMN_LEADER, COLUMN_TEXT, COLUMN_TEXT},
            .if_empty = "There are no partitions.")},
    {"tables/replicas", "TOPIC PARTITION BROKER BYTES; writable if hosted", .read = read_replicas_table,
        .reads_all = true, .needs = NEEDS_BROKERS, .has_operation = true, .scope = SCOPE_TOPICS,
        VIEW("TOPIC,>PARTITION,>BROKER,>SIZE", {COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT, COLUMN_SIZE},
            .if_empty = "There are no replicas.")},
    {"tables/disks", "BROKER BYTES FREE TOTAL PATH; writable if hosted", .read = read_disks_table,
        .reads_all = true, .needs = NEEDS_BROKERS, .has_operation = true, .scope = SCOPE_TOPICS,
        VIEW(">BROKER,>LOGS,>FREE,>TOTAL,>USED,PATH",
            {COLUMN_TEXT, COLUMN_SIZE, COLUMN_SIZE, COLUMN_SIZE, COLUMN_USED, COLUMN_TEXT},
            .if_empty = "There are no brokers.",
            .why_unknown = "a broker does not report the size of its disks, as before Kafka 3.3")},
    {"tables/moves", "TOPIC PARTITION BROKER COPIED TOTAL", .read = read_moves_table, .reads_all = true,
        .needs = NEEDS_BROKERS, .scope = SCOPE_TOPICS,
        VIEW("TOPIC,>PARTITION,>TO BROKER,>COPIED,>TOTAL,PROGRESS",
            {COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT, COLUMN_SIZE, COLUMN_SIZE, COLUMN_PROGRESS},
            .if_empty = "No replica is being copied.",
            .details = ".state/admin/throttle sets the speed of this mount's moves")},
    {"tables/groups", "GROUP STATE MEMBERS LAG", .read = read_groups_table, .reads_all = true, .needs = NEEDS_BROKERS,
        .scope = SCOPE_TOPICS,
        VIEW("GROUP,STATE,>MEMBERS,>LAG,PROBLEM", {COLUMN_TEXT, COLUMN_TEXT, COLUMN_COUNT, COLUMN_COUNT, COLUMN_TEXT},
            .if_empty = "There are no groups.", .details = ".state/groups/GROUP/status",
            .why_unknown = "a group has no lag until it has committed an offset", .read = read_marked_groups)},
    {"tables/offsets", "GROUP TOPIC PARTITION COMMITTED END LAG", .read = read_offsets_table, .reads_all = true,
        .needs = NEEDS_BROKERS, .scope = SCOPE_TOPICS,
        VIEW("GROUP,TOPIC,>PARTITION,>COMMITTED,>END,>LAG",
            {COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT, COLUMN_COUNT, COLUMN_COUNT, COLUMN_COUNT},
            .if_empty = "No group has an offset.",
            .why_unknown = "a partition has no lag until the group has committed an offset", .optional = 1 << 3)},
    {"tables/quorum", "KRaft: NODE ROLE END_OFFSET LAG LAST_FETCH", .read = read_quorum_table,
        .needs = NEEDS_REMOTE | NEEDS_KRAFT, .scope = SCOPE_TOPICS,
        VIEW(">NODE,ROLE,>END OFFSET,>LAG,LAST FETCH",
            {COLUMN_TEXT, COLUMN_TEXT, COLUMN_COUNT, COLUMN_COUNT, COLUMN_TIME}, .if_empty = "The quorum has no nodes.",
            .why_unknown = "a node has not fetched from this leader, or the leader does not tell when")},
    {"tables/acls", "FILE PERMISSION OPERATION HOST PRINCIPAL", .read = read_acls_table, .scope = SCOPE_ACLS,
        VIEW("FILE,PERMISSION,OPERATION,HOST,PRINCIPAL",
            {COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT}, .if_empty = "There are no ACLs.")},

    {"controller/broker", "the controller's id", .read = read_view, .variant = VIEW_BROKER, .tells_health = true,
        .scope = SCOPE_TOPICS},
    {"controller/epoch", "the controller epoch", .read = read_view, .variant = VIEW_EPOCH, .tells_health = true,
        .needs = NEEDS_READY, .scope = SCOPE_TOPICS},
    {"controller/queue", "the hosted controller's events", .read = read_view, .variant = VIEW_QUEUE,
        .scope = SCOPE_TOPICS},

    PARTITION_LIST("unavailable", FAULT_UNAVAILABLE, "the partitions without a leader", SCOPE_TOPICS),
    PARTITION_LIST("under_replicated", FAULT_UNDER_REPLICATED, "those with a replica that is out of sync", SCOPE_TOPICS),
    PARTITION_LIST("under_min_isr", FAULT_UNDER_MIN_ISR, "those with fewer in sync than min.insync.replicas",
        WITH_CONFIGS),
    PARTITION_LIST("at_min_isr", FAULT_AT_MIN_ISR, "those with exactly that many", WITH_CONFIGS),
    PARTITION_LIST("reassigning", LIST_REASSIGNING, "those that are being moved", SCOPE_TOPICS),
    {"plans/drain", "a reassignment plan that moves all replicas off broker B, or off B,B,...", .read = read_drain_plans,
        .reads_all = true, .below = "B", .scope = WITH_CONFIGS},
    {"plans/balance", "one that evens out replicas and preferred leaders", .read = read_balance_plan,
        .reads_all = true, .scope = WITH_CONFIGS},
    {"plans/balance_bytes", "one that evens out the bytes on the brokers", .read = read_balance_bytes_plan,
        .reads_all = true, .scope = WITH_CONFIGS},
    {"plans/replicas", "one that gives topic T the replication factor N", .read = read_replication_factor_plans,
        .reads_all = true, .below = "T/N", .scope = WITH_CONFIGS},
    {"plans/preferred_leaders", "the partitions for admin/preferred_replica_election", .read = read_election_plan,
        .reads_all = true, .scope = WITH_CONFIGS},

    {"topics/T/", .read = find_topic, .list = list_topics, .scope = SCOPE_ITS_TOPIC},
    {"topics/T/status", "for people: T's size, overrides, groups, partitions", .read = read_topic_status,
        .scope = SCOPE_OFFSETS_TOPIC | SCOPE_ITS_TOPIC},
    {"topics/T/deletion", "whether T is being deleted, and what that waits for", .read = read_deletion,
        .scope = SCOPE_ITS_TOPIC},
    {"topics/T/access", "who may do what with T: FILE PERMISSION OPERATION HOST PRINCIPAL", .read = read_topic_access,
        .scope = SCOPE_ITS_TOPIC | SCOPE_ACLS},
    {"topics/T/groups", "the groups that use T", .read = read_topic_groups, .sweep = sweep_topic_groups,
        .sweeps_hosted = true, .needs = NEEDS_BROKERS | NEEDS_TOPIC, .scope = SCOPE_OFFSETS_TOPIC | SCOPE_ITS_TOPIC},
    {"topics/T/offsets", "TOPIC PARTITION START END LAST_WRITE; hosted: write such lines", .read = read_topic_offsets,
        .sweep = sweep_topic_offsets, .needs = NEEDS_BROKERS | NEEDS_TOPIC, .has_operation = true,
        .scope = SCOPE_ITS_TOPIC},
    {"topics/T/size", "its bytes on disk, all replicas", .read = read_topic_size, .sweep = sweep_topic_sizes,
        .needs = NEEDS_BROKERS | NEEDS_TOPIC, .scope = SCOPE_ITS_TOPIC},
    {"topics/T/P/", .read = find_partition, .list = list_partitions, .scope = SCOPE_ITS_TOPIC},
    {"topics/T/P/state", "the state of partition P", .read = read_view, .variant = VIEW_STATE, .tells_health = true,
        .scope = SCOPE_ITS_TOPIC},
    {"topics/T/P/assignment", "its replicas", .read = read_view, .variant = VIEW_ASSIGNMENT, .scope = SCOPE_ITS_TOPIC},
    {"topics/T/P/adding", "the replicas that a move adds", .read = read_view, .variant = VIEW_ADDING,
        .scope = SCOPE_ITS_TOPIC},
    {"topics/T/P/removing", "the replicas that a move removes", .read = read_view, .variant = VIEW_REMOVING,
        .scope = SCOPE_ITS_TOPIC},
    {"topics/T/P/replicas", "the state of its replica on broker B", .read = read_replica_states, .below = "B",
        .tells_health = true, .scope = SCOPE_ITS_TOPIC},

    {"groups/G/", .read = find_group, .list = list_groups, .needs = NEEDS_BROKERS, .scope = SCOPE_OFFSETS_TOPIC},
    {"groups/G/status", "for people: G's members, and each partition's lag", .read = read_group_status,
        .needs = NEEDS_BROKERS, .scope = SCOPE_OFFSETS_TOPIC},
    {"groups/G/state", "the state of consumer group G", OF_GROUP(GROUP_FILE_STATE)},
    {"groups/G/members", "MEMBER CLIENT HOST T-P,...; hosted: write such lines, or none", OF_GROUP(GROUP_FILE_MEMBERS),
        .has_operation = true},
    {"groups/G/offsets", "TOPIC PARTITION COMMITTED END LAG; write TOPIC PARTITION POSITION",
        OF_GROUP(GROUP_FILE_OFFSETS), .has_operation = true},
    {"groups/G/lag", "the sum of the lags", OF_GROUP(GROUP_FILE_LAG)},

    {"brokers/B/", .read = find_broker, .list = list_brokers, .scope = SCOPE_TOPICS},
    {"brokers/B/state", "whether broker B runs; hosted broker: write stopped or running", .read = read_broker_state,
        .write = write_broker_state, .scope = SCOPE_TOPICS},
    {"brokers/B/safe_to_stop", "yes, or no: REASON", .read = read_safe_to_stop, .reads_all = true,
        .needs = NEEDS_BROKERS, .scope = WITH_CONFIGS},
    {"brokers/B/replication", "hosted broker: write paused to hold reassignments to B, running to finish them",
        .read = read_replication, .write = write_replication, .needs = NEEDS_HOSTED},
    {"brokers/B/deletion", "hosted broker: write paused to hold topic deletions on B, running to finish them",
        .read = read_broker_deletion, .write = write_broker_deletion, .needs = NEEDS_HOSTED},
    OF_BROKER("logs", "T-P", "the directory of each replica", read_logs, .sweep = sweep_logs, .scope = SCOPE_TOPICS),
    OF_BROKER("log_dirs", "N", "the log dirs that work", read_log_dirs, .scope = SCOPE_TOPICS),
    OF_BROKER("offline_log_dirs", "N", "those that have failed", read_log_dirs, .scope = SCOPE_TOPICS),
    OF_BROKER("metadata", "T/P", "the broker's metadata cache", read_metadata, .scope = SCOPE_TOPICS),
    OF_BROKER("config", "KIND/NAME", "effective configs", read_config, .sweep = sweep_configs,
        .scope = SCOPE_TOPICS | SCOPE_QUOTAS),
    OF_BROKER("config_source", "KIND/NAME", "where each value comes from", read_config, .sweep = sweep_configs,
        .scope = SCOPE_TOPICS | SCOPE_QUOTAS),
    OF_BROKER("quotas", "USER/CLIENT", "the effective quotas of a user and client", read_tree_configs),
    OF_BROKER("throttled", "SIDE/T", "the partitions under a leader or follower throttle", read_tree_configs),
};
/* clang-format on */

/* Returns the declared rows, with the rows of the views after the last table. A view needs and reads what its table
 * does, and its variant is the index of the table's row. */
static void *add_views(void *unused)
{
    GArray *rows = g_array_new(/* zero_terminated= */ TRUE, FALSE, sizeof(struct state_row));
    g_autoptr(GArray) views = g_array_new(FALSE, FALSE, sizeof(struct state_row));
    for (const struct state_row *row = declared_rows; row < declared_rows + G_N_ELEMENTS(declared_rows); row++) {
        if (row->view) {
            const struct state_row view = {g_strconcat("views", strchr(row->pattern, '/'), NULL), row->view->summary,
                    .read = read_table_view, .reads_all = row->reads_all, .needs = row->needs, .scope = row->scope,
                    .variant = (int)rows->len};
            g_array_insert_val(views, view.summary ? 0 : views->len, view);
        } else {
            g_array_append_vals(rows, views->data, views->len);
            g_array_set_size(views, 0);
        }
        g_array_append_vals(rows, row, 1);
    }
    return g_array_free(rows, FALSE);
}

const struct state_row *state_rows(void)
{
    static GOnce once = G_ONCE_INIT;
    return g_once(&once, add_views, NULL);
}
