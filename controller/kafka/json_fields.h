#pragma once
/* Declares the fields of a JSON document that users write, so that any other field is refused instead of ignored. The
 * values are checked elsewhere, and json_parse() refuses a field that occurs twice. Pure. */
#include "controller/kafka/znodes.h"

/* A list of these ends with one that has no names. The first that has a member's name decides. */
struct json_field {
    const char *names;                    /* separated by spaces; "*" matches every name */
    const struct json_field *entries;     /* the fields of each object in this list, or NULL */
    bool (*only_if)(const cJSON *object); /* If it is set, it decides whether this object may have the field. */
    const char *advice;                   /* explains a refusal; without `only_if`, the field is always refused */
};
#define FIELD(...) {.names = __VA_ARGS__}
#define FIELDS(...) ((const struct json_field[]){__VA_ARGS__, {0}})

/* Returns the first member that `fields` does not allow, with a reason that names it, or else NULL. A member is also
 * allowed if `accepted`, which may be NULL, has it with the same value. */
const cJSON *json_find_unsupported(
        const cJSON *object, const struct json_field *fields, const cJSON *accepted, char **ret_why);
