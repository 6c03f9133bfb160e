#pragma once
/* The thread for plans that wait for a server (policy.plan_blocks), which the FUSE loop and the store thread must not.
 */

struct planner;

/* 0 or -errno. */
int planner_start(struct planner **ret);
/* Runs what is queued, then ends the thread. Accepts NULL. */
void planner_stop(struct planner *p);
/* Calls `work(arg)` on the thread, in the order of these calls. Any thread. */
void planner_run(struct planner *p, void (*work)(void *arg), void *arg);
