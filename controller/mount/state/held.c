/* `held` and `confirm`, for reading. admin/confirm/confirm.c plans what is done to them. */
#include "controller/admin/confirm/held_writes.h"
#include "controller/mount/state/files.h"

void read_held(struct state_file *f)
{
    struct held_writes *held = f->state->config.admin->held;
    g_autoptr(GPtrArray) all = f->n == 0 ? held_writes_list(held) : NULL;
    g_autoptr(HeldWrite) w = f->n == 1 ? held_writes_find(held, f->names[0]) : NULL;
    g_autofree char *line = w ? held_write_line(held, w) : NULL;
    if (all)
        state_directory(&f->content, NULL, STATE_FILE);
    for (guint k = 0; all && k < all->len; k++)
        g_ptr_array_add(f->content.names, g_strdup(((const struct held_write *)all->pdata[k])->id));
    if (line)
        state_file(&f->content, g_strconcat(line, "\n", NULL));
}

void read_confirm(struct state_file *f)
{
    g_string_append(f->text, "To apply held writes, write their ids to this file. To see them: cat .state/held/*\n");
}
