/*
 * One reading: which requests its parts need, and in which order.
 *
 * A broker serves the requests of a connection one by one. So a reading sends them all at once: ApiVersions, the
 * questions to the controller, ApiVersions again, and those of the parts. The responses then show whether waiting would
 * have changed nothing: the broker is still the one to read, and had reached the controller's offset before it
 * described the parts. If not, the parts are requested again.
 */
#include <errno.h>
#include <string.h>
#include "controller/remote/bootstrap/reader_core.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

enum part_kind { OF_SLICE, OF_TOPICS, OF_NAMED_TOPICS, OF_BROKERS, OF_LISTED, OF_QUOTAS, OF_ACLS };

struct part_reading {
    const struct part *part;
    enum part_kind kind;
    char *name;          /* of the one topic or broker; NULL: all */
    sent_requests *sent; /* NULL: not yet */
    int64_t sent_ms;
};

struct batch {
    struct reader *reader;
    struct part_reading *parts;
    guint n;
    bool current, needs_moves;
    bool is_guess;                      /* The broker was not compared with the others. */
    Request *moves, *quorum, *versions; /* NULL: not needed, or taken */
};

/* ---- one part ---- */

static bool needs_moves(const char *path)
{
    return !path_is_under(path, "/config") && !g_str_has_prefix(path, "/kafka-acl");
}

static bool is_unread(const struct reader *r, const struct part *p)
{
    g_autofree char *of_topic = p->topics && p->topics->len > 0 ? path_join(p->path, p->topics->pdata[0]) : NULL;
    return tree_is_unread(r->config.mirror, of_topic ? of_topic : p->path);
}

/* An unread directory is read as a whole, so that it never has only some of its files. */
static struct part_reading classify(const struct reader *r, const struct part *p)
{
    g_autofree char *name = path_component(p->path, 2);
    bool names_topic = path_is_under(p->path, PART_TOPICS) || path_is_under(p->path, PART_TOPIC_CONFIGS);
    if (p->topics)
        return (struct part_reading){.part = p, .kind = strcmp(p->path, PART_TOPICS) == 0 ? OF_NAMED_TOPICS : OF_SLICE};
    if (names_topic && name && !topic_name_why_bad(name))
        return (struct part_reading){.part = p, .kind = OF_TOPICS, .name = g_steal_pointer(&name)};
    if (names_topic || needs_moves(p->path))
        return (struct part_reading){.part = p, .kind = OF_TOPICS};
    if (path_is_under(p->path, "/config/brokers"))
        return (struct part_reading){
                .part = p, .kind = OF_BROKERS, .name = is_unread(r, p) ? NULL : g_steal_pointer(&name)};
    if (path_is_under(p->path, "/config/groups") || path_is_under(p->path, "/config/client-metrics"))
        return (struct part_reading){.part = p, .kind = OF_LISTED};
    return (struct part_reading){.part = p, .kind = path_is_under(p->path, "/config") ? OF_QUOTAS : OF_ACLS};
}

static void send_part(struct reader *r, struct part_reading *p)
{
    const GPtrArray *topics = p->part->topics;
    p->sent = g_ptr_array_new();
    p->sent_ms = monotonic_ms();
    switch (p->kind) {
    case OF_SLICE:
        g_ptr_array_add(p->sent, topic_configs_send(r, (const char *const *)topics->pdata, topics->len));
        break;
    case OF_TOPICS:
        if (p->name && r->skips_configs && needs_moves(p->part->path))
            send_bare_topic(r, p->name, p->sent);
        else
            send_topics(r, p->name, p->sent);
        break;
    case OF_NAMED_TOPICS:
        send_named_topics(r, topics, p->sent);
        break;
    case OF_BROKERS:
        reader_send(r, p->sent, metadata_request(), SMALL_TIMEOUT_MS);
        send_broker_configs(r, p->name, p->sent);
        break;
    case OF_LISTED:
        send_config_lists(r, p->sent);
        break;
    case OF_QUOTAS:
        send_quotas(r, p->sent);
        break;
    case OF_ACLS:
        send_acls(r, p->part->path, p->sent);
        break;
    }
}

static int read_broker_part(struct reader *r, const struct part_reading *p, char **ret_why)
{
    int err = read_live_brokers(r, p->sent->pdata[0], ret_why);
    if (err == 0 || !r->loaded)
        read_broker_configs(r, p->name, p->sent);
    return err;
}

