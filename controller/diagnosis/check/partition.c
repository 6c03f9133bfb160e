/* The states of partitions (kafka.zk.TopicPartitionStateZNode): leader, in-sync set, epochs. */
#include "controller/diagnosis/check/topic.h"

#include <string.h>
#include "controller/diagnosis/check/survey.h"
#include "controller/kafka/eligible.h"

struct partition {
    const struct topic *topic;
    const struct partition_assignment *assignment;
    struct bytes *data; /* of the state; borrowed */
    bool exists;
    struct document doc;         /* read if the state is not in the form that Kafka writes */
    bool readable;               /* Kafka's reader does not throw */
    struct leader_and_isr state; /* if readable, and there is JSON */
};

const struct state_node *find_state(const struct topic *t, int32_t partition)
{
    guint low = 0, high = t->states->len;
    while (low < high) {
        guint middle = low + (high - low) / 2;
        const struct state_node *node = &g_array_index(t->states, struct state_node, middle);
        if (node->partition == partition)
            return node;
        if (node->partition < partition)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

/* ---- reading ---- */

static const char *const numbers[] = {"leader", "leader_epoch", "controller_epoch", NULL};

/* LeaderRecoveryState.of() of a byte: 0, 1, or it throws. */
static bool read_recovery(const struct document *d, int8_t *ret)
{
    const cJSON *item = document_get(d, "leader_recovery_state");
    int64_t value = 0;
    if (item && !json_integer(item, INT32_MIN, INT32_MAX, &value))
        return false;
    *ret = (int8_t)value;
    return *ret == 0 || *ret == 1;
}

static int32_t number(const struct document *d, const char *key)
{
    return (int32_t)document_get(d, key)->valuedouble;
}

/* A form that Kafka reads, though it never writes it. */
static bool read_foreign_form(const struct document *d, struct leader_and_isr *ret)
{
    if (d->shape != SHAPE_OBJECT || document_fault(d, numbers, json_is_int32) || !json_is_ids(document_get(d, "isr")) ||
            !read_recovery(d, &ret->leader_recovery_state))
        return false;
    ret->leader = number(d, numbers[0]);
    ret->leader_epoch = number(d, numbers[1]);
    ret->controller_epoch = number(d, numbers[2]);
    ret->isr = json_read_ids(document_get(d, "isr"));
    return true;
}

static void read_state(struct partition *p)
{
    p->readable = leader_and_isr_decode(p->data, &p->state, NULL);
    if (!p->readable) {
        document_read(&p->doc, p->data);
        p->readable = read_foreign_form(&p->doc, &p->state) || p->doc.shape == SHAPE_NO_JSON;
    }
    if (p->state.isr)
        cut_ids(&p->state.isr);
}

/* ---- what a state should be ---- */

/* A number of a state that may not be readable as a whole; -1: it cannot be told. */
static int32_t known_number(const struct partition *p, int32_t number, const char *key)
{
    const cJSON *item = document_get(&p->doc, key);
    return p->state.isr ? number : json_is_int32(item) ? (int32_t)item->valuedouble : -1;
}

/* Does the state, as far as it can be read, say that another than the only replica has the log? */
static bool speaks_of_another(const struct partition *p, int32_t only)
{
    int32_t leader = known_number(p, p->state.leader, "leader");
    const cJSON *list = document_get(&p->doc, "isr");
    struct broker_ids *isr = p->state.isr        ? broker_ids_ref(p->state.isr)
                             : json_is_ids(list) ? json_read_ids(list)
                                                 : broker_ids_new(NULL, 0);
    bool another = leader != only && (leader >= 0 || (isr->n > 0 && !broker_ids_contain(isr, only)));
    broker_ids_unref(isr);
    return another;
}

/* Who is in sync, if that is certain: the only replica; or the leader is one of them, and only strangers are left out.
 */
static struct broker_ids *certain_isr(const struct partition *p)
{
    const struct broker_ids *replicas = p->assignment->replicas, *isr = p->state.isr;
    if (replicas->n == 1)
        return speaks_of_another(p, replicas->id[0]) ? NULL : broker_ids_new(replicas->id, 1);
    if (!isr || !broker_ids_contain(isr, p->state.leader) || !broker_ids_contain(replicas, p->state.leader))
        return NULL;
    g_autoptr(GArray) kept = g_array_new(FALSE, FALSE, sizeof(int32_t));
    for (uint32_t i = 0; i < isr->n; i++)
        if (broker_ids_contain(replicas, isr->id[i]))
            g_array_append_val(kept, isr->id[i]);
    return broker_ids_new((const int32_t *)(void *)kept->data, kept->len);
}

/* The fact `state`, if nothing about it has to be asked of the brokers. */
static bool give_state(struct look *l)
{
    const struct partition *p = l->thing;
    const struct broker_ids *replicas = p->assignment->replicas;
    int32_t epoch = known_number(p, p->state.leader_epoch, "leader_epoch");
    int32_t controller_epoch = known_number(p, p->state.controller_epoch, "controller_epoch");
    struct broker_ids *isr = certain_isr(p);
    controller_epoch = controller_epoch >= 0 ? controller_epoch : MAX(l->check->epoch, 0);
    fact(l, "epoch", "%d", controller_epoch);
    fact(l, "topic", "%s", p->topic->name);
    fact(l, "partition", "%d", p->assignment->partition);
    if (replicas->n == 1 && isr)
        fact(l, "only", "%d", replicas->id[0]);
    if (isr && (epoch >= 0 || !p->exists) && epoch < INT32_MAX) { /* a controller begins with 0, too */
        struct leader_and_isr state = {.isr = isr, .leader_epoch = epoch + 1, .controller_epoch = controller_epoch};
        state.leader = replicas->n > 1 ? p->state.leader : is_live(l->check, isr->id[0]) ? isr->id[0] : LEADER_NONE;
        struct bytes *text = leader_and_isr_encode(&state);
        fact(l, "state", "%s", text->data);
        bytes_unref(text);
    }
    broker_ids_unref(isr);
    give_state_of_leader(l, p->topic, p->assignment, epoch); /* A running leader knows better than the tree. */
    return true;
}

/* ---- the rules ---- */

/* A controller writes the first state of a partition only when one of its brokers is running. */
static bool wait_if_absent(struct look *l, const struct broker_ids *replicas)
{
    for (uint32_t i = 0; i < replicas->n; i++)
        if (is_running(l->check, replicas->id[i]))
            return true;
    return phrase(l, "wait",
            "# wait for the brokers of a new partition, or start them: it then gets its state\n"
            "# only if a partition had a state before:\n");
}

static bool is_missing(struct look *l)
{
    const struct partition *p = l->thing;
    return !p->exists && give_state(l) && wait_if_absent(l, p->assignment->replicas) &&
           (!l->check->survey->is_hosted || certain(l));
}

static bool is_null(struct look *l)
{
    const struct partition *p = l->thing;
    return (!p->data || p->data->len == 0) && give_state(l);
}

static bool is_no_json(struct look *l)
{
    const struct partition *p = l->thing;
    return !p->state.isr && p->doc.shape == SHAPE_NO_JSON && give_state(l);
}

static bool lacks_number(struct look *l)
{
    const struct partition *p = l->thing;
    const char *key = p->readable ? NULL : document_fault(&p->doc, numbers, json_is_int32);
    return key && fact(l, "key", "%s", key) && give_state(l);
}

static bool isr_is_no_list(struct look *l)
{
    const struct partition *p = l->thing;
    return !p->readable && !json_is_ids(document_get(&p->doc, "isr")) && give_state(l);
}

static bool recovery_is_unknown(struct look *l)
{
    return !((const struct partition *)l->thing)->readable && give_state(l);
}

static bool has_neither_leader_nor_isr(struct look *l)
{
    const struct partition *p = l->thing;
    static const char *const outlooks[] = {
            [ELIGIBLE_NONE] = "stays offline when its brokers return, because no replica is eligible to lead it",
            [ELIGIBLE_SOME] = "recovers when an eligible leader replica returns",
            [ELIGIBLE_UNKNOWN] = "it is unknown whether a replica is eligible to lead it"};
    if (p->state.isr->n > 0 || p->state.leader >= 0)
        return false;
    enum eligibility eligible = eligible_leaders(l->check->tree, p->topic->name, p->assignment->partition);
    phrase(l, "outlook", outlooks[eligible]);
    if (eligible == ELIGIBLE_NONE)
        phrase(l, "no_eligible", "");
    return give_state(l);
}

static bool has_empty_isr(struct look *l)
{
    return ((const struct partition *)l->thing)->state.isr->n == 0 && give_state(l);
}

static bool keep_last_leader(struct look *l)
{
    const struct partition *p = l->thing;
    return !restore_leader(l, p->topic, p->assignment) || certain(l);
}

static bool leader_is_stranger(struct look *l)
{
    const struct partition *p = l->thing;
    return p->state.leader != LEADER_NONE && !broker_ids_contain(p->assignment->replicas, p->state.leader) &&
           fact(l, "leader", "%d", p->state.leader) && give_state(l) && keep_last_leader(l);
}

static bool leader_is_not_in_sync(struct look *l)
{
    const struct partition *p = l->thing;
    return p->state.leader >= 0 && !broker_ids_contain(p->state.isr, p->state.leader) &&
           fact(l, "leader", "%d", p->state.leader) && give_state(l);
}

static bool isr_has_stranger(struct look *l)
{
    const struct partition *p = l->thing;
    for (uint32_t i = 0; i < p->state.isr->n; i++)
        if (!broker_ids_contain(p->assignment->replicas, p->state.isr->id[i]))
            return fact(l, "broker", "%d", p->state.isr->id[i]) && give_state(l) && keep_last_leader(l);
    return false;
}

static bool epoch_is_at_its_end(struct look *l)
{
    enum { ELECTIONS_LEFT = 1000 };
    const struct partition *p = l->thing;
    return p->state.leader_epoch > INT32_MAX - ELECTIONS_LEFT && fact(l, "current", "%d", p->state.leader_epoch) &&
           fact(l, "leader", "%d", p->state.leader) && give_state(l);
}

static bool has_no_leader(struct look *l)
{
    const struct partition *p = l->thing;
    for (uint32_t i = 0; p->state.leader < 0 && i < p->state.isr->n; i++)
        if (g_hash_table_contains(l->check->live, GINT_TO_POINTER(p->state.isr->id[i])))
            return fact(l, "follower", "%d", p->state.isr->id[i]) &&
                   phrase(l, "wait", "# wait for the broker if it is stopping or starting\n");
    return false;
}

#define NO_CONTROLLER NO_ELECTION ", and " MIGRATION_CRASHES
#define LAST_EPOCH "# EPOCH must be higher than the last epoch in LOG_DIR/{topic}-{partition}/leader-epoch-checkpoint\n"
#define RESTORE_LEADER "{certain}# making it a replica again keeps its messages\n" THEN_ELECT
#define WRITE_STATE                                                                                                    \
    .cures = {RESTORE_LEADER, NEEDS_RAW "printf %s {state} > {file}\n" THEN_ELECT,                                     \
            LAST_EPOCH "EPOCH=\n" NEEDS_RAW PRINT_STATE("{only}") THEN_ELECT, CHOOSE_LEADER THEN_ELECT}

/* Of nodes that are not what Kafka reads. */
static const struct rule forms[] = {
        {"state-missing", CHECK_KRAFT, COST_SETTINGS, is_missing,
                "the partition state is missing; a migration makes the first replica the leader and treats all "
                "replicas as in sync",
                .cures = {NEEDS_RAW "mkdir -p {dir}\nprintf %s {state} > {file}\n" THEN_ELECT, WHO_LEADS
                        "LEADER= EPOCH=\n" NEEDS_RAW "mkdir -p {dir}\n" PRINT_STATE("${LEADER:?}") THEN_ELECT}},
        {"state-null", CHECK_ERROR, COST_HEADLESS, is_null, "the partition state has no data; " NO_CONTROLLER,
                WRITE_STATE},
        {"state-not-json", CHECK_ERROR, COST_CONTROLLER, is_no_json,
                "the partition state is not valid JSON; writes to the partition fail after the next broker restart, "
                "and a migration guesses the leader and the ISR",
                WRITE_STATE},
        {"state-field-missing", CHECK_ERROR, COST_HEADLESS, lacks_number,
                "{key} in the partition state is missing or not a number; " NO_CONTROLLER, WRITE_STATE},
        {"state-isr-strings", CHECK_ERROR, COST_HEADLESS, isr_is_no_list,
                "isr in the partition state is not a list of numbers; " NO_CONTROLLER, WRITE_STATE},
        {"state-recovery-unknown", CHECK_ERROR, COST_HEADLESS, recovery_is_unknown,
                "leader_recovery_state is neither 0 nor 1; " NO_CONTROLLER, WRITE_STATE},
};

/* A KRaft controller writes no such state, but can inherit one from ZooKeeper. */
#define INHERITED(words)                                                                                               \
    .kraft = {CHECK_ERROR, (words),                                                                                    \
            {"# find out which replica has the longest log before any election:\n"                                     \
             "# kafka-log-dirs.sh --bootstrap-server HOST:PORT --describe --topic-list={topic}\n"}}

static const struct rule contents[] = {
        {"state-leader-none-isr-empty", CHECK_ERROR, COST_CONTROLLER, has_neither_leader_nor_isr,
                "the partition has no leader and its ISR is empty; it stays offline", WRITE_STATE,
                .kraft = {CHECK_ERROR, "the partition is offline, and {outlook}",
                        {"{no_eligible}# only an unclean election helps. It takes the first running replica, and loses "
                         "the messages "
                         "that this one lacks\n# start its brokers, and find out which replica has the longest log:\n"
                         "# kafka-log-dirs.sh --bootstrap-server HOST:PORT --describe --topic-list={topic}\n",
                                "# wait for the brokers that are listed under Elr or LastKnownElr, or start them. An "
                                "unclean "
                                "election would lose messages\n"
                                "# kafka-topics.sh --bootstrap-server HOST:PORT --describe --topic={topic}\n"}}},
        {"state-isr-empty", CHECK_ERROR, COST_DATA, has_empty_isr,
                "the ISR is empty; writes to the partition fail after the next broker restart, and a migration leaves "
                "it permanently without a leader",
                WRITE_STATE, INHERITED("the partition has a leader, but its ISR is empty")},
        {"state-leader-stranger", CHECK_ERROR, COST_CONTROLLER, leader_is_stranger,
                "the leader, broker {leader}, is not a replica of the partition; the partition stays without a leader",
                .cures = {RESTORE_LEADER,
                        "# this keeps broker {kept} as the leader\n" NEEDS_RAW
                        "printf %s {state} > {file}\n" THEN_ELECT,
                        "# if broker {leader} has the log directory {topic}-{partition}, "
                        "make it a replica first to keep its messages\n" CHOOSE_LEADER THEN_ELECT},
                INHERITED("the leader, broker {leader}, is not a replica of the partition")},
        {"state-leader-not-in-isr", CHECK_KRAFT, COST_DATA, leader_is_not_in_sync,
                "the leader, broker {leader}, is not in the ISR; after a migration, the partition is permanently "
                "offline",
                WRITE_STATE, INHERITED("the leader, broker {leader}, is not in the ISR")},
        {"state-isr-stranger", CHECK_KRAFT, COST_DATA, isr_has_stranger,
                "broker {broker} is in the ISR, but is not a replica; after a migration, the partition is permanently "
                "offline",
                WRITE_STATE, INHERITED("broker {broker} is in the ISR, but is not a replica")},
        {"state-leader-epoch-max", CHECK_KRAFT, COST_DATA, epoch_is_at_its_end,
                "leader_epoch {current} is about to overflow; KRaft brokers then cannot load the topic",
                .cures = {LAST_EPOCH "EPOCH=\n" NEEDS_RAW
                                     "sed -i 's/\\(\"leader_epoch\" *: *\\)[0-9]*/\\1'${EPOCH:?}/ {file}\n"},
                INHERITED("leader_epoch {current} is about to overflow")},
        {"state-leader-none", CHECK_NOTE, COST_NOTHING, has_no_leader,
                NOTE_EVERYWHERE("the partition has no leader, although broker {follower} is in sync and registered"),
                .cures = {NULL}},
};

/* Not a single partition has a node. */
static bool are_all_missing(struct look *l)
{
    const struct topic *t = l->thing;
    bool assigned = false;
    for (guint i = 0; t->n_nodes == 0 && !assigned && i < t->assignment->partitions->len; i++) {
        const struct broker_ids *ids =
                g_array_index(t->assignment->partitions, struct partition_assignment, i).replicas;
        assigned = ids->n > 0 && wait_if_absent(l, ids);
    }
    return assigned && !check_is_unreadable(l->check, l->path) && certain(l);
}

static const struct rule topics[] = {
        {"state-partitions-missing", CHECK_KRAFT, COST_SETTINGS, are_all_missing,
                "no partition of the topic has a state; a migration makes the first replica of each the leader and "
                "treats all replicas as in sync",
                .cures = {"# a new controller creates the states in the same way, which loses messages if a replica is "
                          "behind\n"
                          "# start the broker with the longest log first\n" THEN_ELECT}},
};

static void check_partition(struct check *c, const char *parent, struct partition *p)
{
    g_autofree char *dir = g_strdup_printf("%s/%d", parent, p->assignment->partition),
                    *path = g_strconcat(dir, "/state", NULL);
    struct look l;
    if (p->exists ? check_note_unreadable(c, path, p->data) : check_is_unreadable(c, path))
        return;
    look_init(&l, c, path, p);
    read_state(p);
    if (p->state.controller_epoch > c->epoch && c->above_epoch++ == 0)
        c->first_above = g_strdup(path);
    c->highest_epoch = MAX(c->highest_epoch, p->state.controller_epoch);
    path_fact(&l, "dir", dir);
    if (!LOOK_AT(&l, forms))
        LOOK_AT(&l, contents);
    document_clear(&p->doc);
    leader_and_isr_clear(&p->state);
    look_clear(&l);
}

void check_partitions(struct check *c, const char *path, const struct topic *t)
{
    g_autofree char *parent = g_strconcat(path, "/partitions", NULL);
    struct look l;
    look_init(&l, c, parent, t);
    bool missing = LOOK_AT(&l, topics);
    look_clear(&l);
    for (guint i = 0; !missing && i < t->assignment->partitions->len; i++) {
        struct partition p = {.topic = t};
        p.assignment = &g_array_index(t->assignment->partitions, struct partition_assignment, i);
        const struct state_node *node = find_state(t, p.assignment->partition);
        p.exists = node;
        p.data = node ? node->data : NULL;
        if (p.assignment->replicas->n > 0)
            check_partition(c, parent, &p);
    }
}
