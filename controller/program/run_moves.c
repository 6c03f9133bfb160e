#include "controller/program/run_moves.h"

#include <inttypes.h>
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/moves/throttle.h"
#include "controller/mount/namespace/policy.h"
#include "controller/program/cluster.h"
#include "controller/program/daemon.h"
#include "controller/program/run_report.h"
#include "controller/program/run_saved.h"
#include "fs/base/text.h"

enum { MAX_NAMED = 20, REMINDER_DAYS = 7 };

static const struct saved_kind saved_plan = {"the plan of the unfinished moves", "plan", ".json"};
static const struct saved_kind saved_report = {"the report", "report", ".txt"};

static void remind_of_saved_plan(const struct app *a)
{
    g_autofree char *path = run_find_saved(a->source.name, &saved_plan, REMINDER_DAYS), *text = NULL;
    if (!path || !g_file_get_contents(path, &text, NULL, NULL))
        return;
    g_autoptr(Bytes) plan = bytes_from_string(text);
    g_autoptr(GArray) entries = reassignment_entries(plan);
    g_autoptr(GHashTable) topics = topic_cache_new();
    guint left = 0;
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        const struct partition_assignment *p =
                e->why ? NULL : topic_cache_partition(topics, a->mirror, e->topic, e->partition, NULL);
        left += p && !partition_has_target(p, e->replicas);
    }
    g_autofree char *word = text_shell_word(path);
    if (left > 0)
        run_say("an earlier mount ended before its plan did, and some of its moves (%u) have not been made. See the "
                "report beside this plan, or remove it: %s",
                left, word);
}

void run_moves_greet(const struct app *a)
{
    g_autoptr(GArray) running = throttle_running_moves(a->mirror, a->source.poller != NULL);
    g_autofree char *moves = reassignment_names(running);
    if (running->len > 0)
        run_say("these moves are running: %s. To follow them: cat .state/tables/moves", moves);
    remind_of_saved_plan(a);
}

void run_moves_name_unused_throttles(const struct app *a)
{
    g_autoptr(GArray) running = throttle_running_moves(a->mirror, a->source.poller != NULL);
    g_autoptr(GPtrArray) unused = throttle_find_unused(a->mirror, running);
    g_autofree char *configs = moves_list(unused);
    if (unused->len > 0)
        run_say("these configs have a throttle that no running move uses: %s", configs);
}

bool run_moves_await(const struct app *a)
{
    struct mover *mover = kafka_policy_admin(cluster_policy(a->cluster))->mover;
    g_autoptr(GArray) moves = signals_sleep(0) ? mover_dependent_moves(mover) : reassignment_list_new();
    if (moves->len == 0)
        return true;
    g_autofree char *names = reassignment_names(moves);
    run_say("waiting until these throttled or waiting moves have ended: %s. Ctrl-C leaves them unfinished", names);
    g_autofree char *why = mover_await_moves(mover, signals_sleep);
    run_say("%s", why ? why : "the moves have ended");
    return !why;
}

G_GNUC_PRINTF(2, 3) static void say_and_record(GString *report, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *line = g_strdup_vprintf(fmt, args);
    va_end(args);
    run_say("%s", line);
    g_string_append_printf(report, "%s\n", line);
}

static void report_running(GString *report, const GArray *moves, const char *why_unsure)
{
    g_autoptr(GString) names = g_string_new(NULL);
    for (guint i = 0; i < MIN(moves->len, MAX_NAMED); i++) {
        const struct reassignment_entry *e = &g_array_index(moves, struct reassignment_entry, i);
        g_string_append_printf(names, " %s-%d", e->topic, e->partition);
    }
    if (moves->len > MAX_NAMED)
        g_string_append_printf(names, " and %u more", moves->len - MAX_NAMED);
    if (moves->len > 0 && why_unsure)
        say_and_record(report, "these moves may still be running:%s (%s)", names->str, why_unsure);
    else if (moves->len > 0)
        say_and_record(report, "these moves are still running:%s", names->str);
}

/* Saves the moves as a plan, says how to continue them, and returns the plan's path or NULL. The plan has the running
 * moves too, so that the next mount takes over their throttle. */
static char *save_plan(const struct app *a, const GArray *moves, const char *command, GString *report)
{
    g_autoptr(Bytes) plan = reassignment_encode(moves, NULL);
    g_autofree char *text = g_strconcat(plan->data, "\n", NULL), *path = run_save(a->source.name, &saved_plan, text);
    if (!path)
        return NULL;
    const struct move_limits limits = mover_limits(kafka_policy_admin(cluster_policy(a->cluster))->mover);
    g_autoptr(GString) script = g_string_new(NULL);
    if (limits.rate.bytes > 0)
        g_string_append_printf(script, "echo %s > .state/admin/throttle && ", limits.rate.word);
    if (limits.max_moves > 0)
        g_string_append_printf(script, "echo %d > .state/admin/max_moves && ", limits.max_moves);
    g_string_append(script, "cat \"$0\" > admin/reassign_partitions && cat .state/settled > /dev/null");
    g_autofree char *script_word = text_shell_word(script->str), *path_word = text_shell_word(path);
    say_and_record(report, "to continue the moves: %s -- sh -c %s %s", command, script_word, path_word);
    return g_steal_pointer(&path);
}

bool run_moves_report(const struct app *a, const char *command, char **ret_plan)
{
    struct mover *mover = kafka_policy_admin(cluster_policy(a->cluster))->mover;
    g_autoptr(GString) report = g_string_new(NULL);
    g_autofree char *why = NULL;
    g_autoptr(GArray) moves = mover_still_running(mover, &why), dropped = mover_queued_moves(mover);
    const struct reconciler *state = mover_state(mover);
    g_autoptr(GPtrArray) removals = throttle_ledger_leftovers(state->ledger);
    g_autofree char *list = reassignment_names(dropped);
    report_running(report, moves, why);
    if (removals->len > 0)
        say_and_record(report,
                "the throttle stays in the cluster. A later mount removes it if the same plan is written again");
    for (guint i = 0; i < removals->len; i++)
        say_and_record(report, "to remove the throttle: %s", (char *)removals->pdata[i]);
    if (dropped->len > 0)
        say_and_record(report,
                "these moves were still waiting, and were dropped: %s. To continue, write the same plan again", list);
    if (state->skipped > 0)
        say_and_record(report, "waiting moves that were skipped, for the reasons above: %" PRIu64, state->skipped);
    if (dropped->len == 0 && removals->len == 0)
        return state->skipped > 0;
    move_queue_list(&state->queue, /* waiting= */ true, moves);
    reassignment_keep_last(moves);
    if (moves->len > 0)
        *ret_plan = save_plan(a, moves, command, report);
    g_autofree char *path = run_save(a->source.name, &saved_report, report->str);
    if (path)
        run_say("this report is saved in %s", path);
    return true;
}
