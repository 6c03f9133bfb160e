#pragma once
/* Config values as a preview shows them. Pure. */
#include <stdbool.h>

/* The value with what helps a reader, as in "604800000 (7 days, default)". To be freed. */
char *config_value_words(const char *key, const char *value, bool is_default);
