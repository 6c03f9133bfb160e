#pragma once
/* What editors and Kafka's tools add to the text that is written to a node with a format. Pure. */
#include "fs/tree/bytes.h"

/* Without byte order marks, and with LF line ends. */
struct bytes *written_text_clean(const struct bytes *text);
/* For a text that was refused: a better reason than the parser's, newly allocated; NULL if there is none. */
char *written_text_why_refused(const char *text, size_t len);
