#pragma once
/* Read-only files as SOURCE. */
#include "controller/source/kind.h"

extern const struct source_kind kraft_kind; /* a KRaft metadata log: controller/kraft/kraft.h */
extern const struct source_kind saved_kind; /* ZooKeeper's data or a dump file: fs/saved/saved.h */
