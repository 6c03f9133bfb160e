#include "controller/brokers/engine/registration.h"
#include "controller/brokers/engine/clients.h"
#include "controller/kafka/listeners.h"
#include "controller/kafka/znodes.h"
#include <errno.h>
#include <string.h>
#include <sys/random.h>
#include "fs/base/clock.h"

/* ZkData.PersistentZkPaths; parents first. */
static const char *const persistent_paths[] = {
        "/consumers", "/brokers", "/brokers/ids", "/brokers/topics", "/config", "/config/changes", "/admin",
        "/admin/delete_topics", "/brokers/seqid", "/isr_change_notification", "/latest_producer_id_block",
        "/log_dir_event_notification", "/config/topics", "/config/clients", "/config/users", "/config/brokers",
        "/config/ips", "/cluster", /* for the cluster's id */
};

static uint32_t random_bits(void *arg)
{
    uint32_t v;

    return getrandom(&v, sizeof v, 0) == sizeof v ? v : g_random_int();
}

static void create_missing(struct engine *e, const char *const *paths, size_t n, struct txn *txn)
{
    for (size_t i = 0; i < n; i++)
        if (!mirror_exists(e->config.mirror, paths[i]))
            txn_create(txn, paths[i], NULL, 0);
}

static struct txn *null_if_empty(struct txn *txn)
{
    if (txn->n_ops > 0)
        return txn;
    txn_free(txn);
    return NULL;
}

struct txn *registration_roots(struct engine *e)
{
    struct txn *txn = txn_new(TXN_INTERNAL);
    char id[23];

    create_missing(e, persistent_paths, G_N_ELEMENTS(persistent_paths), txn);
    if (!mirror_exists(e->config.mirror, "/cluster/id")) {
        uuid_generate(random_bits, NULL, id);
        txn_create(txn, "/cluster/id", cluster_id_encode(id), 0);
    }
    return null_if_empty(txn);
}

struct txn *registration_zookeeper_roots(struct engine *e, bool has_broker)
{
    static const char *const roots[] = {
            "/zookeeper", "/zookeeper/config", "/zookeeper/quota", "/brokers", "/brokers/ids"};
    struct txn *txn = txn_new(TXN_INTERNAL);

    create_missing(e, roots, has_broker ? 3 : G_N_ELEMENTS(roots), txn);
    return null_if_empty(txn);
}

char *registration_cluster_id(struct engine *e)
{
    struct bytes *data = NULL;
    char *id = NULL;

    if (mirror_get(e->config.mirror, "/cluster/id", &data, NULL) == ZOK && data && !cluster_id_decode(data, &id, NULL))
        id = NULL;
    bytes_unref(data);
    return id;
}

struct bytes *registration_encode(
        const struct broker_config *config, struct broker_endpoint *endpoints, size_t n_endpoints)
{
    struct broker_registration r = {.endpoints = endpoints,
            .n_endpoints = n_endpoints,
            .rack = config->rack,
            .jmx_port = -1,
            .timestamp_ms = wall_time_ms()};

    r.version = broker_config_ibp_at_least(config, 2, 7, 0)      ? 5
                : broker_config_ibp_at_least(config, 0, 1000, 1) ? 4
                                                                 : 2;
    return broker_registration_encode(&r);
}

static bool endpoints_clash(const struct broker_endpoint *a, size_t n_a, const struct broker_endpoint *b, size_t n_b)
{
    for (size_t i = 0; i < n_a; i++)
        for (size_t k = 0; k < n_b; k++)
            if (a[i].port == b[k].port && a[i].port != 0 && g_strcmp0(a[i].host, b[k].host) == 0)
                return true;
    return false;
}

static bool sets_advertised(const struct broker_config *config)
{
    const char *value = broker_config_value(config, "advertised.listeners");

    return value && *value;
}

