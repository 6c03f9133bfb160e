#include "controller/mount/state/move_totals.h"

#include "controller/admin/reassign/mover/mover.h"
#include "controller/mount/state/for_people.h"
#include "fs/base/units.h"

/* Returns the bytes that the move copies in all, or UNKNOWN. A new replica that has no log yet has copied nothing. */
static int64_t add_move(struct move_totals *m, const struct partition_info *p)
{
    const struct replica_info *leader = partition_replica(p, p->leader);
    int64_t bytes = 0;
    m->unfinished++;
    WIRE_FOREACH (r, p->replicas) {
        if (!r->adding)
            continue;
        if (!leader || leader->bytes == UNKNOWN) {
            m->sizes_known = false;
            return UNKNOWN;
        }
        bytes = add_saturating(bytes, leader->bytes);
        m->copied = add_saturating(m->copied, CLAMP(r->bytes, 0, leader->bytes));
    }
    m->bytes = add_saturating(m->bytes, bytes);
    return bytes;
}

struct move_totals total_moves(struct state_file *f, const struct inventory *v)
{
    struct move_totals m = {.sizes_known = true};
    g_autoptr(GHashTable) unfinished = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    FOREACH_PARTITION (t, p, v) {
        if (!partition_is_on_the_move(p))
            continue;
        int64_t bytes = add_move(&m, p);
        g_hash_table_insert(unfinished, partition_name(t->name, p->id), g_memdup2(&bytes, sizeof bytes));
    }
    const struct ended_moves ended = mover_count_ended(f->state->config.admin->mover, unfinished);
    m.partitions = m.unfinished + ended.partitions;
    m.unsized = ended.unsized;
    m.copied = add_saturating(m.copied, ended.bytes);
    m.bytes = add_saturating(m.bytes, ended.bytes);
    return m;
}

const char *move_totals_text(struct query *q, const struct move_totals *m, unsigned bar_width)
{
    int64_t ended = m->partitions - m->unfinished;
    bool has_bytes = m->sizes_known && m->bytes > 0;
    g_autoptr(GString) text = g_string_new(NULL);
    g_autofree char *ended_text = units_count(ended);
    int64_t percents = 100 * ended;
    if (has_bytes) /* The bar is not full while a move is left, even if its bytes have been copied. */
        percents = 100 * m->unsized + (m->partitions - m->unsized) * MIN(percent_of(m->copied, m->bytes), 99);
    append_bar(text, percents, 100 * m->partitions, bar_width);
    g_string_append_printf(text, " %s of %s", ended_text, counted(q, m->partitions, "partition"));
    if (has_bytes)
        g_string_append_printf(text, ", %s of %s", rounded_size(q, m->copied), rounded_size(q, m->bytes));
    else if (!m->sizes_known)
        g_string_append(text, ", size unknown");
    return query_format(q, "%s", text->str);
}
