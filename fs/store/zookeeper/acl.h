#pragma once
/* The ACL of a new znode. An ACL is a GArray that acl_read() has made. Pure. */
#include "fs/store/zookeeper/jute.h"

/* Returns NULL if the list is malformed or incomplete: a client that may not change it sees `x` for each password. */
GArray *acl_read(struct jute_reader r);
/* Writes the same ACL. NULL stands for the one that allows everything to anyone. */
void acl_put(GByteArray *out, const GArray *acl);
/* Returns whether anyone may write without a login. */
bool acl_is_open(const GArray *acl);
/* Writes an ACL that admits only the session's logins, and those to whom `acl` gives all permissions by name. `acl` and
 * `user`, which is the session's name, may be NULL. */
void acl_put_private(GByteArray *out, const GArray *acl, const char *user);
