#pragma once
/*
 * What people write to /config/<type>/<name>: Kafka's JSON, or `key=value` lines that become it. Blank lines and lines
 * that begin with `#` or `!` are skipped; spaces around key and value are not part of them; `-key` removes the key.
 * `key=` is refused, because an unset variable gives that line.
 *
 * What Kafka's own tools refuse is refused, for keys that are being set now: a pair that `stored`, the entity's present
 * data (may be NULL or empty), has already is not judged again. Functions return 0, or an errno with a reason in words.
 * With `cluster_judges`, the values of topics and brokers are left to the cluster. Pure.
 */
#include <cjson/cJSON.h>
#include <glib.h>
#include <stdbool.h>
#include "controller/kafka/dialect.h"
#include "fs/tree/bytes.h"

/* As policy.check_lines. `keys` must free its members. */
int config_text_check_lines(const struct dialect *d, const char *path, const struct bytes *stored, bool cluster_judges,
        const char *text, size_t len, GHashTable *keys, bool ended, char **ret_why);
/* Both add to `edits` (config/config_edit.h). `*ret_document`: the JSON to be stored; untouched for lines. */
int config_text_whole(const struct dialect *d, const char *path, const struct bytes *stored, bool cluster_judges,
        const struct bytes *value, GArray *edits, struct bytes **ret_document, char **ret_why);
/* Of two lines with the same key, the later counts. A pair that is refused is the last edit. */
int config_text_appended(const struct dialect *d, const char *path, const struct bytes *stored, bool cluster_judges,
        const struct bytes *lines, GArray *edits, char **ret_why);
/* The `config` object of a document that check_config() has accepted. */
void config_text_object(const cJSON *doc, GArray *edits);
