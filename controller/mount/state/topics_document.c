/* What `admin/topics` shows. namespace/topic_documents.c plans a write to it. */
#include <errno.h>
#include "controller/admin/moves/throttle_ledger.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/admin/readers/topic_definition.h"
#include "controller/mount/state/files.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* Reads the configs that an open of their files would read again. */
static void refresh_configs(struct query *q, const GPtrArray *topics)
{
    g_autoptr(GPtrArray) outdated = g_ptr_array_new_with_free_func(g_free);
    g_autofree char *why = NULL;
    for (guint i = 0; i < topics->len; i++) {
        g_autofree char *path = path_join("/config/topics", topics->pdata[i]);
        if (query_is_outdated(q, path) && lookup_topic_is_taken(q->tree, topics->pdata[i]))
            g_ptr_array_add(outdated, g_strdup(topics->pdata[i]));
    }
    int err = outdated->len > 0 ? query_reread_topic_configs(q, outdated, &why) : 0;
    if (err != 0)
        query_fail(q, err, "the current configs are unknown: %s", why);
}

static void append_topics(struct state_file *f, const GPtrArray *topics)
{
    struct query *q = f->query;
    g_autoptr(GHashTable) targets = admin_move_targets(f->state->config.admin);
    g_autoptr(GPtrArray) doubtful = g_ptr_array_new();
    for (guint i = 0; i < topics->len && q->failure.err == 0; i++) {
        char *topic = topics->pdata[i];
        struct topic_counts counts;
        g_autoptr(GHashTable) config = NULL;
        g_autofree char *why = NULL;
        int err = topic_definition_counts(q->tree, topic, targets, &counts, &why);
        if (err == 0)
            err = topic_definition_config(q->tree, topic, &config, &why);
        /* This comes last, because a deletion that ends meanwhile takes the config away. */
        bool is_gone = lookup_topic_is_marked(q->tree, topic) || !lookup_topic_exists(q->tree, topic);
        if (err == ENOENT || is_gone || lookup_is_internal(topic))
            continue;
        if (err != 0) {
            query_fail(q, err, "topic %s: %s", topic, why);
            return;
        }
        for (const char *const *key = throttle_list_keys; *key; key++)
            g_hash_table_remove(config, *key);
        topic_definition_append(f->text, &f->state->config.admin->dialect, topic, &counts, config);
        if (topic_definition_is_doubtful(q->tree, topic, &counts))
            g_ptr_array_add(doubtful, topic);
    }
    g_autofree char *names = text_list(doubtful, 5);
    if (doubtful->len > 0)
        query_log(q, 0, "the moves are unknown, so the replication factor of %s may count old and new replicas", names);
}

void read_topics_document(struct state_file *f)
{
    struct query *q = f->query;
    g_autofree char *why = NULL;
    int err = topic_definition_check_list(q->tree, &why);
    if (err != 0) {
        query_fail(q, err, "%s", why);
        return;
    }
    g_autoptr(GPtrArray) topics = mirror_children(q->tree, "/brokers/topics") ?: g_ptr_array_new();
    g_ptr_array_sort(topics, text_compare);
    if (q->kind.polled)
        refresh_configs(q, topics);
    g_string_append(f->text, TOPICS_BEGINNING);
    append_topics(f, topics);
    g_string_append(f->text, TOPICS_END);
}
