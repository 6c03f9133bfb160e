#include "controller/mount/namespace/broker_actions.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/write.h"

static int32_t broker_of(const char *path)
{
    int32_t id = -1;
    path_number(path_name(path), &id);
    return id;
}

static void start_broker(void *ctx, const char *path, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    const struct brokers_port *brokers = &((struct actions *)ctx)->admin.brokers;
    brokers->start(brokers->ctx, broker_of(path), gen, answer, arg);
}

static void kill_broker(void *ctx, const char *path, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    const struct brokers_port *brokers = &((struct actions *)ctx)->admin.brokers;
    brokers->kill(brokers->ctx, broker_of(path), gen, answer, arg);
}

/* Returns whether the registration is an ephemeral znode, as a broker's is. Any other was written with -o raw. */
static bool has_session(const struct actions *a, const char *path)
{
    struct zstat stat;
    return mirror_get(a->admin.mirror, path, NULL, &stat) == ZOK && stat.ephemeral_owner != 0;
}

bool refuse_registration(const struct request *r, struct plan *ret)
{
    bool creates = r->type == REQ_CREATE || r->type == REQ_MKDIR;
    if (creates)
        plan_refuse(ret, EPERM, "only the broker can write its registration; to start the broker, `touch` this path");
    return creates;
}

bool plan_registration(const struct actions *a, const struct request *r, struct plan *ret)
{
    bool removes = r->type == REQ_UNLINK || r->type == REQ_RMDIR;
    /* Touching an existing registration restarts its broker only if that is dying or has a failed log dir. */
    bool starts = (r->type == REQ_CREATE && r->value->len == 0) || (r->type == REQ_TOUCH && has_session(a, r->path));
    if (r->type == REQ_RENAME)
        plan_refuse(ret, EPERM, "a broker's registration cannot be renamed or replaced");
    else if (starts)
        ret->command = start_broker;
    else if (removes && has_session(a, r->path))
        ret->command = kill_broker;
    else
        return refuse_registration(r, ret);
    if (ret->command)
        ret->type = PLAN_COMMAND;
    if (starts) /* The command answers before a restart has begun. */
        write_await(&a->admin, "/brokers/ids", path_name(r->path));
    return true;
}

bool refuse_controller(const struct request *r, struct plan *ret)
{
    bool removes = r->type == REQ_UNLINK || r->type == REQ_RMDIR;
    if (!removes)
        plan_refuse(ret, EPERM, CONTROLLER_IS_ELECTED);
    return !removes;
}

/* Refuses to create `controller` or to rename a file to it, even with -o raw. A raw mount may still change its data. */
bool plan_controller(const struct actions *a, const struct request *r, struct plan *ret)
{
    bool creates = r->type == REQ_CREATE || r->type == REQ_MKDIR || g_strcmp0(r->new_path, "/controller") == 0;
    return creates && refuse_controller(r, ret);
}