/* KafkaServer.createBrokerInfo. Equal `listeners` alone are no clash: they may be meant for different hosts. */
int32_t registration_find_clash(const struct incarnation *inc)
{
    const struct broker_config *a = inc->config;

    for (guint i = 0; sets_advertised(a) && i < inc->engine->brokers->len; i++) {
        const struct hosted_broker *h = g_ptr_array_index(inc->engine->brokers, i);
        const struct broker_config *b = h->now && h->now != inc && h->now->session ? h->now->config : NULL;
        if (b && sets_advertised(b) && endpoints_clash(a->endpoints, a->n_endpoints, b->endpoints, b->n_endpoints))
            return h->id;
    }
    return -1;
}

/* ---- producer ids ---- */

#define PRODUCER_ID_BLOCK 1000

static void producer_ids_done(struct engine_txn *t)
{
    struct incarnation *inc = t->arg;

    if (t->txn->rc == ZBADVERSION && !inc->dead)
        registration_take_producer_ids(inc, t->msg.item.gen); /* another broker was faster */
    inc_unref(inc);
}

/* ProducerIdManager.zk: before inter.broker.protocol.version 3.0-IV0 a broker takes a block of ids when it starts. */
void registration_take_producer_ids(struct incarnation *inc, gen_t gen)
{
    static const char path[] = "/latest_producer_id_block";
    struct bytes *data = NULL;
    struct zstat stat;
    g_autofree char *why = NULL;
    int64_t start;

    if (mirror_get(inc->engine->config.mirror, path, &data, &stat) != ZOK)
        return;
    bool good = producer_id_block_next(data, PRODUCER_ID_BLOCK, &start, &why);
    bytes_unref(data);
    if (!good) {
        journal_error(inc->engine->config.errors, EINVAL, path, "broker %d cannot allocate producer ids: %s",
                inc->broker->id, why);
        return;
    }
    struct txn *txn = txn_new(TXN_INTERNAL);
    txn_set(txn, path, producer_id_block_encode(inc->broker->id, start, start + PRODUCER_ID_BLOCK - 1), stat.version);
    engine_submit(inc->engine, txn, inc->session, gen, producer_ids_done, inc_ref(inc));
}

/* ---- listeners that change while the broker runs ---- */

static void update_done(struct engine_txn *t)
{
    struct incarnation *inc = t->arg;
    const struct txn *txn = t->txn;

    inc->has_old_registration = txn->rc != ZOK;
    if (txn->rc != ZOK) {
        journal_error(t->engine->config.errors, zerr_errno(txn->rc), txn->ops[0].path,
                "cannot register the new listeners: %s; retrying at the broker's next configuration change",
                zerr_name(txn->rc));
        broker_endpoints_free(inc->endpoints, inc->n_endpoints);
        inc->endpoints = NULL; /* differs from every list, so the next change registers */
        inc->n_endpoints = 0;
    }
    inc_unref(inc);
}

/* DynamicListenerConfig, KafkaZkClient.updateBrokerInfo: the same node, and so the same epoch. */
void registration_update_listeners(struct incarnation *inc, gen_t gen)
{
    g_autofree char *map = config_manager_broker_value(inc->configs, "listener.security.protocol.map");
    g_autofree char *advertised = config_manager_broker_value(inc->configs, "advertised.listeners");
    g_autofree char *list = config_manager_broker_value(inc->configs, "listeners");
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", inc->broker->id);
    g_autofree char *why = NULL;
    struct broker_endpoint *configured;
    size_t n_configured, n;

    if (listeners_advertised(advertised, list, map, &configured, &n_configured, &why) < 0) {
        journal_error(inc->engine->config.errors, EINVAL, path, "listeners not changed: %s", why);
        return;
    }
    struct broker_endpoint *endpoints = clients_open(inc, list, map, configured, n_configured, &n);
    broker_endpoints_free(configured, n_configured);
    if (listeners_equal(endpoints, n, inc->endpoints, inc->n_endpoints)) {
        broker_endpoints_free(endpoints, n);
        return;
    }
    broker_endpoints_free(inc->endpoints, inc->n_endpoints);
    inc->endpoints = endpoints;
    inc->n_endpoints = n;
    struct txn *txn = txn_new(TXN_INTERNAL);
    txn_set(txn, path, registration_encode(inc->config, endpoints, n), -1);
    engine_submit(inc->engine, txn, inc->session, gen, update_done, inc_ref(inc));
}
