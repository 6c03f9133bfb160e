#include "controller/mount/namespace/state_actions.h"

#include <errno.h>
#include "controller/admin/write.h"
#include "controller/brokers/faults/faults.h"

void plan_new_group(const struct actions *a, const struct request *r, struct plan *ret)
{
    admin_create_group(&a->admin, path_name(r->path), ret);
}

bool plan_group_removal(const struct actions *a, const struct request *r, struct plan *ret)
{
    admin_delete_group(&a->admin, path_name(r->path), ret);
    return true;
}

void plan_group_offsets(const struct admin *a, const char *text, struct plan *ret)
{
    g_autofree char *group = path_component(a->write->request->path, 2);
    admin_set_offsets(a, group, text, ret);
}

void plan_staged_members(const struct admin *a, const char *text, struct plan *ret)
{
    g_autofree char *group = path_component(a->write->request->path, 2);
    admin_stage_members(a, group, text, ret);
}

void plan_staged_offsets(const struct admin *a, const char *text, struct plan *ret)
{
    g_autofree char *topic = path_component(a->write->request->path, 2);
    admin_stage_offsets(a, topic, text, ret);
}

/* Returns whether this is a KRaft cluster on kafka://. `polled` must be tested first: admin_is_kraft() locks the
 * mirror, which the caller may have locked already for a znode below `/.state`. A polled tree has no such znode. */
bool can_unregister(const struct admin *a)
{
    return admin_kind(a).polled && admin_is_kraft(a);
}

bool plan_unregistration(const struct actions *a, const struct request *r, struct plan *ret)
{
    int32_t id;
    if (!can_unregister(&a->admin) || !path_number(path_name(r->path), &id))
        return false;
    admin_unregister_broker(&a->admin, id, ret);
    return true;
}

bool has_faults(const struct admin *a)
{
    return a->faults != NULL;
}

static void announce_faults(void *actions, const char *path, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    faults_announce(((const struct actions *)actions)->admin.faults, gen);
    answer(arg, 0);
}

void plan_faults(const struct admin *a, const char *text, struct plan *ret)
{
    const struct request *r = a->write->request;
    g_autofree char *why = NULL;
    if (!faults_write(a->faults, text, r->replace, &a->brokers, &why)) {
        plan_refuse(ret, EINVAL, "%s%s", r->follows_lines ? "stopped after earlier lines were applied: " : "", why);
        return;
    }
    ret->type = PLAN_COMMAND;
    ret->command = announce_faults;
}
