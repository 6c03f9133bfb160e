#pragma once
/*
 * What people append to an ACL file: lines `[-]PERMISSION OPERATION HOST PRINCIPAL`, and JSON documents, whose entries
 * are added. Blank lines and lines that begin with `#` are skipped. Pure.
 */
#include "controller/kafka/acl.h"

enum { MAX_APPENDED_ACLS = 10000 }; /* The limit for one write, as each entry is compared with all others. */

/* The entries (struct acl) that a text adds and removes. If two lines name the same entry, the later one wins. */
struct acl_edits {
    GArray *add, *remove;
    GArray *expected; /* the removed entries that no earlier line has added, which the file should already have */
};
void acl_edits_clear(struct acl_edits *edits);

/* Returns the length of the complete lines and documents at the start of the text. */
size_t acl_text_finished(const char *text, size_t len);
/* Parses the text into `ret`. Returns 0, or an errno with a reason. The caller clears `ret` in both cases. */
int acl_text_parse(const struct dialect *d, const char *text, size_t len, struct acl_edits *ret, char **ret_why);
/* Returns whether the text begins like an ACL line, with a permission and an operation. */
bool acl_text_is_line(const char *text, size_t len);
/* Returns the operation's number, or 0. It also accepts DESCRIBE_CONFIGS, as kafka-acls.sh prints DescribeConfigs. */
int8_t acl_text_operation(const struct dialect *d, const char *word);
