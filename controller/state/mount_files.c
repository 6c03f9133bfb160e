/* The files about the mount as a whole. None of them sends a request, so `ls -l .state` waits for no broker. */
#include <string.h>
#include "controller/admin/undo_script.h"
#include "controller/check/report.h"
#include "controller/state/files.h"
#include "controller/state/hosted_survey.h"

void read_source(struct state_file *f)
{
    const struct source_port *source = &f->query->readers->config.source;
    g_autofree char *line = source->status ? source->status(source->ctx) : g_strdup("directory");
    g_string_append_printf(f->text, "%s\n", line);
}

void read_undo(struct state_file *f)
{
    f->shared_text = undo_script_text(f->state->config.admin->undo, f->query->tree, NULL);
}

/* A topic that is made or deleted meanwhile can look wrong for a moment, so a tree that changes is looked at again. */
struct check_report *check_with_survey(const struct state_file *f, const struct survey *survey)
{
    enum { TRIES = 3 };
    const struct state_config *config = &f->state->config;
    g_autoptr(GPtrArray) unread = g_ptr_array_new();
    if (!mirror_exists(f->query->tree, "/brokers"))
        g_ptr_array_add(unread, (char *)"any Kafka cluster (there is no /brokers)");
    if (!query_health(f->query).up)
        g_ptr_array_add(unread, (char *)"the present state of the cluster (see .state/source)");
    for (int i = 1;; i++) {
        int64_t zxid = mirror_zxid(f->query->tree);
        struct check_report *report = check_run(&(struct check_source){.at_start = config->admin->dialect,
                .tree = f->query->tree,
                .incomplete = f->query->readers->config.source.incomplete,
                .unread = unread,
                .survey = survey});
        if (i == TRIES || mirror_zxid(f->query->tree) == zxid || report_count(report, ~(1U << CHECK_NOTE)) == 0)
            return report;
        check_report_free(report);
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
        g_autoptr(Survey) survey = NULL;
        if (f->query->kind.hosted_brokers)
            survey = hosted_survey(f->query->tree, f->query->readers->config.brokers, &f->state->stuck_scan);
        struct check_report *report = check_with_survey(f, survey);
        g_free(s->report);
        s->report = report_text(report, /* colour= */ false);
        check_report_free(report);
    }
    g_string_append(f->text, s->report);
    pthread_mutex_unlock(&s->checking);
}

void read_metrics(struct state_file *f)
{
    struct source_health health = query_health(f->query);
    show_view(f, (struct view_request){.view = VIEW_METRICS, .partial = !health.up || health.hides_topics}, f->text);
    g_string_append_printf(f->text,
            "# HELP kafkafs_up 1 while the mount follows the cluster; at 0 the other values are out of date.\n"
            "# TYPE kafkafs_up gauge\n"
            "kafkafs_up %d\n"
            "# HELP kafkafs_data_age_seconds Time since the other values were known to be current.\n"
            "# TYPE kafkafs_data_age_seconds gauge\n"
            "kafkafs_data_age_seconds %s\n",
            health.up, health.age_ms < 0 ? "NaN" : query_format(f->query, "%" G_GINT64_FORMAT, health.age_ms / 1000));
}
