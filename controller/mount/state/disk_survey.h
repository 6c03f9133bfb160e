#pragma once
/* Reads a log dir for the check, and changes nothing there. */
#include <stdatomic.h>
#include "controller/diagnosis/check/survey.h"

/* Fills `dir`, whose path is set. Without `reads_ids`, it reads only the names of the replicas, which is much faster.
 * It counts each entry in `progress`. Returns the first error that hides something, to be freed, or NULL. */
char *disk_survey_read(struct check_log_dir *dir, bool reads_ids, atomic_uint *progress);
/* Reads the end and the last leader epoch of a replica that has a log dir. */
void disk_survey_read_log(struct surveyed_replica *r);
