/* `admin/throttle` */
#include "controller/admin/throttle.h"
#include "controller/state/files.h"

void read_throttle(struct query *q)
{
    const struct throttle_rate rate = throttle_get(q->state->config.admin->throttle);
    g_string_append_printf(q->text, "%s\n", rate.word);
}

void write_throttle(const struct state_write *w, struct plan *ret)
{
    admin_set_throttle(w->admin, w->text, ret);
}
