/* `.state/check`, and `.state/repair`, which is its sequence of steps as a shell script. */
#include <errno.h>
#include <inttypes.h>
#include "controller/diagnosis/check/report.h"
#include "controller/mount/state/files.h"
#include "controller/mount/state/hosted_survey.h"
#include "fs/base/text.h"

enum { SETTLE_SECONDS = 3 };

struct survey *survey_hosted_brokers(const struct state_file *f)
{
    struct state *s = f->state;
    return hosted_survey(f->query->tree, f->query->readers->config.brokers, &s->config.controller, &s->stuck_scan);
}

struct check_report *check_with_survey(const struct state_file *f, const struct survey *survey, GHashTable *suspects)
{
    g_autoptr(GPtrArray) unread = g_ptr_array_new();
    if (!mirror_exists(f->query->tree, "/brokers"))
        g_ptr_array_add(unread, (char *)"any Kafka cluster (there is no /brokers)");
    if (!query_health(f->query).up)
        g_ptr_array_add(unread, (char *)"the present state of the cluster (see .state/source)");
    return check_run(&(struct check_source){.at_start = f->state->config.admin->dialect,
            .tree = f->query->tree,
            .incomplete = f->query->readers->config.source.incomplete,
            .unread = unread,
            .survey = survey,
            .suspects = suspects});
}

static bool is_clean(const struct check_report *report)
{
    return report->findings->len == 0 && report->sequence->len == 0;
}

/* Work in progress can look like a fault. So a report counts if the tree has not changed since the hosted brokers
 * finished their work. In a busy cluster, only the findings that outlast that work several times count. */
struct check_report *check_settled(struct state_file *f, char **ret_failure)
{
    enum { ROUNDS = 5 };
    bool is_hosted = f->query->kind.hosted_brokers;
    struct check_report *report = NULL;
    for (int round = 1;; round++) {
        int64_t zxid = mirror_zxid(f->query->tree);
        int seconds = report ? SETTLE_SECONDS : 0; /* A busy cluster without findings need not wait. */
        bool is_settled = !is_hosted || settle_await_foreground(f->query->readers->config.settle, seconds);
        g_autoptr(Survey) survey = is_hosted ? survey_hosted_brokers(f) : NULL;
        struct check_report *earlier = report;
        report = check_with_survey(f, survey, NULL);
        bool is_exact = is_settled && mirror_zxid(f->query->tree) == zxid;
        /* This comes before the filter, which also drops a lasting finding whose znode has just changed. */
        bool is_last = is_exact || is_clean(report) || round == ROUNDS;
        if (earlier && !is_exact) {
            check_report_free(report);
            report = check_with_survey(f, survey, earlier->keys);
        }
        check_report_free(earlier);
        if (!is_last)
            continue;
        if (!is_clean(report) && !is_settled)
            query_fail(f->query, EBUSY, "the brokers are still busy; read .state/settled, and try again");
        if (ret_failure && survey)
            *ret_failure = g_strdup(survey->failure);
        return report;
    }
}

/* Readers that come during one check share the next. */
void read_check(struct state_file *f)
{
    struct state *s = f->state;
    int64_t asked_us = g_get_monotonic_time();
    pthread_mutex_lock(&s->checking);
    if (!s->report || s->report_began_us <= asked_us) {
        s->report_began_us = g_get_monotonic_time();
        struct check_report *report = check_settled(f, NULL);
        g_free(s->report);
        s->report = f->query->failure.err == 0 ? report_text(report, /* colour= */ false) : NULL;
        check_report_free(report);
    }
    g_string_append(f->text, s->report ? s->report : "");
    pthread_mutex_unlock(&s->checking);
}

/* Returns a digest of the steps or what is left, the znodes that they are for, the brokers and the controller. */
static char *fingerprint(struct mirror *tree, const struct check_report *report, const char *unrepaired)
{
    static const char *const paths[] = {"/brokers/ids", "/controller_epoch"};
    g_autoptr(GString) all = g_string_new(unrepaired);
    for (guint i = 0; i < report->sequence->len; i++)
        g_string_append_printf(all, "%s\n", (char *)report->sequence->pdata[i]);
    for (guint i = 0; i < report->findings->len; i++) {
        const struct finding *finding = report->findings->pdata[i];
        if (finding->has_steps)
            g_string_append(all, finding->key);
    }
    for (size_t i = 0; report->sequence->len > 0 && i < G_N_ELEMENTS(paths); i++) {
        struct zstat stat = {0};
        mirror_get(tree, paths[i], NULL, &stat);
        g_string_append_printf(all, " %" PRId64 " %" PRId64 " %" PRId64, stat.ctime, stat.mzxid, stat.pzxid);
    }
    return g_compute_checksum_for_string(G_CHECKSUM_SHA256, all->str, (gssize)all->len);
}

static void append_steps(GString *out, const struct check_report *report)
{
    g_string_append(out,
            "[ \"${KAFKAFS_ROUND-}\" != ... ] ||\n"
            "    { grep -v '^ ' .state/check >&2; fail 'this needs a person: the cluster is still stuck'; }\n");
    if (report->rescues)
        g_string_append(out, "echo \"" OFFSETS_ARE_GONE "\" >&2\n");
    for (guint i = 0; i < report->sequence->len; i++) {
        const char *line = report->sequence->pdata[i];
        g_autofree char *word = text_shell_word(line);
        g_string_append_printf(out, "%s ||\n    failed %s\n", line, word);
    }
    g_string_append(out,
            "# A step can uncover more work: a move that ends now leaves its replica on a stopped broker.\n"
            "cat .state/settled > /dev/null || fail 'stopped at: cat .state/settled'\n"
            "KAFKAFS_ROUND=${KAFKAFS_ROUND-}. sh .state/repair\n");
}

void read_repair(struct state_file *f)
{
    g_autofree char *failure = NULL;
    g_string_append(f->text, "#!/bin/sh\n"
                             "# Ends the stuck states that .state/check reports. Run it in the mount's root.\n"
                             "fail() { printf '%s\\n' \"$1\" >&2; exit 1; }\n"
                             "failed() { fail \"stopped at: $1\"; }\n");
    pthread_mutex_lock(&f->state->checking);
    struct check_report *report = check_settled(f, &failure);
    pthread_mutex_unlock(&f->state->checking);
    g_autofree char *unrepaired = report->sequence->len == 0 ? report_unrepaired(report) : NULL;
    g_autofree char *left = unrepaired ? text_shell_word(unrepaired) : NULL;
    g_autofree char *digest = fingerprint(f->query->tree, report, unrepaired);
    g_autofree char *why = failure ? g_strconcat("this needs a person: cannot read the ", failure, NULL) : NULL;
    g_autofree char *word = why ? text_shell_word(why) : NULL;
    if (report->is_adopted) {
        g_string_append(f->text, "fail 'with -o adopt, the log dirs hold real messages, so nothing was changed; read "
                                 ".state/check'\n");
    } else if (word) {
        g_string_append_printf(f->text, "fail %s\n", word);
    } else {
        g_string_append_printf(f->text,
                "states=%s\n"
                "[ -e .state/repair ] || fail \"run this in the mount's root\"\n"
                "grep -qx \"states=$states\" .state/repair ||\n"
                "    fail 'the cluster has changed since this script was read, so nothing was done; read it again'\n",
                digest);
        if (report->sequence->len > 0)
            append_steps(f->text, report);
        else if (left)
            g_string_append_printf(f->text, "fail 'this needs a person: '%s\n", left);
        else
            g_string_append(f->text, "# Nothing is stuck.\n");
    }
    check_report_free(report);
}
