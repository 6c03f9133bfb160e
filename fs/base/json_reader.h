#pragma once
/*
 * Reads JSON with yajl, whole into a cJSON tree, or piece by piece while it is written. Both ways give the same reason
 * for the same fault, with its line and column. The text must follow RFC 8259, nest at most JSON_MAX_DEPTH levels, and
 * have no duplicate key, unpaired surrogate or infinite number. cJSON's own parser accepts much invalid text, and
 * cannot say where a fault is. Pure.
 */
#include <cjson/cJSON.h>
#include <stddef.h>

#define JSON_MAX_DEPTH 64
/* A value takes up to 150 bytes in the tree, but only two in the text. 32 MiB of topics have 2,200,000 values. */
#define JSON_MAX_VALUES 3000000

enum json_flags {
    JSON_NUL = 1,          /* \u0000 is allowed, and is read as TEXT_NUL. */
    JSON_OBJECT_COMMA = 2, /* An object that is a member of the document may end with a comma. */
    JSON_ARRAY_COMMA = 4,  /* So may such an array. */
    JSON_ANY_BYTES = 8,    /* Strings need not be UTF-8, because they are names of files. */
    /* As in Kafka's parser, Jackson, the last of equal keys counts, and the text after the value is ignored. Deep
     * nesting and infinite numbers are allowed, and an unpaired surrogate becomes U+FFFD. */
    JSON_AS_KAFKA = 16,
};

/* Returns the tree, or NULL with a reason if `ret_why` is not NULL. A number that is not an integer of at most 15
 * digits keeps its text in `valuestring`, so that it stays exact and 1.0 differs from 1. */
cJSON *json_read(const char *text, size_t len, unsigned flags, char **ret_why);
/* Returns the last key two levels deep that comes before the text's fault, or NULL. The caller frees it. */
char *json_key_before_fault(const char *text, size_t len, unsigned flags);

/* Returns where an item of json_read() begins in the text. A member of an object begins at its key. */
size_t json_offset(const cJSON *item);
/* Returns "line L, column C", counted in characters from 1. The caller frees it. */
char *json_position(const char *text, size_t offset);

enum verdict {
    VERDICT_EMPTY,      /* There is only white space. */
    VERDICT_PREFIX,     /* More text can make it a document. */
    VERDICT_COMPLETE,   /* It is a document. A number at the top counts as one wherever it ends. */
    VERDICT_IMPOSSIBLE, /* No further text can make it a document. */
};

/* Checks a text that grows. It keeps no tree, so it leaves duplicate keys to json_read(). In a string of more than
 * 1 KiB, it may find a wrong escape only at the closing quote. */
struct json_reader;

struct json_reader *json_reader_new(unsigned flags);
void json_reader_free(struct json_reader *r);
/* `text` is all the text so far. It may have moved since the last call, but must begin with the same bytes. If the
 * verdict is VERDICT_IMPOSSIBLE, and `ret_why` is not NULL, the caller frees the reason. */
enum verdict json_reader_check(struct json_reader *r, const char *text, size_t len, char **ret_why);
