#include "controller/admin/topics/inherited_config.h"

#include <string.h>
#include "controller/admin/configs/config_words.h"
#include "controller/admin/configs/protected_keys.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

struct prepared_configs {
    pthread_mutex_t lock; /* protects `values` */
    GHashTable *values;   /* "TOPIC/KEY" -> its latest value */
};

struct prepared_configs *prepared_configs_new(void)
{
    struct prepared_configs *p = g_new(struct prepared_configs, 1);
    pthread_mutex_init(&p->lock, NULL);
    p->values = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    return p;
}

void prepared_configs_free(struct prepared_configs *p)
{
    if (!p)
        return;
    pthread_mutex_destroy(&p->lock);
    g_hash_table_unref(p->values);
    g_free(p);
}

/* Remembers the config values written for a topic that is not created yet. Values for an existing topic are skipped,
 * because they are not meant for a later topic of its name. A value is remembered even if its write fails later. That
 * is harmless, because the value counts only while the config's znode has it. */
void inherited_config_note_write(const struct admin *a, const struct entity_update *u)
{
    struct prepared_configs *p = a->prepared_configs;
    if (!p || u->entity.kind != ENTITY_TOPIC || lookup_topic_is_taken(a->mirror, u->entity.name))
        return;
    pthread_mutex_lock(&p->lock);
    for (guint i = 0; u->op->edits && i < u->op->edits->len; i++) {
        const char *key = g_array_index(u->op->edits, struct config_edit, i).key;
        const char *value = g_hash_table_lookup(u->after, key);
        g_hash_table_replace(p->values, g_strconcat(u->entity.name, "/", key, NULL), g_strdup(value));
    }
    pthread_mutex_unlock(&p->lock);
}

static bool was_prepared(struct prepared_configs *p, const char *topic, const char *key, const char *value)
{
    g_autofree char *name = g_strconcat(topic, "/", key, NULL);
    if (!p)
        return false;
    pthread_mutex_lock(&p->lock);
    bool is_same = g_strcmp0(g_hash_table_lookup(p->values, name), value) == 0;
    pthread_mutex_unlock(&p->lock);
    return is_same;
}

/* Returns "KEY=VALUE, ..." for the inherited values that are worse than the brokers' defaults, or may be. */
static GString *harmful_values(const struct admin *a, const char *topic, const char *path)
{
    __attribute__((cleanup(config_entity_clear))) struct config_entity entity = {0};
    g_autoptr(GHashTable) pairs = config_pairs_at(a->mirror, path);
    g_autofree char *why = NULL;
    GString *text = g_string_new(NULL);
    if (config_entity_parse(&a->dialect, path + strlen("/config/"), &entity, &why) < 0)
        return text;
    for (const struct protected_key *k = protected_keys; k < protected_keys + N_PROTECTED_KEYS; k++) {
        const char *value = g_hash_table_lookup(pairs, k->name);
        if (!value || was_prepared(a->prepared_configs, topic, k->name, value) ||
                !protected_value_is_worse_than_default(a, &entity, k->name, value))
            continue;
        g_autofree char *words = config_value_words(k->name, value, /* is_default= */ false);
        g_string_append_printf(text, "%s%s=%s", text->len > 0 ? ", " : "", k->name, words);
    }
    return text;
}

/* Returns what a new topic of this name would lose by its inherited config, or NULL. The caller frees it. */
static char *find_harm(const struct admin *a, const char *topic)
{
    g_autofree char *path = path_join("/config/topics", topic), *unread = NULL;
    if (admin_kind(a).polled) /* On kafka:// nothing is inherited: CreateTopics replaces the config. */
        return NULL;
    if (tree_unreadable(a->mirror, path, "topic configs", &unread) != 0)
        return g_strdup_printf("the topic may keep an earlier %s: %s", path + 1, unread);
    g_autoptr(GString) values = harmful_values(a, topic, path);
    if (values->len == 0)
        return NULL;
    return g_strdup_printf(
            "the topic keeps %s from the existing %s, and can lose messages that the defaults would keep", values->str,
            path + 1);
}

void inherited_config_guard(const struct admin *a, const char *topic, struct plan *plan)
{
    g_autofree char *harm = find_harm(a, topic);
    if (harm)
        plan_refuse(plan, EPERM,
                "%s. To start without that config, remove its file, or create the topic with a count of partitions and "
                "\"config\":{}. To keep a value, put it in that \"config\"",
                harm);
}

void inherited_config_review(const struct admin *a, const char *topic)
{
    g_autofree char *harm = find_harm(a, topic);
    g_autofree char *term = g_strconcat("the values that the new topic keeps from config/topics/", topic, NULL);
    if (!harm)
        return;
    review_loss(a->write->review, "%s", harm);
    review_bind(a->write->review, term, "%s", harm);
}
