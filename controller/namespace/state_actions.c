#include "controller/namespace/state_actions.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/write.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/reassign/mover/mover.h"
#include "controller/namespace/written_text.h"
#include "controller/state/advice.h"

#define GROUPS "/.state/groups"
#define BROKERS "/.state/brokers"

/* `text` has the finished lines of one write(2), or a JSON object, without a NUL, a byte order mark or a CR. */
typedef void file_operation(const struct admin *a, const char *text, struct plan *ret);

static void set_offsets(const struct admin *a, const char *text, struct plan *ret)
{
    g_autofree char *group = path_component(a->write->request->path, 2);
    admin_set_offsets(a, group, text, ret);
}

static void stage_offsets(const struct admin *a, const char *text, struct plan *ret)
{
    g_autofree char *topic = path_component(a->write->request->path, 2);
    admin_stage_offsets(a, topic, text, ret);
}

static void stage_members(const struct admin *a, const char *text, struct plan *ret)
{
    g_autofree char *group = path_component(a->write->request->path, 2);
    admin_stage_members(a, group, text, ret);
}

static file_operation *operation_of(const char *path)
{
    static const struct {
        const char *pattern;
        file_operation *plan;
    } files[] = {
            {"/.state/admin/create_topics", plan_create_topics},
            {"/.state/admin/delete_records", admin_delete_records},
            {THROTTLE_FILE, admin_set_throttle},
            {MAX_MOVES_FILE, admin_set_max_moves},
            {GROUPS "/*/offsets", set_offsets},
            {GROUPS "/*/members", stage_members},
            {"/.state/topics/*/offsets", stage_offsets},
            {"/.state/tables/replicas", admin_stage_sizes},
            {"/.state/tables/disks", admin_stage_disks},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(files); i++)
        if (path_matches(path, files[i].pattern))
            return files[i].plan;
    return NULL;
}

bool state_has_operation(const char *path)
{
    return operation_of(path) || strcmp(path, GROUPS) == 0 || path_child_of(path, GROUPS);
}

bool state_can_unregister(const struct admin *a, const char *path)
{
    bool is_broker = strcmp(path, BROKERS) == 0 || path_child_of(path, BROKERS);
    return is_broker && admin_facts(a).polled && admin_facts(a).kraft;
}

bool state_is_limit(const char *path)
{
    return strcmp(path, THROTTLE_FILE) == 0 || strcmp(path, MAX_MOVES_FILE) == 0;
}

void plan_state_write(const struct actions *a, const struct request *r, struct plan *ret)
{
    g_autoptr(Bytes) text = r->value ? written_text_clean(r->value) : NULL;
    bool has_brokers = a->admin.readers->reader != NULL;
    const char *group = has_brokers ? path_child_of(r->path, GROUPS) : NULL;
    file_operation *operation = has_brokers ? operation_of(r->path) : NULL;
    const char *broker = state_can_unregister(&a->admin, r->path) ? path_child_of(r->path, BROKERS) : NULL;
    int32_t id;
    if (text && strlen(text->data) != text->len)
        plan_refuse_with(ret, EINVAL,
                written_text_why_refused(r->value->data, r->value->len) ?: g_strdup("the text has a NUL byte"));
    else if (group && r->type == REQ_MKDIR)
        admin_create_group(&a->admin, group, ret);
    else if (group && r->type == REQ_RMDIR)
        admin_delete_group(&a->admin, group, ret);
    else if (broker && r->type == REQ_RMDIR && path_number(broker, &id))
        admin_unregister_broker(&a->admin, id, ret);
    else if (operation && text)
        operation(&a->admin, text->data, ret);
    else
        plan_refuse_with(ret, EPERM, state_why_fixed(r->path, r->type));
}
