#pragma once
/* Judges a snapshot with the mount's options, and renders the problems for the table and the `status` files. */
#include "controller/health/problems.h"
#include "controller/state/health_reading.h"

struct health {
    struct snapshot snapshot;
    problem_list problems;
    const char *ignore_failure; /* why the file of --ignore was not applied, or NULL */
};

struct health judge_snapshot(struct snapshot snapshot, const struct health_options *options);
/* Appends a paragraph about the problem, for the `status` of its topic or group. */
void append_problem(struct state_file *f, const struct problem *p);

/* cluster_status.c: appends the screen for a cluster that could not even be opened. */
void append_unreachable_screen(GString *out, const char *label, const char *why, const struct health_options *options);
