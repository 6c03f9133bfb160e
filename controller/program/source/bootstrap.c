#include "controller/program/source/bootstrap.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/remote/bootstrap/poller.h"
#include "controller/remote/bootstrap/schedule.h"
#include "controller/remote/client/client.h"
#include "controller/program/source/ensemble.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/net/settings.h"
#include "fs/store/tree_text.h"
#include "fs/tree/path.h"

#define SCHEME "kafka://"

static char *probe(const struct source_options *o)
{
    return g_str_has_prefix(o->source, SCHEME) ? g_strdup(o->source) : NULL;
}

/* Kafka's clients accept a protocol before each server, and ignore it. Text with a space or `#` is no protocol: in
 * `a:1 # was SSL://b:1`, dropping it would lead to the cluster that the user has commented out. */
static const char *without_protocol(const char *server)
{
    const char *end = strstr(server, "://");
    if (!end || server + strcspn(server, " \t#") < end)
        return server;
    return end + strlen("://");
}

static char *url_of(const char *servers)
{
    g_auto(GStrv) all = g_strsplit(servers, ",", -1);
    GString *url = g_string_new(SCHEME);
    for (char **server = all; *server; server++) {
        g_strstrip(*server);
        if (**server && url->len > strlen(SCHEME))
            g_string_append_c(url, ',');
        g_string_append(url, without_protocol(*server));
    }
    return g_string_free(url, FALSE);
}

/* Without a host, the servers are those of the properties file. */
static int complete(struct source *s, char **ret_why)
{
    const char *file = s->options.command_config;
    if (strcmp(s->name, SCHEME) != 0)
        return 0;
    if (!file)
        return explain(-EINVAL, ret_why,
                "no bootstrap server given: use kafka://HOST[:PORT][,HOST[:PORT]...], or --command-config=FILE with "
                "bootstrap.servers");
    int rc = settings_read(file, &s->client_settings, ret_why);
    if (rc < 0)
        return rc;
    const char *key = "bootstrap.servers";
    if (!g_hash_table_contains(s->client_settings, key)) /* librdkafka has a second name for it. */
        key = "metadata.broker.list";
    const char *servers = g_hash_table_lookup(s->client_settings, key);
    g_free(s->name);
    s->name = url_of(servers ? servers : "");
    s->origin = g_strdup_printf("%s in %s", key, file);
    if (strcmp(s->name, SCHEME) == 0)
        return explain(-EINVAL, ret_why,
                "no bootstrap server given: %s has no bootstrap.servers. Add it, or use kafka://HOST[:PORT]", file);
    return 0;
}

static int check(const struct source *s, char **ret_why)
{
    const struct source_options *o = &s->options;
    if (o->raw)
        return explain(
                -EINVAL, ret_why, "-o raw writes znodes, and kafka:// has none. -o noguard turns the guards off");
    if (o->listener)
        return explain(-EINVAL, ret_why, "-o listener does not apply to kafka://: the port selects the listener");
    if (o->zk_tls_file || o->zk_auth_file)
        return explain(-EINVAL, ret_why,
                "kafka:// does not use ZooKeeper: pass credentials and TLS settings with --command-config=FILE");
    return ensemble_check(s, ret_why);
}

/* ---- without a mount ---- */

static void apply(void *mirror, struct commit *commit)
{
    mirror_apply(mirror, commit);
}

static void visit_tree(struct mirror *m, const char *path, const struct source_reader *reader)
{
    g_autoptr(GPtrArray) children = mirror_children(m, path);
    g_autoptr(Bytes) data = NULL;
    struct zstat stat;
    mirror_get(m, path, &data, &stat);
    if (!tree_text_can_hold(data))
        return;
    /* The cluster tells no times or versions. Constant ones make equal clusters give equal dumps. */
    stat = (struct zstat){
            .czxid = 1, .mzxid = 1, .pzxid = 1, .cversion = stat.cversion, .ephemeral_owner = stat.ephemeral_owner};
    reader->visit(reader->arg, path, data, &stat);
    for (guint i = 0; i < children->len; i++) {
        g_autofree char *child = path_join(path, children->pdata[i]);
        visit_tree(m, child, reader);
    }
}

