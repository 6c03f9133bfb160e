#include "fs/base/clock.h"

#include <glib.h>
#include <time.h>

int64_t monotonic_ms(void)
{
    return g_get_monotonic_time() / 1000;
}

int64_t boot_time_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int64_t wall_time_ms(void)
{
    return g_get_real_time() / 1000;
}
