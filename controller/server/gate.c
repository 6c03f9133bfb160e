#include "controller/server/gate.h"

#include "controller/server/failures.h"

/* Returns the line whose error keeps the request, or a part of it, from being carried out. */
static const FaultLine *preventing_fault(const struct call *call)
{
    return call->fault && call->fault->effect == FAULT_ERROR && !call->fault->is_applied ? call->fault : NULL;
}

void gate_begin(struct call *call)
{
    const FaultLine *fault = preventing_fault(call);
    if (fault && !failures_are_partial(call, fault))
        call->error = fault->error;
}

enum kafka_error gate(struct call *call, int8_t operation, int8_t type, const char *name)
{
    const FaultLine *fault = preventing_fault(call);
    const char *pattern = !fault || !name                               ? NULL
                          : type == ACL_RESOURCE_TOPIC                  ? fault->topic
                          : type == ACL_RESOURCE_GROUP && !fault->topic ? fault->group
                                                                        : NULL;
    if (pattern && fault_pattern_matches(pattern, name))
        return fault->error;
    return call->error;
}
