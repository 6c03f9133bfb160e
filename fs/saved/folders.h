#pragma once
/* A bounded search of the directories below one, the nearest first. It follows links and skips hidden names. */
#include <stdbool.h>

#define FOLDERS_LIMIT "the search ends after 20,000 directories"

enum folders_step { FOLDERS_ENTER, FOLDERS_SKIP, FOLDERS_STOP };

/* `depth` is 0 for `top`. Each directory is visited once, under its first path. Returns false if some were left
 * out because of FOLDERS_LIMIT. */
bool folders_search(const char *top, enum folders_step (*visit)(void *arg, const char *dir, int depth), void *arg);
