#pragma once
/*
 * What people append to an ACL file: lines `[-]PERMISSION OPERATION HOST PRINCIPAL`, and JSON documents, whose entries
 * are added. Blank lines and lines that begin with `#` are skipped. Pure.
 */
#include "controller/kafka/acl.h"

enum { MAX_APPENDED_ACLS = 10000 }; /* in one text: each is compared with the others */

/* All are lists of struct acl. Of two lines for the same entry, the later counts. */
struct acl_edits {
    GArray *add, *remove;
    GArray *expected; /* those that are removed before any line has added them */
};
void acl_edits_clear(struct acl_edits *edits);

/* The length of the whole lines and documents at the start of the text. */
size_t acl_text_finished(const char *text, size_t len);
/* 0, or an errno with a reason. `ret` is to be cleared in both cases. */
int acl_text_parse(const struct dialect *d, const char *text, size_t len, struct acl_edits *ret, char **ret_why);
/* Does the text begin like such a line? */
bool acl_text_is_line(const char *text, size_t len);
