#pragma once
/* What a program that copies a tree (CONTEXT_COPY) writes to a node that the cluster keeps by itself. For actions.c. */
#include "controller/mount/namespace/actions.h"

/* The value is left out, and the request succeeds. False: it is a request like any other. */
bool plan_copied(const struct actions *a, const struct request *r, struct plan *ret);
