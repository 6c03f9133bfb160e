/* `tables/topics`. */
#include "controller/readers/groups.h"
#include "controller/state/files.h"

/* Topic -> how many groups use it. NULL: unknown. If the query fails although it returns them, a count of 0 is unknown.
 */
static GHashTable *count_groups(struct state_file *f)
{
    group_list groups;
    if (!read_all_groups(f->query, &groups))
        return NULL;
    GHashTable *counts = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (g, groups) {
        g_autoptr(GHashTable) topics = group_topics(g);
        GHashTableIter it;
        gpointer name;
        g_hash_table_iter_init(&it, topics);
        while (g_hash_table_iter_next(&it, &name, NULL))
            g_hash_table_insert(counts, name, GINT_TO_POINTER(GPOINTER_TO_INT(g_hash_table_lookup(counts, name)) + 1));
        check_topics_known(f->query, g);
    }
    if (f->query->failure.err != 0)
        g_clear_pointer(&counts, g_hash_table_unref);
    check_subscriptions_known(f->query, &groups);
    return counts;
}

void read_topics_table(struct state_file *f)
{
    struct inventory v;
    if (!read_logs_of_all(f, &v))
        return;
    f->query->reader->offsets(f->query, &v, OFFSET_START | OFFSET_END | OFFSET_LAST_WRITE);
    query_tolerate(f->query, "message counts or times");
    g_autoptr(GHashTable) groups = count_groups(f);
    bool zero_is_known = f->query->failure.err == 0;
    query_tolerate(f->query, "group counts");
    WIRE_FOREACH (t, v.topics) {
        bool counted = groups && t->unknown.err == 0; /* the offsets of a hidden topic are hidden too */
        counted = counted && (zero_is_known || g_hash_table_contains(groups, t->name));
        append_field(f->text, t->name, " ");
        append_number(f->text, topic_bytes(f->query, &v, t), " ");
        append_number(f->text, topic_messages(t), " ");
        append_time(f->text, topic_last_write_ms(t), " ");
        append_number(f->text, counted ? GPOINTER_TO_INT(g_hash_table_lookup(groups, t->name)) : UNKNOWN, "\n");
    }
    query_tolerate(f->query, "sizes");
}
