#include "controller/kafka/staged.h"

#include <inttypes.h>
#include <string.h>
#include "controller/kafka/group_znodes.h"
#include "controller/kafka/json.h"
#include "controller/kafka/znode_edits.h"
#include "fs/tree/path.h"

#define OF_TOPIC "/brokers/topics/*/" STAGED_NAME

/* ---- paths ---- */

static char *directory_of(enum staged_kind kind, const char *topic)
{
    static const char *const names[] = {
            [STAGED_OFFSETS] = "offsets", [STAGED_SIZES] = "sizes", [STAGED_CLONED] = "cloned"};
    return g_strconcat("/brokers/topics/", topic, "/" STAGED_NAME "/", names[kind], NULL);
}

char *staged_path(enum staged_kind kind, const char *topic, int32_t partition)
{
    g_autofree char *directory = directory_of(kind, topic);
    return g_strdup_printf("%s/%d", directory, partition);
}

bool staged_has(struct mirror *tree, enum staged_kind kind, const char *topic)
{
    g_autofree char *directory = directory_of(kind, topic);
    mirror_rdlock(tree);
    const struct znode *n = mirror_find(tree, directory);
    bool has_values = n && znode_num_children(n) > 0;
    mirror_unlock(tree);
    return has_values;
}

bool staged_is_path(const char *path)
{
    return path_is_under(path, STAGED_DISKS) || path_is_under(path, ENCODED_GROUPS) || path_matches(path, OF_TOPIC) ||
           path_matches(path, OF_TOPIC "/*") || path_matches(path, OF_TOPIC "/*/*");
}

/* Reads one number of a value, and the `separator` or the end that follows it. */
static bool take_number(const char **text, char separator, int64_t min, int64_t *ret)
{
    size_t len = strspn(*text, "-0123456789");
    const char *next = *text + len;
    if (!json_decimal(*text, len, min, INT64_MAX, ret))
        return false;
    if (*next == '\0' || strcmp(next, "\n") == 0) {
        *text = "";
        return true;
    }
    *text = next + 1;
    return *next == separator;
}

/* The text of a value. It is empty, and so invalid, if the data is null or has a NUL. */
static const char *text_of(const struct bytes *data)
{
    if (!data || strlen(data->data) != data->len)
        return "";
    return data->data;
}

/* ---- offsets ---- */

static bool decode_offsets(const struct bytes *data, struct staged_offsets *ret)
{
    const char *text = text_of(data);
    return take_number(&text, ' ', 0, &ret->start) && take_number(&text, ' ', ret->start, &ret->end) &&
           take_number(&text, ' ', -1, &ret->last_write_ms) && !*text;
}

bool staged_offsets_read(struct mirror *tree, const char *topic, int32_t partition, struct staged_offsets *ret)
{
    g_autofree char *path = staged_path(STAGED_OFFSETS, topic, partition);
    g_autofree char *mark = staged_path(STAGED_CLONED, topic, partition);
    g_autoptr(Bytes) data = NULL;
    *ret = (struct staged_offsets){.last_write_ms = -1, .is_cloned = mirror_exists(tree, mark)};
    return mirror_get(tree, path, &data, NULL) != ZOK || decode_offsets(data, ret);
}

struct bytes *staged_offsets_encode(const struct staged_offsets *offsets)
{
    g_autofree char *text =
            g_strdup_printf("%" PRId64 " %" PRId64 " %" PRId64, offsets->start, offsets->end, offsets->last_write_ms);
    return bytes_from_string(text);
}

int64_t staged_offset_at(const struct staged_offsets *offsets, int64_t time_ms)
{
    if (offsets->last_write_ms >= 0 && offsets->last_write_ms >= time_ms)
        return offsets->start;
    return offsets->end;
}

bool staged_offset_is_guess(const struct staged_offsets *offsets, int64_t time_ms)
{
    bool all_are_older = offsets->last_write_ms >= 0 && offsets->last_write_ms < time_ms;
    return offsets->is_cloned && offsets->start < offsets->end && !all_are_older;
}

