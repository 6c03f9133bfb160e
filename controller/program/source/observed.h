#pragma once
/* Read-only files as SOURCE. */
#include "controller/program/source/ops.h"

extern const struct source_ops kraft_source_ops; /* a KRaft metadata log: controller/remote/kraft/kraft.h */
extern const struct source_ops saved_source_ops; /* ZooKeeper's data or a dump file: fs/saved/saved.h */
