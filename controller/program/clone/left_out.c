#include "controller/program/clone/left_out.h"

#include <string.h>

struct left_out {
    const char *what;
    char *first; /* where */
    unsigned n;
};

static void clear_left_out(void *p)
{
    g_free(((struct left_out *)p)->first);
}

GArray *left_out_new(void)
{
    GArray *list = g_array_new(FALSE, TRUE, sizeof(struct left_out));
    g_array_set_clear_func(list, clear_left_out);
    return list;
}

void left_out_add(GArray *list, const char *what, const char *where)
{
    for (guint i = 0; i < list->len; i++) {
        struct left_out *l = &g_array_index(list, struct left_out, i);
        if (strcmp(l->what, what) == 0) {
            l->n++;
            return;
        }
    }
    struct left_out l = {.what = what, .first = g_strdup(where), .n = 1};
    g_array_append_val(list, l);
}

void left_out_append(const GArray *list, GString *text)
{
    for (guint i = 0; i < list->len; i++) {
        const struct left_out *l = &g_array_index(list, struct left_out, i);
        g_string_append_printf(text, "left out: %s (%s", l->what, l->first);
        if (l->n > 1)
            g_string_append_printf(text, " and %u more", l->n - 1);
        g_string_append(text, ")\n");
    }
}
