/* The files about the mount as a whole. None of them sends a request, so `ls -l .state` waits for no broker. */
#include <string.h>
#include "controller/admin/undo_script.h"
#include "controller/brokers/faults/faults.h"
#include "controller/mount/state/files.h"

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

void read_fault_lines(struct state_file *f)
{
    faults_print(f->state->config.admin->faults, f->text);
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
