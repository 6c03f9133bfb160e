#pragma once
/* What the brokers of a running cluster say of themselves, for --check and --clone. */
#include "controller/program/source/source.h"

/* `*ret`: of struct remote_settings (controller/remote/client/settings.h), empty where nobody is to be asked; owned by
 * the caller. Blocks. 0, or -errno with one line: --command-config cannot be used. */
int asked_settings(const struct source *s, struct mirror *tree, GArray **ret, char **ret_why);
/* Those that could not be asked, and why: "broker 3 (HOST:PORT: it does not answer), ..."; newly allocated, NULL: none.
 */
char *asked_in_vain(const GArray *settings);
