/* What is not as in the original, in words. */
#include "controller/program/clone/clone_core.h"
#include "controller/config/definition.h"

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
    if (c->contents)
        contents_report(c->contents, text);
    else
        g_string_append(text, "left out: all messages, so that replicas on live brokers are in sync at once\n");
    left_out_append(c->left_out, text);
    return g_string_free(g_steal_pointer(&text), FALSE);
}
