#pragma once
/* A small cluster as plain numbers, its tree, and what a plan does to it. */
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/admin/plans/plans.h"

enum { MAX_BROKERS = 12, MAX_PARTITIONS = 400 };
enum condition { USABLE, CORDONED, DOWN };
#define AUTO_DRAFT __attribute__((cleanup(draft_clear))) struct draft

struct partition {
    int topic, id, n, leader;
    int on[MAX_BROKERS];
    unsigned isr;  /* a bit for each broker */
    int64_t bytes; /* a replica that is out of sync has a quarter of them */
};

struct cluster {
    int n_brokers, n_partitions;
    int rack[MAX_BROKERS]; /* 0: none */
    enum condition condition[MAX_BROKERS];
    int64_t disk[MAX_BROKERS];                   /* its size; 0: plenty */
    unsigned silent;                             /* a bit for each broker that reports no log dirs */
    struct partition partitions[MAX_PARTITIONS]; /* those of a topic are adjacent */
};

#define EACH_BROKER(b, c) for (int(b) = 0; (b) < (c)->n_brokers; (b)++)
#define EACH_PARTITION(p, c)                                                                                           \
    for (typeof (&(c)->partitions[0])(p) = (c)->partitions; (p) < (c)->partitions + (c)->n_partitions; (p)++)

static unsigned set_of(const struct partition *p)
{
    unsigned set = 0;
    for (int k = 0; k < p->n; k++)
        set |= 1U << p->on[k];
    return set;
}

static bool holds(const struct partition *p, int broker)
{
    return set_of(p) >> broker & 1;
}

/* All replicas are in sync, and the first leads. */
static struct partition *add(struct cluster *c, int topic, int n, const int *on)
{
    struct partition *p = &c->partitions[c->n_partitions++];
    *p = (struct partition){topic, p > c->partitions && p[-1].topic == topic ? p[-1].id + 1 : 0, n, .leader = on[0]};
    memcpy(p->on, on, n * sizeof(int));
    p->isr = set_of(p);
    return p;
}

#define ADD(c, topic, ...) add(c, topic, G_N_ELEMENTS(((int[]){__VA_ARGS__})), (int[]){__VA_ARGS__})

/* ---- its tree ---- */

G_GNUC_PRINTF(3, 4) static void put(struct mirror *m, const char *text, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *path = g_strdup_vprintf(fmt, args);
    va_end(args);
    g_autoptr(Bytes) data = text ? bytes_new(text, strlen(text)) : NULL;
    mirror_load(m, path, data, &(struct zstat){0});
}

static void put_state(struct mirror *m, const struct partition *p)
{
    g_autoptr(GString) text = g_string_new(NULL);
    g_string_printf(
            text, "{\"controller_epoch\":1,\"leader\":%d,\"version\":1,\"leader_epoch\":0,\"isr\":[", p->leader);
    for (int k = 0, n = 0; k < p->n; k++)
        if (p->isr >> p->on[k] & 1)
            g_string_append_printf(text, "%s%d", n++ > 0 ? "," : "", p->on[k]);
    put(m, NULL, "/brokers/topics/t%d/partitions/%d", p->topic, p->id);
    put(m, g_string_append(text, "]}")->str, "/brokers/topics/t%d/partitions/%d/state", p->topic, p->id);
}

static void put_topic(struct mirror *m, const struct cluster *c, int topic)
{
    g_autoptr(GString) text = g_string_new("{\"version\":1,\"partitions\":{");
    EACH_PARTITION (p, c) {
        if (p->topic != topic)
            continue;
        g_string_append_printf(text, "%s\"%d\":[", p->id > 0 ? "," : "", p->id);
        for (int k = 0; k < p->n; k++)
            g_string_append_printf(text, "%s%d", k > 0 ? "," : "", p->on[k]);
        g_string_append_c(text, ']');
    }
    put(m, g_string_append(text, "}}")->str, "/brokers/topics/t%d", topic);
    put(m, NULL, "/brokers/topics/t%d/partitions", topic);
}

static struct mirror *tree_of(const struct cluster *c)
{
    static const char *const roots[] = {
            "admin", "admin/delete_topics", "brokers", "brokers/ids", "brokers/topics", "config", "config/brokers"};
    struct mirror *m = mirror_new(NULL, NULL);
    for (size_t i = 0; i < G_N_ELEMENTS(roots); i++)
        put(m, NULL, "/%s", roots[i]);
    EACH_BROKER (b, c) {
        g_autofree char *rack = c->rack[b] ? g_strdup_printf(",\"rack\":\"r%d\"", c->rack[b]) : g_strdup("");
        g_autofree char *text = g_strdup_printf("{\"version\":3,\"endpoints\":[\"PLAINTEXT://b:1\"]%s}", rack);
        if (c->condition[b] != DOWN)
            put(m, text, "/brokers/ids/%d", b);
        if (c->condition[b] == CORDONED)
            put(m, "{\"version\":1,\"config\":{\"cordoned.log.dirs\":\"*\"}}", "/config/brokers/%d", b);
    }
    EACH_PARTITION (p, c) {
        if (p->id == 0)
            put_topic(m, c, p->topic);
        put_state(m, p);
    }
    return m;
}

