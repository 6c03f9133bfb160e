#pragma once
/* Judges a snapshot with the mount's options, and renders the problems for the table and the `status` files. */
#include "controller/diagnosis/health/problems.h"
#include "controller/mount/state/health_reading.h"

struct health {
    struct snapshot snapshot;
    problem_list problems;
    const char *ignore_failure; /* why the file of --ignore was not applied, or NULL */
};

/* The query searches for the ages that --ignore names. It may be NULL if the snapshot has no groups. */
struct health judge_snapshot(struct query *q, struct snapshot snapshot, const struct health_options *options);
/* Appends a paragraph about the problem, for the `status` of its topic or group. */
void append_problem(struct state_file *f, const struct problem *p);

/* group_advice.c: appends the lines that would end the warnings. The snapshot must have one group. */
void append_group_advice(struct state_file *f, const struct health *h);
/* cluster_status.c: appends the screen for a cluster that could not even be opened. */
void append_unreachable_screen(GString *out, const char *label, const char *why, const struct health_options *options);
