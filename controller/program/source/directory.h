#pragma once
/* A cluster directory as SOURCE. It takes any name, so it is probed last. */
#include "controller/program/source/ops.h"

extern const struct source_ops directory_source_ops;

/* The absolute path of a SOURCE without links; "-" and pipes stay as typed. To be freed; NULL with errno. */
char *source_path(const char *source);
