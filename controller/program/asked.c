#include "controller/program/asked.h"

#include "controller/remote/client/client.h"
#include "controller/remote/client/settings.h"

int asked_settings(const struct source *s, struct mirror *tree, GArray **ret, char **ret_why)
{
    struct client *client = NULL;
    int rc = source_client_new(s, &client, ret_why);
    if (rc == 0)
        *ret = client ? remote_settings_ask(client, tree) : g_array_new(FALSE, FALSE, sizeof(struct remote_settings));
    client_free(client);
    return rc;
}

char *asked_in_vain(const GArray *settings)
{
    GString *out = g_string_new(NULL);
    for (guint i = 0; i < settings->len; i++) {
        const struct remote_settings *s = &g_array_index(settings, struct remote_settings, i);
        if (s->why)
            g_string_append_printf(out, "%sbroker %d (%s)", out->len > 0 ? ", " : "", s->broker, s->why);
    }
    return g_string_free(out, out->len == 0);
}
