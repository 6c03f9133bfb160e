#pragma once
/* Builds the shell commands that change the entries of one resource, for advice and undo. The arrays hold struct acl,
 * and the caller frees each returned text. Pure. */
#include "controller/admin/admin.h"

/* Adds to `to` the entries of `some` that are neither in `to` nor in `except`. `some` and `except` may be NULL. */
void acls_add_except(GArray *to, const GArray *some, const GArray *except);
/* Returns the entries of `some` that `except` lacks. Those with the permission `first` come first, so that the caller
 * can add a Deny before an Allow, and remove it after. In the other order, the Allow would apply alone for a moment. */
GArray *acls_difference(const GArray *some, const GArray *except, int8_t first);
/* Returns the kafka-acls.sh commands for the change. They add first, so the resource never lacks entries in between. */
char *acl_tool_commands(struct mirror *m, const struct acl_resource *r, const GArray *from, const GArray *to);
/* Returns whether the text has only visible characters and blanks, and nothing that could begin a comment. */
bool acl_is_plain_line(const char *entry);
/* Returns whether the entry can be appended as a line. */
bool acl_fits_line(const struct acl *acl);
/* Returns the shell command that appends the difference as lines, additions first. Returns NULL if an entry cannot be
 * written as a line. */
char *acl_line_command(const char *path, const GArray *from, const GArray *to);
/* Returns the command that appends the change as lines, with Kafka's own commands in a comment. If lines cannot make
 * the change, it returns only Kafka's. */
char *acl_lines_or_tool_command(const char *path, const struct bytes *stored, const GArray *to, const char *tool);
