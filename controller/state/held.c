/* `held` and `confirm`, for reading. admin/confirm/confirm.c plans what is done to them. */
#include "controller/admin/confirm/held_writes.h"
#include "controller/state/files.h"

void read_held(struct query *q)
{
    struct held_writes *held = q->state->config.admin->held;
    g_autoptr(GPtrArray) all = q->n == 0 ? held_writes_list(held) : NULL;
    g_autoptr(HeldWrite) w = q->n == 1 ? held_writes_find(held, q->names[0]) : NULL;
    g_autofree char *line = w ? held_write_line(w) : NULL;
    if (all)
        state_directory(&q->content, NULL, STATE_FILE);
    for (guint k = 0; all && k < all->len; k++)
        g_ptr_array_add(q->content.names, g_strdup(((const struct held_write *)all->pdata[k])->id));
    if (line)
        state_file(&q->content, g_strconcat(line, "\n", NULL));
}

void read_confirm(struct query *q)
{
    g_string_append(q->text, "To apply held writes, write their ids to this file. To see them: cat .state/held/*\n");
}
