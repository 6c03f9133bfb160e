#include "controller/admin/plans/space.h"

#include <inttypes.h>
#include "fs/base/units.h"

#define NO_BROKERS "this source has no brokers to ask"

/* A file system. Sums are doubles, because a broker can report any size. */
struct disk {
    uint64_t device;
    int64_t free, total;
    double reserved;
    double incoming; /* from all brokers that use it */
};

/* What one broker's copies put on one disk. */
struct share {
    struct disk *disk;
    double bytes;
    char *path;  /* The broker's first log dir on it. */
    char *other; /* Another log dir that counts as the same disk only because its sizes match, or NULL. */
};

struct open_dir {
    uint32_t logs;
    guint share;
};

struct space_broker {
    Space *space;
    int32_t id;
    char *unknown;
    bool lacks_free;
    enum cordon cordon;
    GArray *dirs;          /* struct open_dir: those that take new replicas, the one with the fewest logs first */
    GArray *shares;        /* struct share */
    GPtrArray *disks;      /* The disk of each log dir, or NULL where its size is unknown. */
    GArray *copies;        /* The sizes (int64_t) of the copies whose size is known. */
    uint32_t unsized;      /* The number of the other copies. */
    double bytes, largest; /* of the copies */
};

struct log {
    int32_t partition, broker;
    int64_t bytes;
    struct disk *disk;
};

struct space {
    GHashTable *brokers; /* id -> struct space_broker */
    GHashTable *logs;    /* Maps a topic to an array of struct log. */
    bool sorted;
    bool has_brokers; /* At least one broker has been asked for its log dirs. */
    GPtrArray *disks;
};

/* ---- creation and destruction ---- */

static void free_broker(void *item)
{
    struct space_broker *b = item;
    g_free(b->unknown);
    g_ptr_array_unref(b->disks);
    g_array_unref(b->dirs);
    g_array_unref(b->shares);
    g_array_unref(b->copies);
    g_free(b);
}

static void clear_share(void *item)
{
    struct share *share = item;
    g_free(share->path);
    g_free(share->other);
}

Space *space_new(void)
{
    Space *s = g_new0(Space, 1);
    s->brokers = g_hash_table_new_full(NULL, NULL, NULL, free_broker);
    s->logs = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_array_unref);
    s->disks = g_ptr_array_new_with_free_func(g_free);
    return s;
}

void space_free(Space *s)
{
    g_hash_table_unref(s->brokers);
    g_hash_table_unref(s->logs);
    g_ptr_array_unref(s->disks);
    g_free(s);
}

struct space_broker *space_broker(Space *s, int32_t id)
{
    struct space_broker *b = g_hash_table_lookup(s->brokers, GINT_TO_POINTER(id));
    if (b)
        return b;
    b = g_new(struct space_broker, 1);
    *b = (struct space_broker){.space = s,
            .id = id,
            .disks = g_ptr_array_new(),
            .dirs = g_array_new(FALSE, FALSE, sizeof(struct open_dir)),
            .shares = g_array_new(FALSE, FALSE, sizeof(struct share)),
            .copies = g_array_new(FALSE, FALSE, sizeof(int64_t))};
    g_array_set_clear_func(b->shares, clear_share);
    g_hash_table_insert(s->brokers, GINT_TO_POINTER(id), b);
    return b;
}

/* ---- reports ---- */

static struct share *share_at(const struct space_broker *b, guint i)
{
    return &g_array_index(b->shares, struct share, i);
}

/* Kafka does not say which file system a log dir is on. Two dirs on the same one report the same total and free bytes,
 * except for what is written between the two measurements. */
static bool looks_the_same(const struct disk *disk, const struct space_dir *dir)
{
    return disk->total == dir->total && ABS(disk->free - dir->free) <= dir->total / 10000;
}

static struct disk *find_disk(const struct space_broker *b, const struct space_dir *dir)
{
    GPtrArray *disks = b->space->disks;
    for (guint i = 0; dir->device != 0 && i < disks->len; i++)
        if (((struct disk *)disks->pdata[i])->device == dir->device)
            return disks->pdata[i];
    for (guint i = 0; dir->device == 0 && i < b->shares->len; i++)
        if (looks_the_same(share_at(b, i)->disk, dir))
            return share_at(b, i)->disk;
    struct disk *disk = g_new(struct disk, 1);
    *disk = (struct disk){.device = dir->device, .free = dir->free, .total = dir->total};
    g_ptr_array_add(disks, disk);
    return disk;
}

