#pragma once
/* Handles what editors and Kafka's tools add to text that is written to a config, ACL or JSON file. Pure. */
#include "fs/tree/bytes.h"

/* Returns a copy of the text without byte order marks, and with LF line ends. */
struct bytes *written_text_clean(const struct bytes *text);
/* For a text that was refused, returns a better reason than the parser's, or NULL. The caller frees it. */
char *written_text_why_refused(const char *text, size_t len);