/* What a cluster does not offer, and a dead broker's settings, do not make the result incomplete. */
static int report_omissions(const struct source *s, const struct reader *r, bool is_quiet, char **ret_why)
{
    g_autoptr(GPtrArray) all = reader_omissions(r);
    unsigned missing = 0;
    for (guint i = 0; i < all->len; i++) {
        const struct omission *o = all->pdata[i];
        g_autofree char *text = g_strdup_printf("%s: %s", o->subject, o->why);
        g_autoptr(GString) line = g_string_new(NULL);
        text_append_printable(line, text, strlen(text));
        if (!is_quiet)
            fprintf(stderr, "kafkafs: left out %s\n", line->str);
        missing += o->err == EACCES || o->err == ETIMEDOUT;
    }
    return missing == 0 ? 0
                        : explain(-EUCLEAN, ret_why, "%s: %u %s could not be read", s->name, missing,
                                  missing == 1 ? "part" : "parts");
}

static int read_once(const struct source *s, const struct source_reader *visitor, char **ret_why)
{
    const struct source_options *o = &s->options;
    struct mirror *m = mirror_new(NULL, NULL);
    struct reader_config config = {.servers = s->name + strlen(SCHEME),
            .origin = s->origin,
            .cluster_id = o->cluster_id,
            .mirror = m,
            .ctx = m,
            .publish = apply};
    struct reader *reader = NULL;
    int rc = source_client_new(s, &config.client, ret_why);
    if (rc == 0)
        rc = reader_open(&config, &reader, ret_why);
    if (rc == 0) {
        visit_tree(m, "/", visitor);
        rc = report_omissions(s, reader, visitor->is_repeated, ret_why);
    }
    reader_close(reader);
    client_free(config.client);
    mirror_free(m);
    return rc;
}

/* ---- mounted ---- */

struct mounted {
    struct poller *poller;
    struct client *client;
};

static int open_mount(
        struct source *s, const struct source_mount *mount, const struct store_config *config, char **ret_why)
{
    struct mounted *m = s->state = g_new(struct mounted, 1);
    int64_t refresh_ms = s->options.refresh_ms < 0 ? DEFAULT_REFRESH_MS : s->options.refresh_ms;
    m->poller = poller_new(&(struct poller_config){
            .servers = s->name + strlen(SCHEME),
            .origin = s->origin,
            .cluster_id = s->options.cluster_id,
            .scope = s->scope,
            .refresh_ms = s->scope ? 0 : refresh_ms,
            .client = mount->client,
            .mirror = mount->mirror,
            .settle = mount->settle,
            .events = mount->events,
            .errors = mount->errors,
            .store = *config,
    });
    if (s->defers_settings)
        poller_defer_settings(m->poller, s->polls_at_once);
    m->client = mount->client;
    s->store = poller_store(m->poller);
    s->poller = m->poller;
    return 0;
}

static char *status(const struct source *s)
{
    const struct mounted *m = s->state;
    return ensemble_add_user(poller_status(m->poller), "logged in as", client_user(m->client));
}

static struct source_health health(const struct source *s)
{
    return poller_health(((struct mounted *)s->state)->poller);
}

static void free_mount(void *mounted)
{
    struct mounted *m = mounted;
    poller_free(m->poller);
    g_free(m);
}

const struct source_ops bootstrap_source_ops = {
        .kind = {.writable = true, .live = true, .remote_brokers = true, .polled = true},
        .probe = probe,
        .complete = complete,
        .check = check,
        .open = open_mount,
        .read = read_once,
        .status = status,
        .health = health,
        .free = free_mount,
};
