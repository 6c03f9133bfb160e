/* Whether the controller repairs what somebody has edited by hand (controller/kafka/repairs.h). */
#include "controller/core/core.h"

/* A deposed controller finds the states of its successor, which nobody has edited. */
static bool is_deposed(struct controller *c)
{
    struct zstat stat;
    return c->env.get(c->env.ctx, "/controller_epoch", NULL, &stat) != ZOK || stat.czxid != c->epoch_czxid ||
           stat.version != c->epoch_zk_version;
}

bool controller_repairs(struct controller *c, enum repair repair, const char *path)
{
    if (is_deposed(c)) {
        return true; /* Its next write fails, and it then resigns. */
    }
    if (c->env.norepair) {
        return false;
    }
    if ((c->warned_repairs & 1U << repair) == 0) {
        c->warned_repairs |= 1U << repair;
        complain(c, 0, path, "%s", repair_warning(repair));
    }
    return true;
}