void space_add_dir(struct space_broker *b, const struct space_dir *dir)
{
    struct disk *disk = dir->free >= 0 && dir->total > 0 ? find_disk(b, dir) : NULL;
    b->space->has_brokers = true;
    g_ptr_array_add(b->disks, disk);
    b->lacks_free |= !disk && !dir->closed;
    if (!disk || dir->closed)
        return;
    struct open_dir open = {.logs = dir->logs};
    while (open.share < b->shares->len && share_at(b, open.share)->disk != disk)
        open.share++;
    if (open.share == b->shares->len)
        g_array_append_vals(b->shares, &(struct share){.disk = disk, .path = g_strdup(dir->path)}, 1);
    else if (dir->device == 0 && !share_at(b, open.share)->other)
        share_at(b, open.share)->other = g_strdup(dir->path);
    guint index = 0;
    while (index < b->dirs->len && g_array_index(b->dirs, struct open_dir, index).logs < open.logs)
        index++;
    g_array_insert_val(b->dirs, index, open);
}

void space_add_log(struct space_broker *b, uint32_t dir, const char *topic, int32_t partition, int64_t bytes)
{
    if (bytes < 0)
        return;
    GArray *logs = g_hash_table_lookup(b->space->logs, topic);
    if (!logs) {
        logs = g_array_new(FALSE, FALSE, sizeof(struct log));
        g_hash_table_insert(b->space->logs, g_strdup(topic), logs);
    }
    g_array_append_vals(logs, &(struct log){partition, b->id, bytes, b->disks->pdata[dir]}, 1);
}

void space_set_unknown(struct space_broker *b, const char *why)
{
    b->space->has_brokers = true;
    g_free(b->unknown);
    b->unknown = g_strdup(why);
}

void space_set_cordon(struct space_broker *b, enum cordon cordon)
{
    b->cordon = cordon;
}

enum cordon space_cordon(const struct space_broker *b)
{
    return b->cordon;
}

const char *space_unknown(const struct space_broker *b)
{
    if (b->unknown || b->disks->len > 0)
        return b->unknown;
    if (!b->space->has_brokers)
        return NO_BROKERS;
    return "it is not running";
}

/* ---- partitions ---- */

static int compare_logs(const void *a, const void *b)
{
    const struct log *x = a, *y = b;
    if (x->partition != y->partition)
        return x->partition < y->partition ? -1 : 1;
    return (x->broker > y->broker) - (x->broker < y->broker);
}

static void sort_logs(void *topic, void *logs, void *unused)
{
    g_array_sort(logs, compare_logs);
}

static const GArray *logs_of(Space *s, const char *topic)
{
    if (!s->sorted)
        g_hash_table_foreach(s->logs, sort_logs, NULL);
    s->sorted = true;
    return g_hash_table_lookup(s->logs, topic);
}

static const struct log *find_log(const GArray *logs, int32_t partition, int32_t broker)
{
    const struct log key = {.partition = partition, .broker = broker};
    return bsearch(&key, logs->data, logs->len, sizeof key, compare_logs);
}

/* Returns the size of the partition's largest log on these brokers. `ret_alike` tells whether each of them has a log of
 * that size. */
static int64_t largest_log(const GArray *logs, int32_t partition, const struct broker_ids *brokers, bool *ret_alike)
{
    int64_t largest = NO_SIZE;
    *ret_alike = true;
    for (uint32_t k = 0; brokers && k < brokers->n; k++) {
        const struct log *log = find_log(logs, partition, brokers->id[k]);
        *ret_alike &= log && (k == 0 || log->bytes == largest);
        if (log)
            largest = MAX(largest, log->bytes);
    }
    return largest;
}

int64_t space_partition_bytes(Space *s, struct mirror *tree, const char *topic, const struct partition_assignment *p)
{
    const GArray *logs = logs_of(s, topic);
    if (!logs)
        return NO_SIZE;
    bool alike;
    int64_t bytes = largest_log(logs, p->partition, p->replicas, &alike);
    if (alike)
        return bytes;
    g_autoptr(BrokerIds) isr = lookup_in_sync(tree, topic, p->partition);
    return largest_log(logs, p->partition, isr, &alike);
}

