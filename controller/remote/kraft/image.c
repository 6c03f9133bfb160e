#include "controller/remote/kraft/image.h"

#include "controller/kafka/znodes.h"
#include "controller/remote/kraft/image_core.h"

struct image *image_new(void (*warn)(void *ctx, const char *text), void *ctx)
{
    struct image *i = g_new0(struct image, 1);
    documents_init(&i->documents);
    topics_init(&i->topics, &i->documents);
    i->brokers = g_hash_table_new_full(NULL, NULL, NULL, (GDestroyNotify)g_byte_array_unref);
    i->acls = g_hash_table_new_full(uuid_hash, uuid_equal, g_free, g_free);
    i->memory = arena_new();
    i->warned = g_hash_table_new(NULL, NULL);
    i->warn = warn;
    i->ctx = ctx;
    return i;
}

void image_free(struct image *i)
{
    if (!i)
        return;
    topics_clear(&i->topics);
    documents_clear(&i->documents);
    g_hash_table_unref(i->brokers);
    g_hash_table_unref(i->acls);
    g_hash_table_unref(i->warned);
    g_clear_pointer(&i->transaction, g_ptr_array_unref);
    arena_free(i->memory);
    g_free(i);
}

/* ---- records ---- */

static const char *apply_topic(struct image *i, const void *record, struct stamp at)
{
    return topics_add(&i->topics, record, at);
}

static const char *apply_remove_topic(struct image *i, const void *record, struct stamp at)
{
    return topics_remove(&i->topics, record);
}

static const char *apply_partition(struct image *i, const void *record, struct stamp at)
{
    return topics_set_partition(&i->topics, record, at);
}

static const char *apply_partition_change(struct image *i, const void *record, struct stamp at)
{
    return topics_change_partition(&i->topics, record, at);
}

static const char *apply_clear_elr(struct image *i, const void *record, struct stamp at)
{
    return topics_clear_elr(&i->topics, record, at);
}

static const char *apply_no_op(struct image *i, const void *record, struct stamp at)
{
    return NULL;
}

static const char *apply_begin_transaction(struct image *i, const void *record, struct stamp at)
{
    if (i->transaction)
        return "another transaction is still open";
    i->transaction = g_ptr_array_new_with_free_func((GDestroyNotify)g_bytes_unref);
    return NULL;
}

static const char *apply_end_transaction(struct image *i, const void *record, struct stamp at)
{
    g_autoptr(GPtrArray) records = g_steal_pointer(&i->transaction);
    if (!records)
        return "no transaction is open";
    for (guint n = 0; n < records->len; n++) {
        gsize len;
        const void *value = g_bytes_get_data(records->pdata[n], &len);
        image_apply(i, wire_reader_of(value, len), at);
    }
    return NULL;
}

static const char *apply_abort_transaction(struct image *i, const void *record, struct stamp at)
{
    if (!i->transaction)
        return "no transaction is open";
    g_clear_pointer(&i->transaction, g_ptr_array_unref);
    return NULL;
}

/* By type. */
static apply_record *const appliers[] = {
        [0] = apply_register_broker,
        [1] = apply_unregister_broker,
        [2] = apply_topic,
        [3] = apply_partition,
        [4] = apply_config,
        [5] = apply_partition_change,
        [7] = apply_fence_broker,
        [8] = apply_unfence_broker,
        [9] = apply_remove_topic,
        [10] = apply_delegation_token,
        [11] = apply_user_scram_credential,
        [12] = apply_feature_level,
        [14] = apply_client_quota,
        [15] = apply_producer_ids,
        [17] = apply_broker_registration_change,
        [18] = apply_access_control_entry,
        [19] = apply_remove_access_control_entry,
        [20] = apply_no_op,
        [21] = apply_zk_migration_state,
        [22] = apply_remove_user_scram_credential,
        [23] = apply_begin_transaction,
        [24] = apply_end_transaction,
        [25] = apply_abort_transaction,
        [26] = apply_remove_delegation_token,
        [27] = apply_register_controller,
        [28] = apply_clear_elr,
        [29] = apply_unregister_controller,
};

/* Once for each type of record: what is wrong with one is often wrong with thousands. */
static void warn(struct image *i, uint32_t type, struct stamp at, const char *why)
{
    if (!g_hash_table_add(i->warned, GUINT_TO_POINTER(type)))
        return;
    const struct wire_message *message = wire_find(&metadata_records, type);
    g_autofree char *name = message ? g_strdup(message->name) : g_strdup_printf("a record of type %u", type);
    g_autofree char *text = g_strdup_printf("offset %" G_GINT64_FORMAT ": %s was skipped: %s", at.offset, name, why);
    i->warn(i->ctx, text);
}

static const char *apply(struct image *i, uint32_t type, uint32_t version, struct wire_reader *in, struct stamp at)
{
    const struct wire_message *message = wire_find(&metadata_records, type);
    if (!message || type >= G_N_ELEMENTS(appliers) || !appliers[type] || !wire_has(message->versions, (int)version))
        return "it was written by a Kafka version that is newer than this kafkafs";
    const void *record = wire_decode(message, (int)version, in, i->memory);
    if (!record)
        return in->why;
    if (wire_left(in) > 0)
        return "it has trailing bytes";
    return appliers[type](i, record, at);
}

void image_apply(struct image *i, struct wire_reader in, struct stamp at)
{
    const struct wire_reader whole = in;
    uint32_t frame = wire_read_uvarint(&in), type = wire_read_uvarint(&in), version = wire_read_uvarint(&in);
    bool marks = type >= (uint32_t)BeginTransactionRecord_message.number &&
                 type <= (uint32_t)AbortTransactionRecord_message.number;
    if (i->transaction && !marks) {
        g_ptr_array_add(i->transaction, g_bytes_new(whole.at, wire_left(&whole)));
        return;
    }
    const char *why = in.why ? in.why : frame != 1 ? "its frame version is unknown" : apply(i, type, version, &in, at);
    if (why)
        warn(i, type, at, why);
    arena_clear(i->memory);
}

void image_set_leader(struct image *i, int32_t id, int32_t epoch, struct stamp at)
{
    document_set(&i->documents, "/controller", controller_znode_encode(id, -1), at)->session = epoch;
    document_set(&i->documents, "/controller_epoch", controller_epoch_encode(epoch), at);
}

void image_set_cluster_id(struct image *i, const char *id)
{
    document_set(&i->documents, "/cluster/id", cluster_id_encode(id), (struct stamp){0});
}

void image_follow(struct image *i, struct mirror *mirror)
{
    topics_close(&i->topics, mirror);
    g_clear_pointer(&i->documents.touched, g_hash_table_unref);
    i->documents.touched = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
}

GHashTable *image_touched(struct image *i)
{
    return i->documents.touched;
}
