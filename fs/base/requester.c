#include "fs/base/requester.h"

static _Thread_local struct requester current;

struct requester *requester_current(void)
{
    return &current;
}

struct requester requester_swap(struct requester next)
{
    struct requester previous = current;
    current = next;
    return previous;
}

void requester_restore(const struct requester *previous)
{
    current = *previous;
}
