/* sim [--seeds N] [--first SEED] [--all] [--twice] | sim --seed SEED [-v]
 *
 * Runs seeds and reports the first that fails (--all: every one), or shows one (-v: all that happens). --twice: each is
 * run again, and has to do the same, commit for commit. */
#include "tests/simulation/sim.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static void begin(struct sim *s, uint64_t seed, bool verbose)
{
    s->seed = seed;
    s->verbose = verbose;
    s->random[0] = seed * 0x9E3779B97F4A7C15u + 1;
    s->random[1] = (seed ^ 0xD1B54A32D192ED03u) * 0xBF58476D1CE4E5B9u;
    for (int i = 0; i < 8; i++)
        sim_random(s);
    s->digest = 0xCBF29CE484222325u;
    s->heap = g_ptr_array_new();
    s->processes = g_ptr_array_new();
    s->askers = g_hash_table_new(NULL, NULL);
    s->history = history_new();
    schedule_draw_profile(s);
    sim_log(s, "seed %" PRIu64 ": %d brokers, %zu log dirs, version %s, chaos %d, %d actions", seed, s->profile.nodes,
            s->profile.dirs, s->profile.ibp, s->profile.chaos, s->profile.actions);
    sim_open_tree(s);
    for (int32_t id = 1; id <= s->profile.nodes; id++)
        machine_init(s, id);
}

static void end(struct sim *s)
{
    s->failed = true; /* nothing that happens from here on counts */
    for (int32_t id = 1; id <= s->profile.nodes; id++)
        if (s->machines[id].process != NULL)
            process_kill(s->machines[id].process, 0);
    sim_clear_events(s);
    for (int32_t id = 1; id <= s->profile.nodes; id++)
        machine_clear(&s->machines[id]);
    tree_close(&s->tree);
    for (guint i = 0; i < s->processes->len; i++) {
        struct process *p = s->processes->pdata[i];
        g_array_unref(p->in_work);
        g_hash_table_unref(p->told_to_delete);
        g_hash_table_unref(p->epochs);
        g_free(p);
    }
    history_free(s->history);
    g_ptr_array_unref(s->processes);
    g_ptr_array_unref(s->heap);
    g_hash_table_unref(s->askers);
}

bool sim_run(uint64_t seed, bool verbose, struct sim_result *ret)
{
    struct sim *s = g_new0(struct sim, 1);
    begin(s, seed, verbose);
    s->starting = true;
    machines_mount(s);
    s->starting = false;
    schedule_begin(s);
    while (!s->failed && s->actions_left > 0 && sim_step(s))
        ;
    for (int i = 0; i < 200 && !s->failed && sim_step(s); i++)
        ;
    if (!s->failed)
        heal(s);
    if (!s->failed && !way_out_is_needed(s)) /* Its election and restarts would hide a fault. */
        settled_check(s);
    bool is_out = way_out(s);
    if (!s->failed && is_out)
        settled_check(s);
    if (!s->failed && is_out && seed % 4 == 0)
        leftovers_run(s);
    bool good = !s->failed;
    *ret = (struct sim_result){.why = g_strdup(s->why), .digest = s->digest, .steps = s->steps, .count = s->count};
    end(s);
    g_free(s->why);
    g_free(s);
    return good;
}

/* ---- from the command line ---- */

static void add(struct sim_count *sum, const struct sim_count *c)
{
    sum->elections += c->elections;
    sum->commits += c->commits;
    sum->requests += c->requests;
    sum->kills += c->kills;
    sum->pauses += c->pauses;
    sum->deletions += c->deletions;
    sum->unclean += c->unclean;
    sum->reassignments += c->reassignments;
    sum->moved_logs += c->moved_logs;
    sum->stuck += c->stuck;
}

static double seconds_since(const struct timespec *start)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)(now.tv_sec - start->tv_sec) + (double)(now.tv_nsec - start->tv_nsec) / 1e9;
}

static void print_sum(uint64_t seeds, uint64_t steps, const struct sim_count *c, double seconds)
{
    printf("%" PRIu64 " seeds in %.1f s: %" PRIu64 " steps, %" PRIu64 " commits, %" PRIu64 " control requests, %" PRIu64
           " elections, %" PRIu64 " deaths, %" PRIu64 " pauses in the middle of a call, %" PRIu64
           " topics removed, %" PRIu64 " reassignments, %" PRIu64 " unclean elections, %" PRIu64
           " directories removed, %" PRIu64 " ways out\n",
            seeds, seconds, steps, c->commits, c->requests, c->elections, c->kills, c->pauses, c->deletions,
            c->reassignments, c->unclean, c->moved_logs, c->stuck);
}

/* Does the seed do the same again? */
static bool replays(uint64_t seed, const struct sim_result *first)
{
    struct sim_result again;
    sim_run(seed, false, &again);
    bool same = first->digest == again.digest && first->steps == again.steps;
    if (!same)
        printf("seed %" PRIu64 " does not replay: %" PRIu64 " steps, then %" PRIu64 "\n", seed, first->steps,
                again.steps);
    g_free(again.why);
    return same;
}

static int run_seeds(uint64_t first, uint64_t n, bool all, bool twice)
{
    struct sim_count sum = {0};
    uint64_t steps = 0, failed = 0;
    struct timespec start;
    clock_gettime(CLOCK_MONOTONIC, &start);
    for (uint64_t seed = first; seed < first + n && (all || failed == 0); seed++) {
        struct sim_result r;
        bool good = sim_run(seed, false, &r);
        if (!good)
            printf("seed %" PRIu64 ": %s\n", seed, r.why);
        if (twice)
            good = replays(seed, &r) && good;
        failed += !good;
        fflush(stdout);
        steps += r.steps;
        add(&sum, &r.count);
        g_free(r.why);
    }
    if (failed > 0) {
        printf("%" PRIu64 " failed; show one with: sim --seed SEED -v\n", failed);
        return 1;
    }
    print_sum(n, steps, &sum, seconds_since(&start));
    return 0;
}

static int run_one(uint64_t seed, bool verbose)
{
    struct sim_result first;
    bool good = sim_run(seed, verbose, &first);
    good = replays(seed, &first) && good;
    printf("seed %" PRIu64 ": %s\n", seed, first.why != NULL ? first.why : "good");
    g_free(first.why);
    return good ? 0 : 1;
}

int main(int argc, char **argv)
{
    static const struct option options[] = {
            {"seeds", required_argument, NULL, 'n'},
            {"first", required_argument, NULL, 'f'},
            {"seed", required_argument, NULL, 's'},
            {"all", no_argument, NULL, 'a'},
            {"twice", no_argument, NULL, 't'},
            {0},
    };
    uint64_t seeds = 20000, first = 1, one = 0;
    bool verbose = false, all = false, twice = false;
    for (int c; (c = getopt_long(argc, argv, "v", options, NULL)) != -1;) {
        if (c == 'n')
            seeds = strtoull(optarg, NULL, 10);
        else if (c == 'f')
            first = strtoull(optarg, NULL, 10);
        else if (c == 's')
            one = strtoull(optarg, NULL, 10);
        else if (c == 'a')
            all = true;
        else if (c == 't')
            twice = true;
        else if (c == 'v')
            verbose = true;
        else
            return 2;
    }
    return one != 0 ? run_one(one, verbose) : run_seeds(first, seeds, all, twice);
}
