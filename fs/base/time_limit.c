#include "fs/base/time_limit.h"

#include "fs/base/clock.h"

static _Atomic int64_t began_ms, end_ms;

void time_limit_begin(int64_t duration_ms)
{
    began_ms = monotonic_ms();
    end_ms = began_ms + duration_ms;
}

void time_limit_extend(int64_t duration_ms)
{
    if (end_ms != 0 && began_ms + duration_ms > end_ms)
        end_ms = began_ms + duration_ms;
}

int64_t time_limit_ms(void)
{
    return end_ms;
}

bool time_limit_has_passed(void)
{
    return end_ms != 0 && monotonic_ms() >= end_ms;
}
