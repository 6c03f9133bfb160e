#include "controller/namespace/state_actions.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/executor.h"
#include "controller/kafka/lookup.h"
#include "controller/namespace/written_text.h"
#include "controller/state/state.h"

void plan_state_write(const struct actions *a, const struct request *r, struct plan *ret)
{
    g_autoptr(Bytes) text = r->value ? written_text_clean(r->value) : NULL;
    struct request clean = *r;
    clean.value = text;
    if (a->admin.executor->polled)
        a->admin.executor->polled->deadline_ms = r->arrived_ms + OPERATION_MS;
    if (text && strlen(text->data) != text->len)
        plan_refuse_with(ret, EINVAL,
                written_text_why_refused(r->value->data, r->value->len) ?: g_strdup("the text has a NUL byte"));
    else
        state_plan(a->state, &a->admin, &clean, ret);
}
