#include "controller/server/entities.h"
#include <string.h>
#include "controller/config/node_name.h"
#include "controller/config/sanitizer.h"

const char *entity_in_tree(const struct call *call, const char *name)
{
    bool as_zookeeper = name && !call->server->admin.dialect.escaped_names;
    g_autofree char *text = as_zookeeper ? sanitizer_sanitize(name, strlen(name)) : quota_node_name(name);
    return call_text(call, text);
}

const char *entity_ip_in_tree(const struct call *call, const char *name)
{
    g_autofree char *text = name && call->server->admin.dialect.escaped_names ? resource_node_name(name) : NULL;
    return text ? call_text(call, text) : entity_in_tree(call, name);
}

const char *entity_name(const struct call *call, const char *in_tree)
{
    g_autofree char *name = quota_real_name(in_tree);
    return call_text(call, name);
}

const char *entity_path(const struct call *call, const struct quota_entity *e)
{
    if (e->ip)
        return e->user || e->client ? NULL : call_format(call, "ips/%s", e->ip);
    if (e->user && e->client)
        return call_format(call, "users/%s/clients/%s", e->user, e->client);
    return e->user     ? call_format(call, "users/%s", e->user)
           : e->client ? call_format(call, "clients/%s", e->client)
                       : NULL;
}
