#pragma once
/* What was found, as people and programs read it. Pure. */
#include "controller/diagnosis/check/check.h"

/* Returns a table that maps `RULE PATH` of each finding to false. The path is as reports show it. */
GHashTable *report_keys(const struct check_report *r);
/* Takes out the findings whose value in such a table is true. */
void report_accept(struct check_report *r, GHashTable *keys);
/* How many findings have a level of the set (bits 1 << enum check_level). */
guint report_count(const struct check_report *r, unsigned levels);

/* For people: a paragraph a finding, the dearest first, of one rule not more than a few; a last line with the sum. */
char *report_text(const struct check_report *r, bool colour);
/* For programs: everything, a finding a line. */
char *report_json(const struct check_report *r);
/* Returns whether the finding is about what remains of a deleted topic or a moved replica. */
bool finding_is_leftover(const struct finding *f);
/* Returns what keeps a report without a sequence from counting as repaired, to be freed, or NULL. */
char *report_unrepaired(const struct check_report *r);
