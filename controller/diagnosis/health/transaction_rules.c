/* The rule about open transactions that block consumers. */
#include <inttypes.h>
#include "controller/diagnosis/health/group_tally.h"
#include "fs/base/text.h"

static void add_transaction(struct judging *j, const char *topic, const struct partition_info *log)
{
    g_autofree char *word = text_shell_word(topic);
    int64_t blocked = MAX(log->end, log->at_time) - log->stable;
    struct problem *p = add_problem(j, topic,
            arena_format(j->memory, "it blocks up to %s of %s-%d, from offset %" PRId64 "; " MAY_BE_NO_MESSAGES,
                    arena_counted(j->memory, blocked, "message"), topic, log->id, log->stable));
    p->count = blocked;
    p->file = arena_format(j->memory, ".state/topics/%s/status", topic);
    p->command = arena_format(j->memory, "kafka-transactions.sh %s describe-producers --topic %s --partition %d",
            j->snapshot->bootstrap_option, word, log->id);
}

/* This counts the old messages from the first one of an open transaction on, if the group is behind. */
static int64_t count_blocked(const struct snapshot *s, const struct group_partition *p)
{
    int64_t old = count_old(s, p);
    if (old == 0)
        return 0;
    if (!p->log || p->log->stable < 0)
        return UNKNOWN;
    if (old == UNKNOWN)
        return p->log->stable < p->end ? UNKNOWN : 0;
    return MAX(p->log->at_time - p->log->stable, 0);
}

/* A group that could not be read may use any topic. Its own rows do not suffice, because they may be ignored. */
static void check_all_groups_read(struct judging *j)
{
    WIRE_FOREACH (p, j->problems)
        if (p->rule == j->rule && !p->subject)
            return;
    WIRE_FOREACH (g, j->snapshot->groups) {
        const char *unread = why_group_unknown(j->snapshot, g);
        if (unread) {
            add_unchecked(j, NULL, unread);
            return;
        }
    }
}

void judge_transaction_open(struct judging *j)
{
    g_autoptr(GHashTable) blocked = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) unchecked = g_hash_table_new(g_str_hash, g_str_equal);
    check_all_groups_read(j);
    WIRE_FOREACH (g, j->snapshot->groups) {
        WIRE_FOREACH (p, g->offsets) {
            int64_t n = group_commit_is_judged(g, p) ? count_blocked(j->snapshot, p) : 0;
            if (n == UNKNOWN && g_hash_table_add(unchecked, (char *)p->topic))
                add_unchecked(j, p->topic, why_partition_unknown(j->snapshot, p));
            else if (n > 0 && g_hash_table_add(blocked, (char *)p->topic))
                add_transaction(j, p->topic, p->log);
        }
    }
}
