/* The files about the mount as a whole. None of them sends a request, so `ls -l .state` waits for no broker. */
#include <string.h>
#include "controller/admin/undo_script.h"
#include "controller/check/report.h"
#include "controller/state/files.h"

void read_source(struct query *q)
{
    const struct source_port *source = &q->state->config.source;
    g_autofree char *line = source->status ? source->status(source->ctx) : g_strdup("directory");
    g_string_append_printf(q->text, "%s\n", line);
}

void read_undo(struct query *q)
{
    g_autofree char *text = undo_script_text(q->state->config.admin->undo, q->tree);
    g_string_append(q->text, text);
}

/* A topic that is made or deleted meanwhile can look wrong for a moment, so a tree that changes is looked at again. */
static struct check_report *run_check(const struct query *q)
{
    enum { TRIES = 3 };
    const struct state_config *config = &q->state->config;
    g_autoptr(GPtrArray) unread = g_ptr_array_new();
    if (!mirror_exists(q->tree, "/brokers"))
        g_ptr_array_add(unread, (char *)"any Kafka cluster (there is no /brokers)");
    if (!query_health(q).up)
        g_ptr_array_add(unread, (char *)"the present state of the cluster (see .state/source)");
    for (int i = 1;; i++) {
        int64_t zxid = mirror_zxid(q->tree);
        struct check_report *report = check_run(&(struct check_source){.at_start = config->admin->dialect,
                .tree = q->tree,
                .incomplete = config->source.incomplete,
                .unread = unread});
        if (i == TRIES || mirror_zxid(q->tree) == zxid || report_count(report, ~(1U << CHECK_NOTE)) == 0)
            return report;
        check_report_free(report);
    }
}

/* Readers that come during one check share the next. */
void read_check(struct query *q)
{
    struct state *s = q->state;
    int64_t asked_us = g_get_monotonic_time();
    pthread_mutex_lock(&s->checking);
    if (!s->report || s->report_began_us <= asked_us) {
        s->report_began_us = g_get_monotonic_time();
        struct check_report *report = run_check(q);
        g_free(s->report);
        s->report = report_text(report, /* colour= */ false);
        check_report_free(report);
    }
    g_string_append(q->text, s->report);
    pthread_mutex_unlock(&s->checking);
}

void read_metrics(struct query *q)
{
    struct source_health health = query_health(q);
    show_view(q, (struct view_request){.view = VIEW_METRICS, .partial = !health.up || health.hides_topics}, q->text);
    g_string_append_printf(q->text,
            "# HELP kafkafs_up 1 while the mount follows the cluster; at 0 the other values are out of date.\n"
            "# TYPE kafkafs_up gauge\n"
            "kafkafs_up %d\n"
            "# HELP kafkafs_data_age_seconds Time since the other values were known to be current.\n"
            "# TYPE kafkafs_data_age_seconds gauge\n"
            "kafkafs_data_age_seconds %s\n",
            health.up, health.age_ms < 0 ? "NaN" : query_format(q, "%" G_GINT64_FORMAT, health.age_ms / 1000));
}
