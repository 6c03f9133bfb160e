#pragma once
/* What the disks of a broker have to do: submitted, answered, watched. */
#include "controller/brokers/engine/incarnation.h"

#define DISK_SILENCE_MS 30000
#define LOOK_PERIOD_MS 5000 /* replica.high.watermark.checkpoint.interval.ms */

int inc_start_worker(struct incarnation *inc, int dir);
/* Called with the finished job unless the incarnation has died meanwhile. It may take what is in the job. */
typedef void (*job_done)(struct incarnation *inc, struct disk_job *job, gen_t gen);
/* Takes the job over. */
void inc_submit_job(struct incarnation *inc, int dir, struct disk_job *job, job_done done, gen_t gen);
/* Ends the worker of a dir; its lock is released as soon as it has ended. */
void inc_end_worker(struct incarnation *inc, int dir, bool abrupt, gen_t gen);
/* Looks at a dir: `names` NULL: all replicas that should be there. Takes the names over. */
void inc_look(struct incarnation *inc, int dir, GPtrArray *names, gen_t gen);
/* Says that work of generation `gen` needs this broker's disks. Its writers fail if one of them hangs, now or later.
 * The broker handles one request at a time, so it does not matter which one. */
void inc_need_disks(struct incarnation *inc, gen_t gen);
/* Finds the disks that hang or are silent, and ends the waits for them. Returns the next time to look, -1: no need. */
int64_t engine_watch_disks(struct engine *e, int64_t now);
