#include "controller/program/run_report.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "controller/admin/admin.h"
#include "controller/admin/confirm/held_writes.h"
#include "controller/admin/undo_script.h"
#include "controller/kafka/lookup.h"
#include "controller/moves/pacer.h"
#include "controller/namespace/policy.h"
#include "controller/program/cluster.h"
#include "controller/program/daemon.h"
#include "controller/program/run_place.h"
#include "fs/base/account.h"
#include "fs/base/text.h"

/* Of each kind of leftover. */
enum { MAX_LINES = 20 };

G_GNUC_PRINTF(1, 2) static void say(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    va_end(args);
    g_autoptr(GString) line = g_string_new(NULL);
    text_append_printable(line, text, strlen(text));
    daemon_fail(line->str);
}

static const char *describe_access(const struct app *a)
{
    if (!a->source.can.writable)
        return "read-only";
    if (a->options->confirm == CONFIRM_ALL)
        return "writable, and each change is held";
    return a->options->confirm == CONFIRM_NONE ? "writable" : "writable, and what cannot be taken back is held";
}

void run_greet(const struct app *a)
{
    g_autoptr(Bytes) data = lookup_data(a->mirror, "/cluster/id");
    g_autofree char *id = NULL;
    g_autofree char *cluster = cluster_id_decode(data, &id, NULL) ? g_strdup_printf(" (cluster %s)", id) : g_strdup("");
    say("%s%s is %s. Start with `cat .state/README`; `exit` unmounts", a->source.name, cluster, describe_access(a));
}

/* ---- what is left ---- */

static void report_held_writes(struct held_writes *held)
{
    g_autoptr(GPtrArray) writes = held_writes_list(held);
    for (guint i = 0; i < MIN(writes->len, MAX_LINES); i++) {
        g_autofree char *line = held_write_line(writes->pdata[i]);
        say("held and not applied: %s", line);
    }
    if (writes->len > MAX_LINES)
        say("%u more writes were held and not applied", writes->len - MAX_LINES);
}

static void report_waiting_moves(struct pacer *pacer)
{
    g_autoptr(GArray) dropped = pacer_unbegun(pacer);
    g_autofree char *list = reassignment_names(dropped);
    if (dropped->len > 0)
        say("these moves were still waiting, and were dropped: %s. To continue, write the same plan again", list);
    if (pacer_skipped(pacer) > 0)
        say("waiting moves that were skipped, for the reasons above: %" G_GUINT64_FORMAT, pacer_skipped(pacer));
}

static void report_moves(struct throttle *throttle)
{
    g_autofree char *why = NULL;
    g_autoptr(GPtrArray) moves = throttle_running_moves(throttle, &why);
    g_autoptr(GPtrArray) removals = throttle_leftovers(throttle);
    g_autoptr(GString) names = g_string_new(NULL);
    for (guint i = 0; i < MIN(moves->len, MAX_LINES); i++)
        g_string_append_printf(names, " %s", (char *)moves->pdata[i]);
    if (moves->len > MAX_LINES)
        g_string_append_printf(names, " and %u more", moves->len - MAX_LINES);
    if (moves->len > 0 && why)
        say("these moves may still be running:%s (%s)", names->str, why);
    else if (moves->len > 0)
        say("these moves are still running:%s", names->str);
    if (removals->len > 0)
        say("the throttle stays in the cluster. A later mount removes it if the same plan is written again");
    for (guint i = 0; i < removals->len; i++)
        say("to remove the throttle: %s", (char *)removals->pdata[i]);
}

/* ---- the undo script ---- */

/* NULL: the user has no home. */
static char *state_directory_of_user(void)
{
    const char *state = getenv("XDG_STATE_HOME");
    if (state && g_path_is_absolute(state))
        return g_build_filename(state, "kafkafs", NULL);
    g_autofree char *home = account_home();
    return home ? g_build_filename(home, ".local", "state", "kafkafs", NULL) : NULL;
}

static bool write_all(int fd, const char *text)
{
    for (size_t left = strlen(text); left > 0;) {
        ssize_t n = write(fd, text, left);
        if (n < 0)
            return false;
        text += n;
        left -= (size_t)n;
    }
    return fsync(fd) == 0 || errno == EINVAL;
}

/* Returns the path of a new file that only the user can read, or NULL after saying why. */
static char *save_in(const char *directory, const char *source, const char *text)
{
    g_autoptr(GDateTime) now = g_date_time_new_now_utc();
    g_autofree char *time = g_date_time_format(now, "%Y%m%dT%H%M%SZ"), *name = run_place_name(source);
    g_autofree char *path = g_strdup_printf("%s/undo-%s-%s-XXXXXX.sh", directory, time, name);
    int fd = g_mkdir_with_parents(directory, 0700) == 0 ? mkostemps(path, (int)strlen(".sh"), O_CLOEXEC) : -1;
    int err = fd >= 0 && write_all(fd, text) ? 0 : errno;
    if (fd >= 0)
        close(fd);
    if (err == 0)
        return g_steal_pointer(&path);
    if (fd >= 0) /* Half a script would undo half of the changes. */
        unlink(path);
    say("cannot save the undo script in %s: %s", directory, strerror(err));
    return NULL;
}

static void save_undo(const struct app *a, struct undo_script *undo)
{
    g_autofree char *text = undo_script_text(undo, a->mirror), *directory = state_directory_of_user();
    g_autofree char *path = directory ? save_in(directory, a->source.name, text) : NULL;
    if (!path) /* A container often has no writable home. */
        path = save_in(g_get_tmp_dir(), a->source.name, text);
    if (!path)
        return;
    g_autofree char *word = text_shell_word(path);
    say("the cluster was changed. To undo that, run this in a writable mount: sh %s", word);
}

void run_report_end(const struct app *a)
{
    const struct admin *admin = kafka_policy_admin(cluster_policy(a->cluster));
    if (admin->held)
        report_held_writes(admin->held);
    report_moves(admin->throttle);
    report_waiting_moves(admin->pacer);
    if (admin->undo && !undo_script_is_empty(admin->undo))
        save_undo(a, admin->undo);
}

bool run_has_lost_moves(const struct app *a)
{
    struct pacer *pacer = kafka_policy_admin(cluster_policy(a->cluster))->pacer;
    g_autoptr(GArray) dropped = pacer_unbegun(pacer);
    return dropped->len > 0 || pacer_skipped(pacer) > 0;
}
