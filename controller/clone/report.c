/* What is not as in the original, in words. */
#include <string.h>
#include "controller/clone/clone_core.h"
#include "controller/config/definition.h"

void clone_leave_out(struct clone *c, const char *what, const char *where)
{
    for (guint i = 0; i < c->left_out->len; i++) {
        struct left_out *l = &g_array_index(c->left_out, struct left_out, i);
        if (strcmp(l->what, what) == 0) {
            l->n++;
            return;
        }
    }
    struct left_out l = {.what = what, .first = g_strdup(where), .n = 1};
    g_array_append_val(c->left_out, l);
}

char *clone_report(const struct clone *c)
{
    g_autoptr(GString) text = g_string_new(NULL);
    if (c->dialect.kraft)
        g_string_append(text, "the original runs KRaft, but the clone's controller follows ZooKeeper-mode rules: a "
                              "deletion waits for dead brokers and for moves\n");
    if (c->dialect.canonical)
        g_string_append_printf(text, "configurations are validated by the definitions of Kafka %s\n",
                config_release(&c->dialect)->name);
    for (guint i = 0; i < c->assumed->len; i++)
        g_string_append_printf(text, "assumed %s\n", (char *)c->assumed->pdata[i]);
    g_string_append(text, "left out: all messages, so that replicas on live brokers are in sync at once\n");
    for (guint i = 0; i < c->left_out->len; i++) {
        const struct left_out *l = &g_array_index(c->left_out, struct left_out, i);
        g_string_append_printf(text, "left out: %s (%s", l->what, l->first);
        if (l->n > 1)
            g_string_append_printf(text, " and %u more", l->n - 1);
        g_string_append(text, ")\n");
    }
    return g_string_free(g_steal_pointer(&text), FALSE);
}