/* ---- sizes ---- */

static GArray *sizes_new(void)
{
    return g_array_new(FALSE, FALSE, sizeof(struct staged_size));
}

static GArray *decode_sizes(const struct bytes *data)
{
    g_autoptr(GArray) sizes = sizes_new();
    const char *text = text_of(data);
    do {
        int64_t broker, bytes;
        if (!take_number(&text, ':', 0, &broker) || broker > INT32_MAX || !take_number(&text, ' ', 0, &bytes))
            return NULL;
        g_array_append_vals(sizes, &(struct staged_size){(int32_t)broker, bytes}, 1);
    } while (*text);
    return g_steal_pointer(&sizes);
}

/* Empty: the partition has no znode. NULL: it has an invalid one. */
static GArray *read_stored_sizes(struct mirror *tree, const char *topic, int32_t partition)
{
    g_autofree char *path = staged_path(STAGED_SIZES, topic, partition);
    g_autoptr(Bytes) data = NULL;
    if (mirror_get(tree, path, &data, NULL) != ZOK)
        return sizes_new();
    return decode_sizes(data);
}

/* A replica has no entry if it was added behind the back of staged_follow_moves(), as in a raw mount. */
static int64_t size_on(const GArray *sizes, int32_t broker)
{
    int64_t largest = 0;
    for (guint i = 0; i < sizes->len; i++) {
        const struct staged_size *size = &g_array_index(sizes, struct staged_size, i);
        if (size->broker == broker)
            return size->bytes;
        largest = MAX(largest, size->bytes);
    }
    return largest;
}

int64_t staged_replica_bytes(const struct staged_reading *r, const char *topic, int32_t partition, int32_t broker)
{
    g_autoptr(GArray) sizes = read_stored_sizes(r->tree, topic, partition);
    if (sizes && sizes->len == 0)
        return 0;
    const struct partition_assignment *p = topic_cache_partition(r->topics, r->tree, topic, partition, NULL);
    if (!p || full_logs_possible(r->full_logs, topic, partition, p->replicas))
        return 0;
    if (!sizes)
        return -1;
    if (broker_ids_contain(p->adding, broker)) {
        g_autoptr(BrokerIds) isr = lookup_in_sync(r->tree, topic, partition);
        if (!broker_ids_contain(isr, broker))
            return 0;
    }
    return size_on(sizes, broker);
}

GArray *staged_sizes_read(struct mirror *tree, const char *topic, const struct partition_assignment *p)
{
    g_autoptr(GArray) stored = read_stored_sizes(tree, topic, p->partition);
    if (!stored)
        return NULL;
    GArray *sizes = sizes_new();
    for (uint32_t k = 0; k < p->replicas->n; k++)
        g_array_append_vals(sizes, &(struct staged_size){p->replicas->id[k], size_on(stored, p->replicas->id[k])}, 1);
    return sizes;
}

struct bytes *staged_sizes_encode(const GArray *sizes)
{
    g_autoptr(GString) text = g_string_new(NULL);
    for (guint i = 0; i < sizes->len; i++) {
        const struct staged_size *size = &g_array_index(sizes, struct staged_size, i);
        if (i > 0)
            g_string_append_c(text, ' ');
        g_string_append_printf(text, "%d:%" PRId64, size->broker, size->bytes);
    }
    return bytes_new(text->str, text->len);
}

/* ---- disks ---- */

char *staged_disk_path(int32_t broker, int dir)
{
    return g_strdup_printf(STAGED_DISKS "/%d/%d", broker, dir);
}

static bool decode_disk(const struct bytes *data, struct staged_disk *ret)
{
    const char *text = text_of(data);
    return take_number(&text, ' ', 0, &ret->total) && take_number(&text, ' ', INT64_MIN, &ret->other) && !*text;
}

bool staged_disk_read(struct mirror *tree, int32_t broker, int dir, struct staged_disk *ret)
{
    g_autofree char *path = staged_disk_path(broker, dir);
    g_autoptr(Bytes) data = lookup_data(tree, path);
    return decode_disk(data, ret);
}

