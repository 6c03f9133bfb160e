#pragma once
/* Formats config values for a preview. Pure. */
#include <stdbool.h>

/* Returns the value with a readable note, as in "604800000 (7 days, default)". The caller frees it. */
char *config_value_words(const char *key, const char *value, bool is_default);
