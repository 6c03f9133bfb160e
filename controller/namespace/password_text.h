#pragma once
/*
 * Passwords in the form of kafka-configs.sh: `SCRAM-SHA-512=[iterations=8192,password=P]`. Functions return 0, or an
 * errno with a reason. No reason quotes the text, because any part of a mistyped line may be the password.
 */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

enum { MAX_PASSWORD_BYTES = 1024 };

/* Does the text hold that form, or a misspelling of it? */
bool password_is_in(const char *text, size_t len);
/* Does it begin like the name of a SCRAM mechanism, however spelled? */
bool password_key_begins(const char *text, size_t len);
/* For such a text that is no valid line of a user's file. */
int password_refuse(char **ret_why);

/* `value` has its brackets. The outputs may be NULL. */
int password_parse(const char *value, char **ret_password, int32_t *ret_iterations, char **ret_why);
/* Replaces the passwords among the edits (config/config_edit.h) of a user with credentials. `cut`: the text had no
 * final newline. */
int password_derive(GArray *edits, bool cut, char **ret_why);
