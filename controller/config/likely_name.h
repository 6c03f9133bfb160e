#pragma once
/*
 * Names of users and clients that Kafka accepts, but that probably match nobody, and what was likely meant. The caller
 * frees all results.
 */
#include "fs/tree/mirror.h"

/* If the name is a certificate's subject with blanks around its attributes, as keytool and openssl print it, returns
 * it without them, as in Kafka's principals (RFC 2253). Returns NULL for any other name. */
char *likely_subject(const char *name);
/* If the percent-encoded path of a user or client has such a name, returns a warning with the likely path, and else
 * NULL. With `as_file`, the path of an existing user ends with /.data. */
char *likely_name_warning(struct mirror *m, const char *path, bool as_file);
/* Returns the advice for a name that lacks its percent-encoding. `encoded` is the result of config_encoded_path(). The
 * likely path comes first, if there is one. */
char *likely_name_encoding_advice(struct mirror *m, const char *encoded, bool as_file);
/* Returns whether the name begins with User:, as the principal of an ACL does. */
bool likely_is_principal(const char *name);
