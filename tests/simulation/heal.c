/* The end of all troubles: links, brokers and disks come back, and whatever is still to happen happens. */
#include "tests/simulation/sim.h"

/* Runs until nothing is left to happen but timers that change nothing (a follower whose leader or state a hand removed
 * asks for ever): no commit and no control request for two minutes. */
void run_until_quiet(struct sim *s, const char *what)
{
    enum { MOST_STEPS = 200000 };
    const int64_t quiet_us = 120000000;
    uint64_t limit = s->steps + MOST_STEPS, seen = 0;
    int64_t since_us = s->now_us;
    while (!s->failed && sim_step(s)) {
        uint64_t now = s->count.commits + (history_any_by_hand(s) ? 0 : s->count.requests);
        if (now != seen)
            since_us = s->now_us;
        seen = now;
        if (s->now_us - since_us > quiet_us)
            break;
        if (s->steps > limit && history_any_by_hand(s))
            break;
        if (s->steps > limit)
            sim_fail(s, "not quiet after %d steps %s", MOST_STEPS, what);
    }
}

/* All brokers run, and what has failed on their disks is as it is. */
static void start_all(struct sim *s)
{
    for (int32_t id = 1; id <= s->profile.nodes; id++) {
        s->machines[id].wanted = true;
        if (s->machines[id].process == NULL)
            machine_start(&s->machines[id], 1000);
    }
    run_until_quiet(s, "with failed disks");
    if (!s->failed)
        degraded_check(s);
}

static void restart_where_needed(struct sim *s)
{
    for (int32_t id = 1; id <= s->profile.nodes; id++) {
        struct machine *n = &s->machines[id];
        struct process *p = n->process;
        bool restart = n->needs_restart;
        for (size_t i = 0; p != NULL && p->broker != NULL && i < n->n_dirs; i++)
            restart = restart || !broker_dir_online(p->broker, (int)i);
        if (p != NULL && restart)
            process_kill(p, 0);
        schedule_repair(n);
        n->wanted = true;
        if (n->process == NULL)
            machine_start(n, 1000);
    }
}

/* Failed single tasks and refused writes are retried when somebody asks for it. */
static void ask_again(struct sim *s)
{
    g_autoptr(GPtrArray) marks = mirror_children(s->tree.mirror, "/admin/delete_topics");
    if (s->refused_writes > 0) {
        schedule_reelect(s);
        schedule_notify(s); /* where nobody could be elected any event will do */
    }
    for (guint i = 0; s->disk_errors > 0 && i < marks->len; i++)
        schedule_retry_deletion(s, marks->pdata[i]);
    run_until_quiet(s, "after asking again");
}

void heal(struct sim *s)
{
    sim_log(s, "---- everything heals ----");
    s->healing = true;
    for (int32_t i = 0; i <= s->profile.nodes; i++)
        for (int32_t j = 0; j <= s->profile.nodes; j++)
            s->links[i][j].cut_until_us = 0;
    for (int32_t id = 1; id <= s->profile.nodes; id++)
        if (s->machines[id].process != NULL)
            candidate_pause(s->machines[id].process, 0);
    for (int32_t id = 1; s->profile.pauses_deletions && id <= s->profile.nodes; id++)
        schedule_pause_deletion(s, id, false);
    tamper_end_squats(s);
    start_all(s);
    restart_where_needed(s);
    run_until_quiet(s, "after healing");
    restart_where_needed(s); /* those that were stopping, or found out late */
    run_until_quiet(s, "after the last start");
    if (!s->failed && (s->disk_errors > 0 || s->refused_writes > 0))
        ask_again(s);
}
