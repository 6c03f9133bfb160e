#include "controller/server/failures.h"

#include <string.h>

#define FOREACH_FIELD(f, s, call)                                                                                      \
    for (const struct wire_field *(f) = (s)->fields; (f) < (s)->fields + (s)->n_fields; (f)++)                         \
        if (wire_has((f)->versions, (call)->header.version))

static bool has_role(const struct call *call, const struct wire_struct *s, enum wire_role role)
{
    FOREACH_FIELD (f, s, call)
        if (f->role == role)
            return true;
    return false;
}

static bool can_name(const struct call *call, const char *kind)
{
    return subjects_can_name(call->header.response->body, call->header.version, kind);
}

bool failures_need_no_results(const struct call *call)
{
    const struct wire_struct *s = call->header.response->body;
    return has_role(call, s, ROLE_ERROR) && !has_role(call, s, ROLE_REPEATS_ERROR);
}

bool failures_are_partial(const struct call *call, const FaultLine *line)
{
    return (line->topic && can_name(call, KIND_TOPIC)) || (line->group && can_name(call, KIND_GROUP));
}

/* A struct without an error code of its own passes the error to the structs inside it. */
static void fail(const struct call *call, const struct wire_struct *s, char *body, enum kafka_error error)
{
    bool has_code = has_role(call, s, ROLE_ERROR);
    FOREACH_FIELD (f, s, call) {
        char *value = body + f->offset;
        size_t size = f->array ? sizeof(WIRE_ARRAY(void)) : wire_item_size(f);
        if (f->of && (!has_code || f->role == ROLE_REPEATS_ERROR))
            for (int32_t n = wire_values(f, call->header.version, body, &value); n-- > 0; value += f->of->size)
                fail(call, f->of, value, error);
        else if (f->role == ROLE_ERROR)
            memcpy(value, &(int16_t){(int16_t)error}, size);
        else if (f->role == ROLE_ERROR_MESSAGE) /* Clients then show their usual message for the code. */
            memset(value, 0, size);
        else if (f->role == ROLE_MINUS_ONE)
            memset(value, -1, size);
        else if (has_code && f->role == ROLE_NONE)
            memcpy(value, (const char *)s->defaults + f->offset, size);
    }
}

/* The patterns that a result, or a result inside it, has yet to match. */
struct open_patterns {
    enum kafka_error error;
    const char *topic, *group;
};

static struct open_patterns narrow(struct open_patterns open, const char *kind, const char *name)
{
    if (name && strcmp(kind, KIND_TOPIC) == 0 && fault_pattern_matches(open.topic, name))
        open.topic = NULL;
    if (name && strcmp(kind, KIND_GROUP) == 0 && fault_pattern_matches(open.group, name))
        open.group = NULL;
    return open;
}

static void fail_selected(const struct call *call, const struct wire_struct *s, char *body, struct open_patterns open)
{
    FOREACH_FIELD (f, s, call)
        if (f->role >= ROLE_TOPIC)
            open = narrow(open, subjects_kind(call, s, body, f->role), *(const char **)(void *)(body + f->offset));
    if (!open.topic && !open.group) {
        fail(call, s, body, open.error);
        return;
    }
    const struct subject *asked = call->subjects.all.items;
    FOREACH_FIELD (f, s, call) {
        char *items = NULL;
        int32_t n = f->of ? wire_values(f, call->header.version, body, &items) : 0;
        for (int32_t i = 0; i < n; i++)
            fail_selected(call, f->of, items + (size_t)i * f->of->size,
                    f->role == ROLE_IN_REQUEST_ORDER ? narrow(open, asked[i].kind, asked[i].name) : open);
    }
}

void failures_put(const struct call *call, enum kafka_error error, const char *topic, const char *group)
{
    fail_selected(call, call->header.response->body, call->response,
            (struct open_patterns){
                    error, can_name(call, KIND_TOPIC) ? topic : NULL, can_name(call, KIND_GROUP) ? group : NULL});
}
