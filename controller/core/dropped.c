/* Tells waiting writers that the controller will not do what they have asked for. */
#include "controller/core/core.h"

void fail_writers(const struct controller *c, const char *path, const char *topic, int32_t partition, const char *why)
{
    if (!c->env.dropped)
        return;
    g_autofree char *name = partition < 0 ? g_strdup(topic) : g_strdup_printf("%s-%d", topic, partition);
    g_autofree char *text = g_strdup_printf("the change was stored, but the controller has skipped %s: %s", name, why);
    c->env.dropped(path, name, text);
}
