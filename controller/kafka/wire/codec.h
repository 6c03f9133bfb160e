#pragma once
/*
 * Kafka's messages as C structs. messages.h (requests and responses) and records.h (the metadata log) are made at build
 * time from the tables beside this file; each struct has the fields of all versions, under Kafka's own names.
 *
 *     struct MetadataResponse *r = wire_new(memory, &MetadataResponse_message);
 *     struct MetadataResponseBroker *b = wire_add(memory, r->Brokers);
 *     b->NodeId = 1;
 *     b->Host = "127.0.0.1";
 *     wire_encode(&MetadataResponse_message, version, r, out);
 *
 * A version writes the fields that it has, and the others are left out. A field that a version does not have is read as
 * its default. Strings are UTF-8 and end with a NUL; a text that is not UTF-8 is an error. A NUL inside is read as
 * TEXT_NUL (fs/base/text.h), which is written as NUL again. Null is NULL for a string, and `n` -1 for an array, so that
 * loops need no other case; where a version knows no null, it is written as empty.
 *
 * What is decoded lies in the arena, none of it in the input. It takes memory by what was read, and not by a number
 * that somebody sent.
 */
#include <glib.h>
#include <stdlib.h>
#include "controller/kafka/wire/arena.h"
#include "controller/kafka/wire/reader.h"

struct wire_uuid {
    uint8_t bytes[16];
};

#define WIRE_ARRAY(type)                                                                                               \
    struct {                                                                                                           \
        type *items;                                                                                                   \
        int32_t n;                                                                                                     \
        const struct wire_struct *of; /* NULL: items are no structs */                                                 \
    }

/* `item` points to each item in turn. */
#define WIRE_SORT(array, compare)                                                                                      \
    ((array).n > 1 ? qsort((array).items, (size_t)(array).n, sizeof *(array).items, compare) : (void)0)
#define WIRE_SEARCH(array, key, compare)                                                                               \
    ((array).n > 0 ? bsearch(key, (array).items, (size_t)(array).n, sizeof *(array).items, compare) : NULL)
#define WIRE_FOREACH(item, array)                                                                                      \
    for (typeof(*(array).items) *(item) = (array).items; (array).n > 0 && (item) < (array).items + (array).n; (item)++)

struct wire_versions {
    int8_t first, last;
};

enum wire_type {
    WIRE_BOOL,
    WIRE_INT8,
    WIRE_INT16,
    WIRE_UINT16,
    WIRE_INT32,
    WIRE_INT64,
    WIRE_FLOAT64,
    WIRE_UUID,
    WIRE_STRING,
    WIRE_STRUCT,
};

/* What a field means, for code that treats all requests alike (server/subjects.h, server/failures.h). */
enum wire_role {
    ROLE_NONE,
    ROLE_ERROR,
    ROLE_ERROR_MESSAGE,
    ROLE_MINUS_ONE,        /* It is -1 in a result that has failed. */
    ROLE_KEY,              /* It tells which result this is. */
    ROLE_REPEATS_ERROR,    /* The results in this array repeat an error of the whole request. */
    ROLE_IN_REQUEST_ORDER, /* The results in this array have no names. */
    ROLE_VALIDATE_ONLY,
    ROLE_TOPIC_ID,
    /* A string with one of the remaining roles is the name of such a thing. */
    ROLE_TOPIC,
    ROLE_GROUP,
    ROLE_USER,
    ROLE_TRANSACTIONAL_ID,
    ROLE_ENTITY,
    ROLE_CONFIG_RESOURCE,
    ROLE_ACL_RESOURCE,
    ROLE_COORDINATOR_KEY,
};

struct wire_field {
    const char *name;
    size_t offset; /* in the struct */
    enum wire_type type;
    bool array, pointer; /* pointer: to a struct, which may be null */
    int tag;             /* -1: none */
    struct wire_versions versions, nullable;
    const struct wire_struct *of;
    enum wire_role role;
};

struct wire_struct {
    const void *defaults;
    size_t size;
    const struct wire_field *fields; /* those with a tag last, in the order of their tags */
    size_t n_fields;
};

struct wire_message {
    const char *name;
    int16_t number; /* api key, or type of a record */
    struct wire_versions versions, flexible;
    const struct wire_struct *body;
};

/* By number. */
struct wire_table {
    const struct wire_message *const *messages; /* with gaps */
    size_t n;
};

static inline bool wire_has(struct wire_versions versions, int version)
{
    return versions.first <= version && version <= versions.last;
}
/* NULL if there is none. */
const struct wire_message *wire_find(const struct wire_table *table, int64_t number);

/* A message with its defaults. */
void *wire_new(struct arena *memory, const struct wire_message *message);
/* One more item at the end of an array, with its defaults: the pointer to it, good until the next is added. */
#define wire_add(memory, array)                                                                                        \
    ({                                                                                                                 \
        typeof(array) *array_ = &(array);                                                                              \
        (typeof(array_->items))wire_array_add(memory, array_, sizeof *array_->items);                                  \
    })
void *wire_array_add(struct arena *memory, void *array, size_t item_size);

/* Reads a message of a version that it has; what comes after it is left in `in`. NULL: `in->why` says what is wrong. */
void *wire_decode(const struct wire_message *message, int version, struct wire_reader *in, struct arena *memory);
/* How many bytes an item of this field takes in memory. */
size_t wire_item_size(const struct wire_field *f);
/* Has `body` something else in this field than it has by default? One with a tag is written only then. */
bool wire_is_set(const struct wire_struct *s, const struct wire_field *f, const void *body);
/* Copies the field of this name and type. False, with `ret` unchanged: the struct has none. */
bool wire_get(const struct wire_struct *s, const void *body, const char *name, enum wire_type type, void *ret);
/* Returns how many values a field has in this version, and where the first is. One that is no array has one. */
int32_t wire_values(const struct wire_field *f, int version, const void *body, char **ret_first);
/* Appends it. Returns the first error code other than 0 that it has written, or 0. */
int16_t wire_encode(const struct wire_message *message, int version, const void *body, GByteArray *out);
/* Appends a number of `size` bytes, for what stands around a message. */
void wire_write_int(GByteArray *out, int64_t value, unsigned size);
