#pragma once
/* Passes the findings of a mounted cluster from its daemon to --check. Pure. */
#include "controller/diagnosis/check/check.h"

void findings_encode(const struct check_report *r, GString *out);
/* Adds the encoded findings to the report. A finding that the report already has only gets the daemon's cure, which
 * fits a running cluster. Returns false if the text does not have that form. */
bool findings_merge(struct check_report *r, const GString *encoded);
