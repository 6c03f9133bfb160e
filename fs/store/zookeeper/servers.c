#include "fs/store/zookeeper/servers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/tree/path.h"

#define DEFAULT_PORT "2181"

static void server_free(gpointer arg)
{
    struct server *s = arg;
    g_free(s->host);
    g_free(s->port);
    g_free(s->name);
    g_free(s);
}

static bool is_port(const char *text)
{
    size_t len = strspn(text, "0123456789");
    return len > 0 && len <= 5 && text[len] == '\0' && atoi(text) > 0 && atoi(text) <= 65535;
}

/* "host", "host:port", "[::1]", "[::1]:port"; NULL if it is none. */
static struct server *parse_server(const char *text)
{
    bool v6 = *text == '[';
    const char *host = text + v6, *host_end = v6 ? strchr(text, ']') : text + strcspn(text, ":");
    if (!host_end || host_end == host)
        return NULL;
    const char *rest = host_end + v6;
    if (*rest != '\0' && (*rest != ':' || !is_port(rest + 1)))
        return NULL;
    struct server *s = g_new0(struct server, 1);
    s->host = g_strndup(host, (size_t)(host_end - host));
    s->port = g_strdup(*rest ? rest + 1 : DEFAULT_PORT);
    s->name = g_strdup_printf(v6 ? "[%s]:%s" : "%s:%s", s->host, s->port);
    return s;
}

int servers_parse(const char *text, struct servers *ret, char **ret_why)
{
    size_t len = strcspn(text, "/");
    g_autofree char *list = g_strndup(text, len), *chroot = g_strdup(text + len);
    while (g_str_has_suffix(chroot, "/"))
        chroot[strlen(chroot) - 1] = '\0';
    *ret = (struct servers){.list = g_ptr_array_new_with_free_func(server_free), .chroot = g_strdup(chroot)};
    if (*chroot && !path_valid(chroot))
        return explain(-EINVAL, ret_why, "%s is not a valid ZooKeeper path", chroot);
    g_auto(GStrv) names = g_strsplit(list, ",", -1);
    for (char **name = names; *name; name++) {
        struct server *s = parse_server(g_strstrip(*name));
        if (!s)
            return explain(
                    -EINVAL, ret_why, "invalid server '%s': expected zk://HOST:PORT[,HOST:PORT...][/CHROOT]", *name);
        g_ptr_array_add(ret->list, s);
    }
    if (ret->list->len > 0)
        return 0;
    return explain(-EINVAL, ret_why, "no server given: expected zk://HOST:PORT[,HOST:PORT...][/CHROOT]");
}

void servers_clear(struct servers *s)
{
    g_clear_pointer(&s->list, g_ptr_array_unref);
    g_clear_pointer(&s->chroot, g_free);
}
