#include "controller/faults/fault_line.h"

#include <fnmatch.h>

static void line_clear(void *item)
{
    FaultLine *line = item;
    g_free(line->text);
    g_free(line->request);
    g_free(line->topic);
    g_free(line->group);
    g_free(line->client);
}

FaultLine *fault_line_ref(FaultLine *line)
{
    return g_atomic_rc_box_acquire(line);
}

void fault_line_unref(FaultLine *line)
{
    g_atomic_rc_box_release_full(line, line_clear);
}

bool fault_pattern_matches(const char *pattern, const char *name)
{
    return !pattern || fnmatch(pattern, name, 0) == 0;
}
