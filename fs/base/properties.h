#pragma once
/* The syntax of java.util.Properties. Pure. */
#include <glib.h>

/* Fills `ret` (char* -> char*); the last of two equal keys counts. 0, or -EINVAL with the line. */
int properties_parse(const char *text, size_t len, GHashTable *ret, char **ret_why);
/* An empty table for it, which owns keys and values. */
GHashTable *properties_new(void);

/* The same, pair by pair in the order of the text. */
typedef void property_taker(void *arg, const char *key, const char *value, int line);
int properties_scan(const char *text, size_t len, property_taker *take, void *arg, char **ret_why);
