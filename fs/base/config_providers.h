#pragma once
/*
 * Resolves the `${provider:[path:]key}` variables of a properties file, for the providers that its `config.providers`
 * lists. EnvVarConfigProvider, FileConfigProvider and DirectoryConfigProvider are built in. Pure.
 */
#include <glib.h>

struct provider_host {
    void *ctx;
    /* NULL: not set. */
    const char *(*getenv)(void *ctx, const char *name);
    /* The text of a regular file. 0, or -errno with a reason. */
    int (*read)(void *ctx, const char *file, char **ret, char **ret_why);
};

/* Changes the values of `settings` (char* -> char*, owned). A variable that cannot be resolved stays as it is, and
 * `unresolved` gets its key with the reason (both owned), which never quotes a value. 0, or -EFBIG with a reason if the
 * variables stand for more than INPUT_MAX_SETTINGS bytes. */
int config_providers_resolve(
        GHashTable *settings, const struct provider_host *host, GHashTable *unresolved, char **ret_why);
