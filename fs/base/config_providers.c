#include "fs/base/config_providers.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/base/input.h"
#include "fs/base/properties.h"
#include "fs/base/text.h"

#define PROVIDERS "config.providers"

struct resolver {
    const struct provider_host *host;
    GHashTable *settings; /* unchanged until all values are resolved */
    GHashTable *listed;   /* names of the providers: a set */
    GHashTable *files;    /* path -> its properties */
    size_t bytes;         /* read and inserted */
};

struct variable {
    const char *provider, *path, *key; /* `path` may be empty */
};

static const char *provider_setting(const struct resolver *r, const struct variable *v, const char *name)
{
    g_autofree char *key = g_strconcat(PROVIDERS ".", v->provider, ".", name, NULL);
    return g_hash_table_lookup(r->settings, key);
}

static int from_env(struct resolver *r, const struct variable *v, char **ret, char **ret_why)
{
    const char *allowed = provider_setting(r, v, "param.allowlist.pattern");
    if (*v->path)
        return explain(-EINVAL, ret_why, "the env provider takes no path");
    g_autofree char *pattern = allowed ? g_strconcat("\\A(?:", allowed, ")\\z", NULL) : NULL;
    g_autoptr(GRegex) regex = pattern ? g_regex_new(pattern, G_REGEX_RAW, 0, NULL) : NULL;
    if (pattern && (!regex || !g_regex_match(regex, v->key, 0, NULL)))
        return explain(-EACCES, ret_why, "allowlist.pattern does not allow it");
    *ret = g_strdup(r->host->getenv(r->host->ctx, v->key));
    return *ret ? 0 : explain(-ENOENT, ret_why, "the environment variable is not set");
}

static bool is_allowed(const char *allowed_paths, const char *path)
{
    if (!allowed_paths || !*allowed_paths)
        return true;
    g_auto(GStrv) dirs = g_strsplit(allowed_paths, ",", -1);
    g_autofree char *normal = g_canonicalize_filename(path, "/");
    for (char **dir = dirs; *dir && g_path_is_absolute(path); dir++) {
        g_autofree char *top = g_canonicalize_filename(g_strstrip(*dir), "/");
        size_t len = strcmp(top, "/") == 0 ? 0 : strlen(top);
        if (**dir == '/' && strncmp(normal, top, len) == 0 && (normal[len] == '/' || normal[len] == '\0'))
            return true;
    }
    return false;
}

static int check_path(const struct resolver *r, const struct variable *v, char **ret_why)
{
    if (!*v->path)
        return explain(-EINVAL, ret_why, "expected ${PROVIDER:PATH:KEY}");
    if (!is_allowed(provider_setting(r, v, "param.allowed.paths"), v->path))
        return explain(-EACCES, ret_why, "allowed.paths does not allow it");
    return 0;
}

static int from_file(struct resolver *r, const struct variable *v, char **ret, char **ret_why)
{
    int rc = check_path(r, v, ret_why);
    if (rc == 0 && !g_hash_table_contains(r->files, v->path)) {
        g_autofree char *text = NULL;
        g_autoptr(GHashTable) pairs = properties_new();
        rc = r->host->read(r->host->ctx, v->path, &text, ret_why);
        r->bytes += rc == 0 ? strlen(text) : 0;
        if (rc == 0)
            rc = properties_parse(text, strlen(text), pairs, ret_why);
        if (rc == 0)
            g_hash_table_insert(r->files, g_strdup(v->path), g_steal_pointer(&pairs));
    }
    if (rc < 0)
        return rc;
    *ret = g_strdup(g_hash_table_lookup(g_hash_table_lookup(r->files, v->path), v->key));
    return *ret ? 0 : explain(-ENOENT, ret_why, "the file has no such key");
}

static int from_directory(struct resolver *r, const struct variable *v, char **ret, char **ret_why)
{
    int rc = check_path(r, v, ret_why);
    if (rc < 0)
        return rc;
    if (strchr(v->key, '/'))
        return explain(-EINVAL, ret_why, "the key must be the name of a file in that directory");
    g_autofree char *file = g_build_filename(v->path, v->key, NULL);
    return r->host->read(r->host->ctx, file, ret, ret_why);
}

