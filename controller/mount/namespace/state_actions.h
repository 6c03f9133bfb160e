#pragma once
/* The operations of paths.c for `.state`. */
#include "controller/mount/namespace/actions.h"

void plan_new_group(const struct actions *a, const struct request *r, struct plan *ret);
bool plan_group_removal(const struct actions *a, const struct request *r, struct plan *ret);
void plan_group_offsets(const struct admin *a, const char *text, struct plan *ret);
void plan_staged_members(const struct admin *a, const char *text, struct plan *ret);
void plan_staged_offsets(const struct admin *a, const char *text, struct plan *ret);

/* Returns whether rmdir of `.state/brokers/B` unregisters a broker on this cluster. */
bool can_unregister(const struct admin *a);
bool plan_unregistration(const struct actions *a, const struct request *r, struct plan *ret);

bool has_faults(const struct admin *a);
void plan_faults(const struct admin *a, const char *text, struct plan *ret);
