#pragma once
/* What a clone lacks, counted for each reason. */
#include <glib.h>

GArray *left_out_new(void);
/* `what` must outlive the list. */
void left_out_add(GArray *list, const char *what, const char *where);
/* A line for each reason. */
void left_out_append(const GArray *list, GString *text);