struct bytes *staged_disk_encode(const struct staged_disk *disk)
{
    g_autofree char *text = g_strdup_printf("%" PRId64 " %" PRId64, disk->total, disk->other);
    return bytes_from_string(text);
}

int64_t staged_disk_free(const struct staged_disk *disk, int64_t log_bytes)
{
    int64_t used;
    if (__builtin_add_overflow(disk->other, log_bytes, &used))
        return 0;
    return disk->total - CLAMP(used, 0, disk->total);
}

/* ---- changes ---- */

/* The first change to a topic creates the parents, and holds only for the topic that the plan has seen. */
static void begin_topic(struct mirror *tree, const char *topic, const char *path, struct plan *plan)
{
    g_autofree char *topic_path = path_join("/brokers/topics", topic);
    const struct txn *txn = plan->txn;
    struct zstat seen = {0};
    if (txn->n_ops > 0 && path_is_under(txn->ops[txn->n_ops - 1].path, topic_path))
        return;
    mirror_get(tree, topic_path, NULL, &seen);
    txn_expect(plan->txn, txn_check(plan->txn, topic_path, -1), &seen);
    znode_create_parents(tree, path, plan);
}

void staged_put(struct mirror *tree, enum staged_kind kind, const char *topic, int32_t partition, struct bytes *value,
        struct plan *plan)
{
    g_autofree char *path = staged_path(kind, topic, partition);
    g_autoptr(Bytes) old = NULL;
    struct zstat seen;
    bool exists = mirror_get(tree, path, &old, &seen) == ZOK;
    if (old && bytes_equal(old, value)) {
        bytes_unref(value);
        return;
    }
    begin_topic(tree, topic, path, plan);
    znode_put(plan->txn, path, value, exists ? &seen : NULL);
    plan->plan_again = true;
}

void staged_raise_start(struct mirror *tree, const char *topic, int32_t partition, int64_t start, struct plan *plan)
{
    struct staged_offsets offsets;
    if (!staged_offsets_read(tree, topic, partition, &offsets) || MIN(start, offsets.end) <= offsets.start)
        return;
    offsets.start = MIN(start, offsets.end);
    staged_put(tree, STAGED_OFFSETS, topic, partition, staged_offsets_encode(&offsets), plan);
}

static void follow_move(struct mirror *tree, GHashTable *topics, const struct reassignment_entry *e, struct plan *plan)
{
    const struct partition_assignment *p = topic_cache_partition(topics, tree, e->topic, e->partition, NULL);
    g_autoptr(GArray) stored = read_stored_sizes(tree, e->topic, e->partition);
    if (!p || !stored || stored->len == 0)
        return;
    g_autoptr(GArray) sizes = staged_sizes_read(tree, e->topic, p);
    g_autoptr(BrokerIds) added = broker_ids_without(e->replicas, p->replicas);
    if (!sizes || added->n == 0)
        return;
    struct leader_and_isr state = {.leader = -1};
    if (lookup_partition_state(tree, e->topic, e->partition, &state))
        leader_and_isr_clear(&state);
    int64_t bytes = size_on(sizes, state.leader);
    for (uint32_t k = 0; k < added->n; k++)
        g_array_append_vals(sizes, &(struct staged_size){added->id[k], bytes}, 1);
    staged_put(tree, STAGED_SIZES, e->topic, e->partition, staged_sizes_encode(sizes), plan);
}

void staged_follow_moves(struct mirror *tree, const GArray *entries, struct plan *plan)
{
    g_autoptr(GHashTable) topics = topic_cache_new();
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (guint i = entries->len; i-- > 0;) { /* The last entry of a partition counts. */
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (e->topic && e->replicas && staged_has(tree, STAGED_SIZES, e->topic) &&
                g_hash_table_add(seen, partition_name(e->topic, e->partition)))
            follow_move(tree, topics, e, plan);
    }
}