void space_reserve(Space *s, struct mirror *tree, const char *topic, const struct partition_assignment *p,
        const struct broker_ids *target)
{
    const GArray *logs = logs_of(s, topic);
    if (!logs)
        return;
    bool alike;
    largest_log(logs, p->partition, target, &alike);
    if (alike && !partition_is_moving(p)) /* This is the usual case, and needs no lookup of the ISR. */
        return;
    g_autoptr(BrokerIds) isr = lookup_in_sync(tree, topic, p->partition);
    int64_t bytes = largest_log(logs, p->partition, isr, &alike);
    for (uint32_t k = 0; bytes > 0 && k < target->n; k++) {
        int32_t id = target->id[k];
        const struct log *log = find_log(logs, p->partition, id);
        const struct space_broker *b = space_broker(s, id);
        bool is_new = broker_ids_contain(p->adding, id) || !broker_ids_contain(p->replicas, id);
        if (broker_ids_contain(isr, id))
            continue;
        if (log && log->disk && log->bytes < bytes)
            log->disk->reserved += (double)(bytes - log->bytes);
        else if (!log && is_new && b->dirs->len > 0) /* Kafka is about to create it there */
            share_at(b, g_array_index(b->dirs, struct open_dir, 0).share)->disk->reserved += (double)bytes;
    }
}

/* ---- copies ---- */

struct load {
    uint32_t n;
    double bytes, largest;
};

static struct load load_of(const struct space_broker *b)
{
    return (struct load){b->copies->len + b->unsized, b->bytes, b->largest};
}

/* Kafka creates each log in the dir with the fewest logs, whatever their sizes. Returns the number of logs up to which
 * `n` new ones fill the dirs. */
static uint64_t level_of_logs(const struct space_broker *b, uint32_t n)
{
    const struct open_dir *dirs = (const void *)b->dirs->data;
    uint64_t sum = (uint64_t)n + dirs[0].logs, used = 1;
    while (used < b->dirs->len && dirs[used].logs * used < sum)
        sum += dirs[used++].logs;
    return (sum + used - 1) / used;
}

/* Estimates the bytes that the copies put on one disk, or returns -1 if it gets none. The order of the copies is
 * unknown, so a disk that gets any is assumed to get the largest, and otherwise average ones. */
static double estimate(const struct space_broker *b, guint share, struct load load)
{
    if (load.n == 0)
        return -1;
    if (b->shares->len == 1)
        return load.bytes;
    uint64_t level = level_of_logs(b, load.n), n = 0;
    for (guint i = 0; i < b->dirs->len; i++) {
        const struct open_dir *dir = &g_array_index(b->dirs, struct open_dir, i);
        if (dir->share == share && dir->logs < level)
            n += level - dir->logs;
    }
    if (n == 0)
        return -1;
    if (n >= load.n)
        return load.bytes;
    return load.largest + (load.bytes - load.largest) * (double)(n - 1) / (load.n - 1);
}

static void update_shares(struct space_broker *b)
{
    for (guint i = 0; i < b->shares->len; i++) {
        struct share *share = share_at(b, i);
        double bytes = MAX(estimate(b, i, load_of(b)), 0);
        share->disk->incoming += bytes - share->bytes;
        share->bytes = bytes;
    }
}

void space_add_copy(struct space_broker *b, int64_t bytes)
{
    if (bytes == NO_SIZE) {
        b->unsized++;
    } else {
        g_array_append_val(b->copies, bytes);
        b->bytes += (double)bytes;
        b->largest = MAX(b->largest, (double)bytes);
    }
    update_shares(b);
}

void space_remove_copy(struct space_broker *b, int64_t bytes)
{
    if (bytes == NO_SIZE) {
        b->unsized--;
        update_shares(b);
        return;
    }
    guint index = b->copies->len - 1;
    while (g_array_index(b->copies, int64_t, index) != bytes)
        index--;
    g_array_remove_index_fast(b->copies, index);
    b->bytes -= (double)bytes;
    if (bytes > 0 && (double)bytes >= b->largest) {
        b->largest = 0;
        for (guint i = 0; i < b->copies->len; i++)
            b->largest = MAX(b->largest, (double)g_array_index(b->copies, int64_t, i));
    }
    update_shares(b);
}

static double fill_of(const struct disk *disk, double more)
{
    return ((double)(disk->total - disk->free) + disk->reserved + disk->incoming + more) / (double)disk->total;
}

static double fullest(const struct space_broker *b, struct load load)
{
    double fill = 0;
    for (guint i = 0; i < b->shares->len; i++) {
        double bytes = estimate(b, i, load);
        if (bytes >= 0)
            fill = MAX(fill, fill_of(share_at(b, i)->disk, bytes - share_at(b, i)->bytes));
    }
    return fill;
}