typedef struct mirror Mirror;
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Mirror, mirror_free)

/* ---- its sizes ---- */

static int64_t disk_of(const struct cluster *c, int broker)
{
    return c->disk[broker] ? c->disk[broker] : INT64_C(1) << 40;
}

static int64_t log_bytes(const struct partition *p, int broker)
{
    return p->isr >> broker & 1 ? p->bytes : p->bytes / 4;
}

/* When all its replicas are in sync. */
static int64_t bytes_on(const struct cluster *c, int broker)
{
    int64_t bytes = 0;
    EACH_PARTITION (p, c)
        bytes += holds(p, broker) ? p->bytes : 0;
    return bytes;
}

static void report_logs(const struct cluster *c, int broker, struct space_broker *b)
{
    struct space_dir dir = {"/logs", disk_of(c, broker), .total = disk_of(c, broker)};
    EACH_PARTITION (p, c)
        dir.free -= holds(p, broker) ? log_bytes(p, broker) : 0;
    dir.free = MAX(dir.free, 0);
    space_add_dir(b, &dir);
    EACH_PARTITION (p, c) {
        char topic[16];
        g_snprintf(topic, sizeof topic, "t%d", p->topic);
        if (holds(p, broker))
            space_add_log(b, 0, topic, p->id, log_bytes(p, broker));
    }
}

static struct draft draft_of(const struct cluster *c, struct mirror *tree)
{
    struct draft d = draft_new(tree);
    EACH_BROKER (b, c) {
        if (c->silent >> b & 1)
            space_set_unknown(space_broker(d.space, b), "it is silent");
        else if (c->condition[b] != DOWN)
            report_logs(c, b, space_broker(d.space, b));
    }
    return d;
}

/* ---- plans ---- */

/* The cluster when all moves have ended. */
static struct cluster applied(const struct cluster *before, const GArray *entries)
{
    struct cluster c = *before;
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        int topic = (int)g_ascii_strtoll(e->topic + 1, NULL, 10);
        EACH_PARTITION (p, &c) {
            if (p->topic != topic || p->id != e->partition)
                continue;
            p->n = (int)e->replicas->n;
            memcpy(p->on, e->replicas->id, p->n * sizeof(int));
            p->isr = set_of(p);
            p->leader = holds(p, p->leader) ? p->leader : p->on[0];
        }
    }
    return c;
}

struct outcome {
    int err;
    guint entries;
    char said[2000]; /* the reason, or else the warnings, one on each line */
    struct cluster after;
};

static struct outcome outcome_of(const struct cluster *c, struct draft *d, int err)
{
    struct outcome o = {err, d->entries->len, .after = applied(c, d->entries)};
    g_ptr_array_add(d->warnings, NULL);
    g_autofree char *warnings = g_strjoinv("\n", (char **)d->warnings->pdata);
    g_strlcpy(o.said, err != 0 ? d->why : warnings, sizeof o.said);
    return o;
}

static struct outcome balance(const struct cluster *c)
{
    g_autoptr(Mirror) tree = tree_of(c);
    AUTO_DRAFT d = draft_of(c, tree);
    return outcome_of(c, &d, balance_plan(&d));
}

static struct outcome balance_bytes(const struct cluster *c)
{
    g_autoptr(Mirror) tree = tree_of(c);
    AUTO_DRAFT d = draft_of(c, tree);
    return outcome_of(c, &d, balance_bytes_plan(&d));
}

static struct outcome resize(const struct cluster *c, int topic, int factor)
{
    g_autoptr(Mirror) tree = tree_of(c);
    g_autofree char *name = g_strdup_printf("t%d", topic);
    AUTO_DRAFT d = draft_of(c, tree);
    return outcome_of(c, &d, replication_factor_plan(&d, name, factor));
}

/* `drained` has a bit for each broker. */
static struct outcome drain(const struct cluster *c, unsigned drained)
{
    int32_t ids[MAX_BROKERS], n = 0;
    EACH_BROKER (b, c)
        if (drained >> b & 1)
            ids[n++] = b;
    g_autoptr(BrokerIds) brokers = broker_ids_new(ids, n);
    g_autoptr(Mirror) tree = tree_of(c);
    AUTO_DRAFT d = draft_of(c, tree);
    return outcome_of(c, &d, drain_plan(&d, brokers));
}

/* `topic` -1: of all. */
static int count_on(const struct cluster *c, int topic, int broker, bool leaders)
{
    int n = 0;
    EACH_PARTITION (p, c)
        n += (topic < 0 || p->topic == topic) && (leaders ? p->on[0] == broker : holds(p, broker));
    return n;
}

/* The brokers of a partition that are in this condition, as a bit for each. */
static inline unsigned replicas_in(const struct cluster *c, const struct partition *p, enum condition condition)
{
    unsigned set = 0;
    for (int k = 0; k < p->n; k++)
        set |= (unsigned)(c->condition[p->on[k]] == condition) << p->on[k];
    return set;
}

/* Kafka refuses a target that names a cordoned broker, so a balance leaves such a partition alone. */
static inline bool is_left_out(const struct cluster *c, const struct partition *p)
{
    return replicas_in(c, p, CORDONED) != 0;
}
