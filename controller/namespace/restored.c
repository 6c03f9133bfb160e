#include "controller/namespace/restored.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/configs/protected_keys.h"
#include "controller/admin/write_polls.h"
#include "controller/kafka/lookup.h"
#include "controller/namespace/paths.h"
#include "controller/namespace/plain_edit.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* Returns the inode number of the topic's znode, or 0. `ret_czxid` may be NULL. */
static uint64_t find_topic(struct mirror *mirror, const char *name, int64_t *ret_czxid)
{
    g_autofree char *path = path_join("/brokers/topics", name);
    mirror_rdlock(mirror);
    const struct znode *topic = mirror_find(mirror, path);
    uint64_t ino = topic ? znode_ino(topic) : 0;
    if (topic && ret_czxid)
        *ret_czxid = znode_stat(topic)->czxid;
    mirror_unlock(mirror);
    return ino;
}

uint64_t restored_topic_of(struct mirror *mirror, const char *path)
{
    return path_row_of(path)->flags & PATH_NAMED_BY_TOPIC ? find_topic(mirror, path_name(path), NULL) : 0;
}

char *restored_without_secrets(const struct admin *a, const char *path, const struct bytes *value)
{
    if (!path_is_under(path, "/config"))
        return g_strdup(value->data);
    __attribute__((cleanup(config_entity_clear))) struct config_entity entity = {0};
    g_autofree char *why = NULL;
    bool is_known = config_entity_parse(&a->dialect, path + strlen("/config/"), &entity, &why) == 0;
    g_autoptr(GHashTable) pairs = config_pairs(value);
    g_autoptr(GPtrArray) keys = text_sorted_keys(pairs);
    if (keys->len == 0 && !config_is_well_formed(value))
        return g_strdup_printf("an invalid document of %u bytes", value->len);
    g_autoptr(GString) secrets = g_string_new(NULL);
    g_autoptr(cJSON) document = cJSON_CreateObject();
    cJSON_AddNumberToObject(document, "version", 1);
    cJSON *config = cJSON_AddObjectToObject(document, "config");
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i];
        if (is_known && !protected_is_secret(&entity, key))
            cJSON_AddStringToObject(config, key, g_hash_table_lookup(pairs, key));
        else
            g_string_append_printf(secrets, "%s%s", secrets->len == 0 ? ", and a secret for " : ", ", key);
    }
    char *json = cJSON_PrintUnformatted(document);
    char *text = g_strconcat(json, secrets->str, NULL);
    cJSON_free(json);
    return text;
}

static void refuse_changed_topic(struct plan *ret)
{
    plan_clear(ret);
    plan_refuse(ret, ENOENT, "its topic has been deleted or created since the removal");
}

bool restored_refuse_overwrite(const struct admin *a, const struct request *r, struct plan *ret)
{
    if (!admin_reread(a, r->path, ret))
        return true;
    if (restored_topic_of(a->mirror, r->path) != r->topic) {
        refuse_changed_topic(ret);
        return true;
    }
    g_autoptr(Bytes) data = lookup_data(a->mirror, r->path);
    bool is_written = data != NULL;
    /* A broker reports a config for every topic, so on kafka:// an empty one counts as not written. */
    if (data && admin_kind(a).polled && path_is_under(r->path, "/config")) {
        g_autoptr(GHashTable) pairs = config_pairs(data);
        is_written = g_hash_table_size(pairs) > 0;
    }
    if (is_written)
        plan_refuse(ret, EEXIST, "the file has been written since its removal");
    return is_written;
}

/* Stores the old value as it was, even if a write refuses it as invalid. Another Kafka version may have written it. */
static void restore_invalid_value(const struct admin *a, const struct request *r, struct plan *ret)
{
    if (ret->type != PLAN_REFUSE || admin_kind(a).polled || (ret->err != EINVAL && ret->err != EPERM))
        return;
    plan_clear(ret);
    plan_default(a->mirror, r, ret);
    plain_edit_review(a, /* raw= */ true, ret);
}

/* Makes the write fail if the topic is deleted or replaced before the commit. */
static void expect_topic(const struct admin *a, const struct request *r, struct plan *ret)
{
    struct zstat seen = {.version = -1};
    g_autofree char *topic = path_join("/brokers/topics", path_name(r->path));
    if (find_topic(a->mirror, path_name(r->path), &seen.czxid) == r->topic)
        txn_expect(ret->txn, txn_check(ret->txn, topic, -1), &seen);
    else
        refuse_changed_topic(ret);
}

void restored_finish_plan(const struct admin *a, const struct request *r, struct plan *ret)
{
    restore_invalid_value(a, r, ret);
    if (ret->type != PLAN_TXN || admin_kind(a).polled)
        return;
    ret->txn->makes_room = true; /* Allow this write on a full disk, as the removal was allowed. */
    if (r->topic != 0)
        expect_topic(a, r, ret);
}
