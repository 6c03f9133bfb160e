#pragma once
/*
 * Passwords in the form of kafka-configs.sh: `SCRAM-SHA-512=[iterations=8192,password=P]`. Functions return 0, or an
 * errno with a reason. No reason quotes the text, because any part of a mistyped line may be the password.
 */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

enum { MAX_PASSWORD_BYTES = 1024 };

/* Returns whether the text contains a password in that form, even a misspelled one. */
bool password_is_in(const char *text, size_t len);
/* Returns whether the text begins with the name of a SCRAM mechanism, however it is spelled. */
bool password_key_begins(const char *text, size_t len);
/* Returns EINVAL, with advice for a text that looks like a password but is not a valid line of a user's file. */
int password_refuse(char **ret_why);

/* Parses `[password=P]` or `[iterations=N,password=P]`. The outputs may be NULL. */
int password_parse(const char *value, char **ret_password, int32_t *ret_iterations, char **ret_why);
/* Replaces the passwords among a user's edits (config/config_edit.h) with credentials. If `cut`, the text had no final
 * newline, and a password is refused because it may be incomplete. */
int password_derive(GArray *edits, bool cut, char **ret_why);
