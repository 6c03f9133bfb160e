#pragma once
/* The identity of a process: the same for all of its threads, and different after its pid is reused. */
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct process {
    pid_t pid;        /* 0: unknown, and equal to no process */
    uint64_t started; /* clock ticks since boot; 0 if /proc does not tell */
};

static inline bool process_equal(struct process a, struct process b)
{
    return a.pid != 0 && a.pid == b.pid && a.started == b.started;
}
