/* Each broker's config manager. It reads the tree, and gets no notifications. */
#include "tests/simulation/sim.h"

static int env_get(void *ctx, const char *path, struct bytes **ret_data, struct zstat *ret_stat)
{
    const struct process *p = ctx;
    return mirror_get(p->sim->tree.mirror, path, ret_data, ret_stat);
}

static GPtrArray *env_children(void *ctx, const char *path)
{
    const struct process *p = ctx;
    return mirror_children(p->sim->tree.mirror, path);
}

static int64_t env_now_ms(void *ctx)
{
    const struct process *p = ctx;
    return sim_wall_ms(p->sim);
}

static void env_broker_changed(void *ctx)
{
}

struct config_manager *configs_start(struct process *p)
{
    const struct config_manager_env env = {
            .ctx = p,
            .get = env_get,
            .children = env_children,
            .now_ms = env_now_ms,
            .event = p->broker_env.event,
            .error = p->broker_env.error,
            .broker_changed = env_broker_changed,
    };
    struct config_manager *m = config_manager_new(p->machine->config, /* change_expiry_ms= */ 0, &env);
    config_manager_startup(m);
    return m;
}
