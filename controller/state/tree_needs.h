#pragma once
/* What the files of `.state` need of a tree that is built from a cluster's responses. Pure. */
#include "controller/bootstrap/scope.h"

/* Adds what it takes to look up `path`, which is in `.state`, and to read it. */
void state_add_tree_needs(struct scope *scope, const char *path);
