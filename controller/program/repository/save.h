#pragma once
/* Implements --save. */
#include "controller/program/repository/current.h"

/* Makes the directory equal to the cluster. If it cannot read everything, it changes nothing. */
void repository_save(const struct admin *a, const struct repository *r, struct complaints *c);
