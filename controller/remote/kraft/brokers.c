/* Brokers and controllers: all under /kraft, and those that are not fenced where ZooKeeper has its registrations. */
#include <stdlib.h>
#include <string.h>
#include "controller/kafka/znodes.h"
#include "controller/remote/kraft/record_json.h"
#include "controller/remote/kraft/image_core.h"

#define VERSION (RegisterBrokerRecord_message.versions.last)

/* Kafka keeps listeners and features in no order, and a snapshot has them in another than the log. */
static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b); /* the name is the first member */
}
#define SORT(array) sort((array).items, (array).n, sizeof *(array).items)

static void sort(void *items, int32_t n, size_t size)
{
    if (n > 1)
        qsort(items, (size_t)n, size, compare_names);
}

static void put_json(
        struct image *i, const char *path, const struct wire_message *message, const void *record, struct stamp at)
{
    GString *text = g_string_new(NULL);
    record_json(message, message->versions.last, record, text);
    document_set(&i->documents, path, bytes_new(text->str, text->len), at);
    g_string_free(text, TRUE);
}

static struct bytes *registration(const struct RegisterBrokerRecord *r)
{
    static const char *const protocols[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
    struct broker_registration b = {
            .endpoints = g_new0(struct broker_endpoint, (gsize)MAX(r->EndPoints.n, 0)),
            .n_endpoints = (size_t)MAX(r->EndPoints.n, 0),
            .rack = (char *)r->Rack,
            .jmx_port = -1,
            .timestamp_ms = -1, /* no record has it */
            .version = 5,
    };
    for (size_t n = 0; n < b.n_endpoints; n++) {
        const struct RegisterBrokerRecord_BrokerEndpoint *e = &r->EndPoints.items[n];
        bool known = e->SecurityProtocol >= 0 && e->SecurityProtocol < (int)G_N_ELEMENTS(protocols);
        b.endpoints[n] = (struct broker_endpoint){
                .listener = (char *)e->Name,
                .host = (char *)e->Host,
                .security_protocol = (char *)(known ? protocols[e->SecurityProtocol] : e->Name),
                .port = e->Port,
        };
    }
    struct bytes *data = broker_registration_encode(&b);
    g_free(b.endpoints);
    return data;
}

static void put_broker(struct image *i, const struct RegisterBrokerRecord *r, struct stamp at)
{
    g_autofree char *path = g_strdup_printf("/kraft/brokers/%d", r->BrokerId);
    g_autofree char *znode = g_strdup_printf("/brokers/ids/%d", r->BrokerId);
    GByteArray *record = g_byte_array_new();
    wire_encode(&RegisterBrokerRecord_message, VERSION, r, record);
    g_hash_table_insert(i->brokers, GINT_TO_POINTER(r->BrokerId), record);
    put_json(i, path, &RegisterBrokerRecord_message, r, at);
    if (r->Fenced) {
        document_remove(&i->documents, znode);
    } else { /* in ZooKeeper mode a broker's epoch is the czxid of its registration, which ends with its session */
        struct document *doc = document_set(&i->documents, znode, registration(r), at);
        doc->created.offset = doc->session = r->BrokerEpoch;
    }
}

const char *apply_register_broker(struct image *i, const void *record, struct stamp at)
{
    const struct RegisterBrokerRecord *r = record;
    SORT(r->EndPoints);
    SORT(r->Features);
    put_broker(i, record, at);
    return NULL;
}

static const char *remove_broker(struct image *i, int32_t id)
{
    g_autofree char *path = g_strdup_printf("/kraft/brokers/%d", id);
    g_autofree char *znode = g_strdup_printf("/brokers/ids/%d", id);
    document_remove(&i->documents, path);
    document_remove(&i->documents, znode);
    return g_hash_table_remove(i->brokers, GINT_TO_POINTER(id)) ? NULL : "there is no such broker";
}

const char *apply_unregister_broker(struct image *i, const void *record, struct stamp at)
{
    return remove_broker(i, ((const struct UnregisterBrokerRecord *)record)->BrokerId);
}

const char *apply_broker_registration_change(struct image *i, const void *record, struct stamp at)
{
    const struct BrokerRegistrationChangeRecord *change = record;
    const GByteArray *old = g_hash_table_lookup(i->brokers, GINT_TO_POINTER(change->BrokerId));
    if (!old)
        return "there is no such broker";
    struct wire_reader in = wire_reader_of(old->data, old->len);
    struct RegisterBrokerRecord *r = wire_decode(&RegisterBrokerRecord_message, VERSION, &in, i->memory);
    if (change->Fenced != 0)
        r->Fenced = change->Fenced > 0;
    if (change->InControlledShutdown != 0)
        r->InControlledShutdown = change->InControlledShutdown > 0;
    if (change->LogDirs.n > 0) {
        r->LogDirs.items = change->LogDirs.items;
        r->LogDirs.n = change->LogDirs.n;
    }
    if (change->CordonedLogDirs.n >= 0) {
        r->CordonedLogDirs.items = change->CordonedLogDirs.items;
        r->CordonedLogDirs.n = change->CordonedLogDirs.n;
    }
    put_broker(i, r, at);
    return NULL;
}

/* What versions before 3.3 wrote instead. */
const char *apply_fence_broker(struct image *i, const void *record, struct stamp at)
{
    const struct FenceBrokerRecord *r = record;
    struct BrokerRegistrationChangeRecord change = {.BrokerId = r->Id, .Fenced = 1, .CordonedLogDirs.n = -1};
    return apply_broker_registration_change(i, &change, at);
}

const char *apply_unfence_broker(struct image *i, const void *record, struct stamp at)
{
    const struct UnfenceBrokerRecord *r = record;
    struct BrokerRegistrationChangeRecord change = {.BrokerId = r->Id, .Fenced = -1, .CordonedLogDirs.n = -1};
    return apply_broker_registration_change(i, &change, at);
}

const char *apply_register_controller(struct image *i, const void *record, struct stamp at)
{
    const struct RegisterControllerRecord *r = record;
    g_autofree char *path = g_strdup_printf("/kraft/controllers/%d", r->ControllerId);
    SORT(r->EndPoints);
    SORT(r->Features);
    put_json(i, path, &RegisterControllerRecord_message, r, at);
    return NULL;
}

const char *apply_unregister_controller(struct image *i, const void *record, struct stamp at)
{
    const struct UnregisterControllerRecord *r = record;
    g_autofree char *path = g_strdup_printf("/kraft/controllers/%d", r->ControllerId);
    document_remove(&i->documents, path);
    return NULL;
}
