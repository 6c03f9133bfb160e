#include "controller/config/logins.h"
#include <string.h>
#include "controller/config/manager_core.h"

/* Returns the value of the key with the listener's prefix if that is set, and otherwise that of the key itself. */
static const char *listener_value(struct config_manager *m, const char *listener, const char *key)
{
    g_autofree char *lower = g_ascii_strdown(listener, -1);
    g_autofree char *prefixed = g_strconcat("listener.name.", lower, ".", key, NULL);
    const char *value = dynamic_broker_text(m->broker, prefixed);
    return value ? value : dynamic_broker_text(m->broker, key);
}

bool logins_mechanisms(struct config_manager *m, const char *listener, const char *protocol, const char *ret[4])
{
    const char *known[] = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"};
    const char *list = listener_value(m, listener, "sasl.enabled.mechanisms");
    g_auto(GStrv) enabled = g_strsplit_set(list && strcmp(protocol, "SASL_PLAINTEXT") == 0 ? list : "", ", \t", -1);
    size_t n = 0;
    for (char **name = enabled; *name; name++)
        for (size_t i = 0; i < G_N_ELEMENTS(known); i++)
            if (g_strcmp0(*name, known[i]) == 0)
                ret[n++] = g_steal_pointer(&known[i]); /* A repeated name finds nothing. */
    ret[n] = NULL;
    return n > 0;
}

const char *logins_plain_jaas(struct config_manager *m, const char *listener)
{
    const char *jaas = listener_value(m, listener, "plain.sasl.jaas.config");
    return jaas ? jaas : listener_value(m, listener, "sasl.jaas.config");
}

GHashTable *logins_credential(struct config_manager *m, const char *user, const char *mechanism)
{
    GHashTable *values = g_hash_table_lookup(m->users, user);
    const char *text = values ? g_hash_table_lookup(values, mechanism) : NULL;
    return text ? g_uri_parse_params(text, -1, ",", G_URI_PARAMS_NONE, NULL) : NULL;
}
