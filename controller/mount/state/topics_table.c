/* `tables/topics`. */
#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/topic_users.h"
#include "controller/mount/state/files.h"

/* Returns NULL if the groups are unknown. If the query fails although it returns them, a count of 0 is unknown. */
static TopicUsers *read_users(struct state_file *f, group_list *groups)
{
    if (!read_all_groups(f->query, groups))
        return NULL;
    WIRE_FOREACH (g, *groups)
        check_topics_known(f->query, g);
    TopicUsers *users = f->query->failure.err == 0 ? topic_users_new(groups) : NULL;
    check_subscriptions_known(f->query, groups);
    return users;
}

void read_topics_table(struct state_file *f)
{
    struct inventory v;
    if (!read_logs_of_all(f, &v))
        return;
    f->query->reader->offsets(f->query, &v, OFFSET_START | OFFSET_END | OFFSET_LAST_WRITE);
    query_tolerate(f->query, "message counts or times");
    group_list groups;
    g_autoptr(TopicUsers) index = read_users(f, &groups);
    bool zero_is_known = f->query->failure.err == 0;
    query_tolerate(f->query, "group counts");
    WIRE_FOREACH (t, v.topics) {
        /* The offsets of a hidden topic are hidden too. */
        g_autoptr(GPtrArray) users = index && t->unknown.err == 0 ? topic_users_of(index, t->name) : NULL;
        bool counted = users && (zero_is_known || users->len > 0);
        append_field(f->text, t->name, " ");
        append_number(f->text, topic_bytes(f->query, &v, t), " ");
        append_number(f->text, topic_messages(t), " ");
        append_time(f->text, topic_last_write_ms(t), " ");
        append_number(f->text, counted ? (int64_t)users->len : UNKNOWN, "\n");
    }
    query_tolerate(f->query, "sizes");
}
