#include "controller/admin/moves/backlog.h"

#include "fs/base/text.h"
#include "fs/base/units.h"

enum { MEASURE_MS = 10000, GROWTH_MS = 60000 };

/* A throttled follower fetches in bursts, so its backlog grows and shrinks. It counts as growing while it stays above
 * its lowest value. */
struct trend {
    int64_t lowest, since_ms;
    bool is_reported;
};

struct step backlog_next(struct reconciler *r, int64_t now_ms)
{
    struct backlogs *b = &r->backlogs;
    if (throttle_ledger_is_empty(r->ledger)) {
        g_clear_pointer(&b->trends, g_hash_table_unref);
        b->due_ms = 0;
        return (struct step){.type = STEP_WAIT, .until_ms = NEVER_MS};
    }
    if (b->due_ms == 0)
        b->due_ms = now_ms + MEASURE_MS;
    if (now_ms < b->due_ms)
        return (struct step){.type = STEP_WAIT, .until_ms = b->due_ms};
    b->began_ms = now_ms;
    return (struct step){.type = STEP_MEASURE};
}

static void warn(struct reconciler *r, GPtrArray *names, int64_t growth)
{
    g_ptr_array_sort(names, text_compare);
    g_autofree char *list = moves_list(names), *size = units_size(growth);
    g_autofree char *line = g_strdup_printf(
            "the backlog of these moves has grown for a minute, by %s, so at this rate they never end: %s. A leader "
            "charges all its followers to the throttle, so the rate must exceed the write rate times their number",
            size, list);
    r->config.report(r->config.ctx, 0, THROTTLE_FILE, line);
}

void backlog_measured(struct reconciler *r, const GArray *samples, int64_t now_ms)
{
    struct backlogs *b = &r->backlogs;
    g_autoptr(GHashTable) earlier = b->trends;
    g_autoptr(GPtrArray) growing = g_ptr_array_new();
    double growth = 0;
    b->trends = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    b->due_ms = now_ms + MAX(MEASURE_MS, (now_ms - b->began_ms) * 10);
    for (guint i = 0; i < samples->len; i++) {
        const struct backlog_sample *s = &g_array_index(samples, struct backlog_sample, i);
        char *name = partition_name(s->topic, s->partition);
        const struct trend *last = earlier ? g_hash_table_lookup(earlier, name) : NULL;
        struct trend trend = last ? *last : (struct trend){0};
        if (!last || s->bytes <= last->lowest) {
            trend.lowest = s->bytes;
            trend.since_ms = now_ms;
        }
        if (!trend.is_reported && now_ms - trend.since_ms >= GROWTH_MS) {
            trend.is_reported = true;
            growth += (double)(s->bytes - trend.lowest);
            g_ptr_array_add(growing, name);
        }
        g_hash_table_insert(b->trends, name, g_memdup2(&trend, sizeof trend));
    }
    if (growing->len > 0)
        warn(r, growing, (int64_t)MIN(growth, 9e18));
}
