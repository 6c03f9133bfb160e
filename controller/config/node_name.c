#include "controller/config/node_name.h"

#include <string.h>
#include "controller/config/entity.h"
#include "controller/config/sanitizer.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* Kafka refuses an empty resource name, so it must not take the node of a likely one, such as `%`. */
#define RESOURCE_EMPTY_NAME "%(empty)"

/* NULL: `text` has a bad escape. */
static char *decode(const char *text)
{
    g_autofree char *bytes = NULL;
    size_t len;
    if (!sanitizer_desanitize(text, &bytes, &len))
        return NULL;
    GString *name = g_string_sized_new(len);
    for (const char *part = bytes; part <= bytes + len; part += strlen(part) + 1) {
        g_autofree char *valid = g_utf8_make_valid(part, -1);
        g_string_append_printf(name, "%s%s", part == bytes ? "" : TEXT_NUL, valid);
    }
    return g_string_free(name, FALSE);
}

/* ---- resources ---- */

static char *encode_resource(const char *name)
{
    return *name ? sanitizer_node_name(name, strlen(name)) : g_strdup(RESOURCE_EMPTY_NAME);
}

/* The other name that encode_resource() turns into `node`; NULL: there is none. */
static char *decode_resource(const char *node)
{
    if (!strchr(node, '%'))
        return NULL;
    g_autofree char *name = strcmp(node, RESOURCE_EMPTY_NAME) == 0 ? g_strdup("") : decode(node);
    g_autofree char *again = name ? encode_resource(name) : NULL;
    return g_strcmp0(again, node) == 0 ? g_steal_pointer(&name) : NULL;
}

/* Is it a name that no znode can have, encoded any number of times? */
static bool must_be_encoded(const char *name)
{
    g_autofree char *inner = NULL;
    while (name && path_valid_name(name)) {
        G_GNUC_UNUSED g_autofree char *outer = inner;
        name = inner = decode_resource(name);
    }
    return name != NULL;
}

char *resource_node_name(const char *name)
{
    return must_be_encoded(name) ? encode_resource(name) : g_strdup(name);
}

char *resource_real_name(const struct dialect *d, const char *node)
{
    g_autofree char *name = d->escaped_names ? decode_resource(node) : NULL;
    return name && must_be_encoded(name) ? g_steal_pointer(&name) : g_strdup(node);
}

/* People mean a plus, which Kafka would read as a space. */
static char *encode_plus(const char *typed)
{
    g_auto(GStrv) pieces = g_strsplit(typed, "+", -1);
    return g_strjoinv("%2B", pieces);
}

char *resource_meant_node(const char *node)
{
    g_autofree char *with_plus = encode_plus(node), *name = must_be_encoded(node) ? NULL : decode(with_plus);
    return name && !path_valid_name(name) ? encode_resource(name) : NULL;
}

/* ---- users and client ids ---- */

char *quota_node_name(const char *name)
{
    return name && *name ? sanitizer_node_name(name, strlen(name)) : g_strdup(name ? QUOTA_EMPTY_NAME : ENTITY_DEFAULT);
}

char *quota_real_name(const char *node)
{
    if (strcmp(node, ENTITY_DEFAULT) == 0)
        return NULL;
    char *name = strcmp(node, QUOTA_EMPTY_NAME) == 0 ? g_strdup("") : decode(node);
    return name ? name : g_strdup(node);
}

char *quota_typed_node(const struct dialect *d, const char *typed)
{
    if (d->escaped_names && strcmp(typed, QUOTA_EMPTY_NAME) == 0)
        return g_strdup(typed);
    g_autofree char *with_plus = encode_plus(typed);
    char *canonical = sanitizer_canonical(with_plus);
    return canonical ? canonical : sanitizer_node_name(typed, strlen(typed));
}
