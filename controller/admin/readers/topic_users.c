#include "controller/admin/readers/topic_users.h"

#include <string.h>

struct topic_users {
    const group_list *groups;
    GHashTable *readers; /* topic -> the groups (struct group *) that subscribe to it or have offsets in it */
};

TopicUsers *topic_users_new(const group_list *groups)
{
    TopicUsers *users = g_new(TopicUsers, 1);
    users->groups = groups;
    users->readers = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify)g_ptr_array_unref);
    WIRE_FOREACH (g, *groups) {
        g_autoptr(GHashTable) topics = group_topics(g);
        GHashTableIter it;
        gpointer topic;
        g_hash_table_iter_init(&it, topics);
        while (g_hash_table_iter_next(&it, &topic, NULL)) {
            if (!g_hash_table_contains(users->readers, topic))
                g_hash_table_insert(users->readers, topic, g_ptr_array_new());
            g_ptr_array_add(g_hash_table_lookup(users->readers, topic), g);
        }
    }
    return users;
}

void topic_users_free(TopicUsers *users)
{
    g_hash_table_unref(users->readers);
    g_free(users);
}

/* Returns the length of the name without the suffix that Streams adds, or 0 if it has no such suffix. */
static size_t stem_length(const char *topic)
{
    if (g_str_has_suffix(topic, "-changelog") || g_str_has_suffix(topic, "-repartition"))
        return (size_t)(strrchr(topic, '-') - topic);
    return 0;
}

bool topic_may_hold_state(const char *topic)
{
    return stem_length(topic) > 0;
}

bool topic_holds_state_of(const char *topic, const struct group *g)
{
    size_t n = strlen(g->id);
    return n + 1 < stem_length(topic) && strncmp(topic, g->id, n) == 0 && topic[n] == '-';
}

static int compare_groups(const void *a, const void *b)
{
    return strcmp((*(const struct group *const *)a)->id, (*(const struct group *const *)b)->id);
}

/* A group id can contain dashes itself, so each dash in the topic's name may be the end of one. */
GPtrArray *topic_users_of(const TopicUsers *users, const char *topic)
{
    GPtrArray *found = g_ptr_array_new(), *readers = g_hash_table_lookup(users->readers, topic);
    if (readers)
        g_ptr_array_extend(found, readers, NULL, NULL);
    for (size_t n = 1, stem = stem_length(topic); n + 1 < stem; n++) {
        if (topic[n] != '-')
            continue;
        g_autofree char *id = g_strndup(topic, n);
        struct group *g = groups_find(users->groups, id);
        if (g && !g_ptr_array_find(found, g, NULL))
            g_ptr_array_add(found, g);
    }
    g_ptr_array_sort(found, compare_groups);
    return found;
}
