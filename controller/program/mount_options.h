#pragma once
/* Parses the options of -o. Several of them are also long options, which options.c passes on. */
#include "controller/program/options.h"

/* These parse one option, or a comma-separated list of options, into `o`. They return 0, or -EINVAL with a reason. */
int parse_mount_option(struct options *o, const char *option, char **ret_why);
int parse_mount_options(struct options *o, const char *list, char **ret_why);

/* Returns false unless the text is a decimal number in this range. */
bool parse_option_number(const char *text, int64_t min, int64_t max, int64_t *ret);
