/* `plans/drain`. */
#include "controller/admin/drain.h"
#include "controller/admin/executor.h"
#include "controller/state/files.h"
#include "fs/tree/path.h"

static void list_plans(struct query *q)
{
    g_autoptr(GArray) ids = drain_brokers(q->tree);
    state_directory(&q->content, NULL, STATE_FILE);
    for (guint i = 0; i < ids->len; i++)
        g_ptr_array_add(q->content.names, g_strdup_printf("%d", g_array_index(ids, int32_t, i)));
}

static void read_plan(struct query *q, int32_t broker)
{
    const struct admin *admin = q->state->config.admin;
    g_autoptr(Bytes) plan = NULL;
    g_autofree char *why = NULL;
    g_autoptr(GArray) cordoned = g_array_new(FALSE, FALSE, sizeof(int32_t));
    int err = admin->executor->check_drain ? admin->executor->check_drain(admin, broker, cordoned, &why) : 0;
    if (err == 0)
        err = drain_plan(q->tree, broker, cordoned, &plan, &why);
    if (err == 0 && !admin->executor->check_drain && !query_health(q).up) /* check_drain() reads the cluster anew */
        query_log(q, 0, "this may be out of date: see .state/source");
    if (err == 0)
        state_file(&q->content, g_strconcat(plan->data, "\n", NULL));
    else
        query_fail(q, err, "cannot drain broker %d: %s", broker, why);
}

static bool is_broker(struct mirror *m, int32_t id)
{
    g_autoptr(GArray) ids = lookup_is_registered(m, id) ? NULL : drain_brokers(m);
    return !ids || g_array_binary_search(ids, &id, id_compare, NULL);
}

void read_drain_plans(struct query *q)
{
    int32_t id;
    if (q->n == 0)
        list_plans(q);
    else if (q->n > 1 || !path_number(q->names[0], &id) || !is_broker(q->tree, id))
        return;
    else if (q->question->query == STATE_READ)
        read_plan(q, id);
    else
        state_file(&q->content, g_strdup(""));
}