double space_fill_with(const struct space_broker *b, int64_t bytes)
{
    double known = (double)MAX(bytes, 0);
    return fullest(b, (struct load){load_of(b).n + 1, b->bytes + known, MAX(b->largest, known)});
}

double space_fill(const struct space_broker *b)
{
    return fullest(b, load_of(b));
}

/* ---- warnings ---- */

static void clear_warning(void *item)
{
    g_free(((struct space_warning *)item)->text);
}

static void add_warning(GArray *warnings, int32_t overflows, char *text)
{
    g_array_append_vals(warnings, &(struct space_warning){text, overflows}, 1);
}

static void warn_of_disks(const struct space_broker *b, GHashTable *told, GArray *warnings)
{
    for (guint i = 0; i < b->shares->len; i++) {
        struct disk *disk = share_at(b, i)->disk;
        double fill = fill_of(disk, 0);
        if (share_at(b, i)->bytes <= 0 || fill <= SPACE_LIMIT || !g_hash_table_add(told, disk))
            continue;
        GString *text = g_string_new(NULL);
        if (fill > 1)
            g_string_printf(text, "the copies exceed the free space of broker %d", b->id);
        else
            g_string_printf(text, "the copies take a disk of broker %d beyond %d %%", b->id, SPACE_LIMIT_PERCENT);
        double incoming = disk->incoming + disk->reserved;
        g_string_append_printf(text, ": %s has %" PRId64 " of %" PRId64 " bytes free, and %s %.0f",
                share_at(b, i)->path, disk->free, disk->total, b->shares->len > 1 ? "may get" : "gets", incoming);
        g_autofree char *free_size = units_size(MAX(disk->free, 0)), *copies = units_size((int64_t)MIN(incoming, 9e18));
        if (MAX((double)disk->free, incoming) >= 1000)
            g_string_append_printf(text, " (%s free, %s to copy)", free_size, copies);
        if (share_at(b, i)->other)
            g_string_append_printf(text,
                    ". Log dirs with equal figures, such as this one and %s, were counted as one disk",
                    share_at(b, i)->other);
        add_warning(warnings, fill > 1 ? b->id : -1, g_string_free(text, FALSE));
    }
}

static const char *why_no_free_bytes(const struct space_broker *b)
{
    if (space_unknown(b))
        return space_unknown(b);
    if (b->lacks_free)
        return "it does not report it, as before Kafka 3.3";
    return b->dirs->len == 0 ? "all its log dirs are cordoned or offline" : NULL;
}

GArray *space_warnings(const Space *s)
{
    GArray *warnings = g_array_new(FALSE, FALSE, sizeof(struct space_warning));
    g_array_set_clear_func(warnings, clear_warning);
    g_autoptr(GArray) ids = ids_sorted_keys(s->brokers);
    g_autoptr(GHashTable) told = g_hash_table_new(NULL, NULL);
    g_autoptr(GString) blind = g_string_new(NULL);
    const struct space_broker *first_blind = NULL;
    g_autofree char *why_unsized = NULL;
    uint32_t unsized = 0;
    for (guint i = 0; i < ids->len; i++) {
        const struct space_broker *b = g_hash_table_lookup(s->brokers, GINT_TO_POINTER(g_array_index(ids, int32_t, i)));
        warn_of_disks(b, told, warnings);
        unsized += b->unsized;
        if (b->unknown && !why_unsized)
            why_unsized = g_strdup_printf("broker %d: %s", b->id, b->unknown);
        if (b->bytes <= 0 || !why_no_free_bytes(b))
            continue;
        g_string_append_printf(blind, "%s%d", first_blind ? "," : "", b->id);
        if (!first_blind)
            first_blind = b;
    }
    if (!why_unsized)
        why_unsized = g_strdup(s->has_brokers ? "no replica that is in sync reports its log" : NO_BROKERS);
    if (unsized > 0)
        add_warning(warnings, -1,
                g_strdup_printf("the plan may fill a disk, because the size of some copies (%u) is unknown: %s",
                        unsized, why_unsized));
    if (first_blind)
        add_warning(warnings, -1,
                g_strdup_printf("the plan may fill a disk, because the free space of some brokers (%s) is unknown: "
                                "broker %d: %s",
                        blind->str, first_blind->id, why_no_free_bytes(first_blind)));
    return warnings;
}