static const struct {
    const char *class;
    int (*get)(struct resolver *r, const struct variable *v, char **ret, char **ret_why);
} built_in[] = {
        {"org.apache.kafka.common.config.provider.EnvVarConfigProvider", from_env},
        {"org.apache.kafka.common.config.provider.FileConfigProvider", from_file},
        {"org.apache.kafka.common.config.provider.DirectoryConfigProvider", from_directory},
};

static int look_up(struct resolver *r, const struct variable *v, char **ret, char **ret_why)
{
    if (!g_hash_table_contains(r->listed, v->provider))
        return explain(-ENOENT, ret_why,
                PROVIDERS " does not list this provider (spaces in that list count as part of a name)");
    g_autofree char *class = g_strdup(provider_setting(r, v, "class"));
    if (!class)
        return explain(-ENOENT, ret_why, PROVIDERS ".%s.class is not set", text_clip(v->provider));
    g_strstrip(class);
    for (size_t i = 0; i < G_N_ELEMENTS(built_in); i++)
        if (strcmp(class, built_in[i].class) == 0)
            return built_in[i].get(r, v, ret, ret_why);
    return explain(
            -EOPNOTSUPP, ret_why, "%s is not one of Kafka's env, file and directory providers", text_clip(class));
}

/* Other text of this form may be part of a password. */
static bool names_provider(const struct resolver *r, const char *name)
{
    static const char *const usual[] = {"env", "file", "directory", "dir", NULL};
    return g_hash_table_contains(r->listed, name) || g_strv_contains(usual, name);
}

/* `text` is `${...}`. Keeps the first reason. */
static void append_resolved(struct resolver *r, GString *out, const char *text, size_t len, char **first_why)
{
    g_autofree char *inner = g_strndup(text + 2, len - 3), *value = NULL, *why = NULL;
    g_auto(GStrv) parts = g_strsplit(inner, ":", 3);
    if (parts[0] && parts[1] && names_provider(r, parts[0])) {
        struct variable v = {parts[0], parts[2] ? parts[1] : "", parts[2] ? parts[2] : parts[1]};
        if (look_up(r, &v, &value, &why) < 0 && !*first_why)
            *first_why = g_strdup_printf("cannot resolve ${%s}: %s", text_clip(inner), why);
    }
    r->bytes += value ? strlen(value) : 0;
    g_string_append_len(out, value ? value : text, value ? -1 : (gssize)len);
}

/* What a variable stands for is not searched for variables. */
static char *resolve_value(struct resolver *r, const char *text, char **ret_why)
{
    GString *out = g_string_new(NULL);
    const char *start, *end;
    while (r->bytes <= INPUT_MAX_SETTINGS && (start = strstr(text, "${")) && (end = strchr(start, '}'))) {
        g_string_append_len(out, text, start - text);
        append_resolved(r, out, start, (size_t)(end + 1 - start), ret_why);
        text = end + 1;
    }
    return g_string_free(g_string_append(out, text), FALSE);
}

int config_providers_resolve(
        GHashTable *settings, const struct provider_host *host, GHashTable *unresolved, char **ret_why)
{
    const char *list = g_hash_table_lookup(settings, PROVIDERS);
    g_auto(GStrv) names = g_strsplit(list ? list : "", ",", -1);
    g_autoptr(GHashTable) listed = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) resolved = properties_new();
    g_autoptr(GHashTable) files =
            g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_hash_table_unref);
    struct resolver r = {.host = host, .settings = settings, .listed = listed, .files = files};
    for (char **name = names; *name; name++)
        g_hash_table_add(listed, *name); /* Kafka does not trim them */

    GHashTableIter it;
    gpointer key, value;
    g_hash_table_iter_init(&it, settings);
    while (g_hash_table_iter_next(&it, &key, &value)) {
        char *why = NULL;
        if (strstr(value, "${"))
            g_hash_table_insert(resolved, g_strdup(key), resolve_value(&r, value, &why));
        if (why)
            g_hash_table_replace(unresolved, g_strdup(key), why);
    }
    if (r.bytes > INPUT_MAX_SETTINGS)
        return explain(-EFBIG, ret_why, "the values from config providers exceed the limit of %zu MiB",
                INPUT_MAX_SETTINGS >> 20);
    g_hash_table_iter_init(&it, resolved);
    while (g_hash_table_iter_next(&it, &key, &value)) {
        g_hash_table_iter_steal(&it);
        g_hash_table_replace(settings, key, value);
    }
    return 0;
}
