#include "controller/namespace/reports.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/drain.h"
#include "controller/admin/executor.h"
#include "controller/admin/lookup.h"
#include "controller/check/report.h"
#include "controller/namespace/state_view.h"
#include "fs/tree/path.h"
#include "fs/tree/state_content.h"

/* A topic that is made or deleted meanwhile can look wrong for a moment, so a tree that changes is looked at again. */
static struct check_report *run_check(const struct state_view *v)
{
    enum { TRIES = 3 };
    struct mirror *mirror = v->mirror;
    g_autoptr(GPtrArray) unread = g_ptr_array_new();
    if (!mirror_exists(mirror, "/brokers"))
        g_ptr_array_add(unread, (char *)"any Kafka cluster (there is no /brokers)");
    for (int i = 1;; i++) {
        int64_t zxid = mirror_zxid(mirror);
        struct check_report *report = check_run(&(struct check_source){
                .at_start = v->admin->dialect, .tree = mirror, .incomplete = v->incomplete, .unread = unread});
        if (i == TRIES || mirror_zxid(mirror) == zxid || report_count(report, ~(1U << CHECK_NOTE)) == 0)
            return report;
        check_report_free(report);
    }
}

void reports_answer_check(void *view, GPtrArray *questions)
{
    struct check_report *report = run_check(view);
    g_autofree char *text = report_text(report, /* colour= */ false);
    for (guint i = 0; i < questions->len; i++)
        state_answer_bytes(questions->pdata[i], text, strlen(text));
    check_report_free(report);
}

static void list_drain_plans(const struct state_view *v, struct state_question *q)
{
    if (!state_wants_content(q, STATE_DIRECTORY))
        return;
    struct state_content content = {0};
    g_autoptr(GArray) ids = drain_brokers(v->mirror);
    GPtrArray *names = state_names_new();
    for (guint i = 0; i < ids->len; i++)
        g_ptr_array_add(names, g_strdup_printf("%d", g_array_index(ids, int32_t, i)));
    state_content_answer(q, state_directory(&content, names, STATE_FILE), &content);
}

static void read_drain_plan(const struct state_view *v, struct state_question *q, int32_t broker)
{
    if (!state_wants_content(q, STATE_FILE))
        return;
    g_autoptr(Bytes) plan = NULL;
    g_autofree char *why = NULL;
    const struct executor *executor = v->admin->executor;
    g_autoptr(GArray) cordoned = g_array_new(FALSE, FALSE, sizeof(int32_t));
    int err = executor->check_drain ? executor->check_drain(v->admin, broker, cordoned, &why) : 0;
    if (err == 0)
        err = drain_plan(v->mirror, broker, cordoned, &plan, &why);
    if (err != 0) {
        journal_error(v->errors, err, q->path, "cannot drain broker %d: %s", broker, why);
        state_answer_error(q, err);
        return;
    }
    g_autofree char *text = g_strconcat(plan->data, "\n", NULL);
    state_answer_bytes(q, text, strlen(text));
}

static bool is_broker(struct mirror *m, int32_t id)
{
    g_autoptr(GArray) ids = lookup_is_registered(m, id) ? NULL : drain_brokers(m);
    return !ids || g_array_binary_search(ids, &id, id_compare, NULL);
}

void reports_answer_plans(void *view, GPtrArray *questions)
{
    const struct state_view *v = view;
    for (guint i = 0; i < questions->len; i++) {
        struct state_question *q = questions->pdata[i];
        const char *name = path_child_of(q->path, STATE_PLANS "/drain");
        int32_t id;
        if (name && path_number(name, &id) && is_broker(v->mirror, id))
            read_drain_plan(v, q, id);
        else if (strcmp(q->path, STATE_PLANS "/drain") == 0)
            list_drain_plans(v, q);
        else if (strcmp(q->path, STATE_PLANS) != 0)
            state_answer_error(q, ENOENT);
        else if (state_wants_content(q, STATE_DIRECTORY))
            state_answer_list(q, &(struct state_entry){"drain", STATE_DIRECTORY}, 1);
    }
}
