/* What the files of `admin` show. Their rows in namespace/paths.c plan the writes. */
#include "controller/admin/reassign/mover/mover.h"
#include "controller/mount/state/files.h"

void read_throttle(struct state_file *f)
{
    const struct throttle_rate rate = mover_limits(f->state->config.admin->mover).rate;
    g_string_append_printf(f->text, "%s\n", rate.word);
}

void read_max_moves(struct state_file *f)
{
    int32_t limit = mover_limits(f->state->config.admin->mover).max_moves;
    if (limit > 0)
        g_string_append_printf(f->text, "%d\n", limit);
    else
        g_string_append(f->text, "none\n");
}

void read_create_topics(struct state_file *f)
{
    g_string_append(f->text, "{\"version\":1,\"topics\":{}}\n");
}

void read_delete_records(struct state_file *f)
{
    g_string_append(f->text, "# To delete the messages before a position, write: TOPIC PARTITION POSITION\n");
}
