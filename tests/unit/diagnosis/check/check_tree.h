#pragma once
/* The trees of check_rules.txt, as text of `--dump`. */
#include <glib.h>
#include <stdbool.h>

/* Names of the rules there, in order; g_ptr_array_unref() frees them. */
GPtrArray *check_tree_rules(void);
/* The tree that trips a rule, or the one that nearly does; NULL: the sound tree. Newly allocated. */
char *check_tree(const char *rule, bool nearly);
