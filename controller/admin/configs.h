#pragma once
/* What the files of this directory share about configurations. */
#include "controller/admin/executor.h"

/* Validates the operation and applies the guards. False: `plan` is a refusal. Clear `ret` in both cases. */
bool entity_update_prepare(
        const struct admin *a, const struct alter_config *op, struct entity_update *ret, struct plan *plan);
void entity_update_clear(struct entity_update *u);

/* ---- config_undo.c ---- */

/* The shell command that sets the key, or removes it (`value` NULL). */
char *config_command(const struct entity_update *u, const char *key, const char *value);
void config_undo(const struct admin *a, const struct entity_update *u, struct plan *plan);