static int read_part(struct reader *r, const struct part_reading *p, char **ret_why)
{
    const char *path = p->part->path;
    switch (p->kind) {
    case OF_SLICE:
        return topic_configs_receive(r, p->sent->pdata[0], ret_why);
    case OF_TOPICS:
        return read_topics(r, p->name, p->sent, needs_moves(path) && omission_of(r, REASSIGN_PARTITIONS) == 0, ret_why);
    case OF_NAMED_TOPICS:
        return read_named_topics(r, p->sent->pdata[0], ret_why);
    case OF_BROKERS:
        return read_broker_part(r, p, ret_why);
    case OF_LISTED:
        return read_listed_configs(r, p->sent, ret_why);
    case OF_QUOTAS:
        return read_quotas(r, path, p->sent, ret_why);
    default:
        return read_acls(r, path, p->sent, ret_why);
    }
}

static void publish_part(struct reader *r, int64_t sent_ms)
{
    update_publish(&r->update);
    for (guint i = 0; i < r->just_read->len; i++)
        ages_note(r->ages, r->just_read->pdata[i], sent_ms);
    g_ptr_array_set_size(r->just_read, 0);
    if (r->config.part_read)
        r->config.part_read(r->config.ctx);
}

/* ---- all parts ---- */

static void send_parts(struct batch *b)
{
    if (b->reader->needs_probe) {
        g_autoptr(Request) probe = access_probe_request(b->reader->config.mirror);
        b->reader->needs_probe = !connection_call(&b->reader->connection, probe, SMALL_TIMEOUT_MS);
    }
    for (guint i = 0; i < b->n; i++)
        if (!b->parts[i].sent)
            send_part(b->reader, &b->parts[i]);
}

static void drop_parts(struct batch *b)
{
    for (struct part_reading *p = b->parts; p < b->parts + b->n; p++) {
        for (guint i = 0; p->sent && i < p->sent->len; i++)
            connection_abandon(&b->reader->connection, p->sent->pdata[i]);
        g_clear_pointer(&p->sent, g_ptr_array_unref);
    }
}

static void drop_all(struct batch *b)
{
    struct connection *c = &b->reader->connection;
    connection_abandon(c, g_steal_pointer(&b->moves));
    connection_abandon(c, g_steal_pointer(&b->quorum));
    connection_abandon(c, g_steal_pointer(&b->versions));
    drop_parts(b);
}

/* An error of a part replaces that of the controller, without which brokers still answer. */
static void read_parts(struct batch *b, struct reading *ret)
{
    bool failed = false;
    ret->connected = true;
    send_parts(b);
    for (const struct part_reading *p = b->parts; p < b->parts + b->n; p++) {
        g_autofree char *why = NULL;
        b->reader->is_late = is_unread(b->reader, p->part);
        int err = read_part(b->reader, p, &why);
        b->reader->is_late = false;
        publish_part(b->reader, p->sent_ms);
        if (err == ETIMEDOUT && needs_moves(p->part->path)) /* only Metadata is required */
            ret->connected = false;
        if (err == 0 || failed)
            continue;
        failed = true;
        g_free(ret->why);
        ret->err = err;
        ret->why = g_steal_pointer(&why);
    }
}

/* ---- the controller ---- */

/* Brokers log each refused request, so polls do not repeat one, and neither does --cat. */
static bool is_worth_asking(const struct batch *b, const char *subject)
{
    int err = omission_of(b->reader, subject);
    return (b->current && !b->reader->config.scope) || (err != EACCES && err != EOPNOTSUPP);
}

static Request *send_small(struct connection *c, Request *request)
{
    connection_send(c, c->broker, request, SMALL_TIMEOUT_MS);
    return request;
}

/* The moves come first: once one has ended, the Metadata after the barrier shows its result. */
static void send_to_controller(struct batch *b)
{
    struct connection *c = &b->reader->connection;
    if (b->needs_moves && is_worth_asking(b, REASSIGN_PARTITIONS))
        b->moves = send_moves(b->reader);
    if (c->kraft && (b->current || b->needs_moves) && is_worth_asking(b, "/controller"))
        b->quorum = send_small(c, describe_quorum_request());
    if (b->quorum && b->current)
        b->versions = send_small(c, api_versions_request());
}

/* Requests would time out behind one that waits for a missing controller. In ZooKeeper mode the moves can come from
 * another broker than the parts, so no connection keeps their order. */
static bool may_send_parts_ahead(const struct batch *b)
{
    const struct connection *c = &b->reader->connection;
    if (!b->moves && !b->quorum)
        return true;
    if (b->reader->controller_is_silent)
        return false;
    return !b->moves || connection_leads_to(c, c->broker, b->moves);
}

/* False: the parts must be requested after this. */
static bool await_controller(struct batch *b, struct reading *ret)
{
    struct reader *r = b->reader;
    struct connection *c = &r->connection;
    g_autofree char *why = NULL;
    int64_t offset = -1;
    if (!b->moves && !b->quorum)
        return true;
    if (b->moves)
        read_moves(r, g_steal_pointer(&b->moves), &why);
    if (b->quorum && !why)
        read_quorum(r, b->quorum, &offset, &why);
    r->controller_is_silent = why != NULL;
    if (why) {
        if (b->quorum) /* It may hang too, and the parts would then time out behind it. */
            request_wait(b->quorum);
        ret->err = explain(ETIMEDOUT, &ret->why, "the controller does not answer (%s)", why);
        return false;
    }
    if (!b->versions || offset < 0)
        return true;
    if (!connection_confirm(c, g_steal_pointer(&b->versions))) {
        ret->err = explain(ETIMEDOUT, &ret->why, "%s", c->versions->why ?: "the broker has just restarted");
        return false;
    }
    bool was_current = c->offset < 0 || c->offset >= offset;
    ret->err = connection_await_offset(c, offset, &ret->why);
    ret->confirmed = ret->err == 0 && c->offset >= offset;
    return was_current;
}

/* ---- the whole ---- */

static void send_batch(struct batch *b)
{
    send_to_controller(b);
    if (may_send_parts_ahead(b))
        send_parts(b);
}

/* 0, or an errno with a reason if no broker can be read. */
static int begin_batch(struct batch *b, char **ret_why)
{
    struct reader *r = b->reader;
    struct connection *c = &r->connection;
    if (r->config.scope && b->current && c->brokers->len == 0) {
        int err = connection_guess(c, ret_why);
        if (err != 0)
            return err;
        b->is_guess = c->broker >= 0;
        if (b->is_guess)
            read_roots(r);
    }
    if (c->broker >= 0) {
        Request *versions = send_small(c, api_versions_request());
        send_batch(b);
        if (connection_confirm(c, versions))
            return 0;
        drop_all(b);
        c->broker = -1;
        b->is_guess = false;
    }
    int err = connection_ensure(c, ret_why);
    if (err != 0)
        return err;
    if (!mirror_exists(r->config.mirror, c->kraft ? "/kraft" : "/brokers"))
        read_roots(r);
    send_batch(b);
    return 0;
}

static struct reading read_once(struct batch *b)
{
    struct connection *c = &b->reader->connection;
    struct reading ret = {0};
    c->work_us = 0;
    ret.err = begin_batch(b, &ret.why);
    if (ret.err != 0)
        return ret;
    int64_t before_us = c->work_us;
    if (!await_controller(b, &ret))
        drop_parts(b);
    if (b->is_guess && !ret.confirmed) { /* The second try chooses the broker with the newest metadata. */
        b->is_guess = false;
        drop_all(b);
        ret.err = ETIMEDOUT;
        return ret;
    }
    int64_t controller_us = c->work_us - before_us;
    read_parts(b, &ret);
    drop_all(b);
    ret.broker = c->broker;
    /* The controller's responses are small. If they take longer than the rest, the broker has waited for an election or
     * a restart, which must not postpone the next poll. */
    int64_t broker_us = c->work_us - controller_us;
    ret.work_us = broker_us + MIN(controller_us, broker_us);
    return ret;
}

struct reading reader_read(struct reader *r, const struct part *const *parts, guint n, bool current)
{
    g_autofree struct part_reading *readings = g_new(struct part_reading, n);
    struct batch b = {.reader = r, .parts = readings, .n = n, .current = current};
    for (guint i = 0; i < n; i++) {
        readings[i] = classify(r, parts[i]);
        b.needs_moves |= needs_moves(parts[i]->path) && !parts[i]->topics;
    }
    struct reading ret = read_once(&b);
    if (ret.err == ETIMEDOUT && r->connection.broker >= 0) {
        /* The broker may be cut off from the cluster, or the controller may have moved. */
        r->connection.broker = -1;
        g_free(ret.why);
        ret = read_once(&b);
    }
    for (guint i = 0; i < n; i++)
        g_free(readings[i].name);
    return ret;
}
