#include "controller/config/notifications.h"
#include <string.h>
#include "controller/config/config_edit.h"
#include "controller/kafka/json.h"
#include "fs/tree/path.h"

/* "topics/orders", inside the path; NULL: it is no configuration. */
static const char *config_entity(const char *path)
{
    static const char *const patterns[] = {"/config/topics/*", "/config/brokers/*", "/config/clients/*",
            "/config/users/*", "/config/users/*/clients/*", "/config/ips/*"};
    for (size_t i = 0; i < G_N_ELEMENTS(patterns); i++)
        if (path_matches(path, patterns[i]))
            return path + strlen("/config/");
    return NULL;
}

/* Brokers read the configuration of a new topic when they create its logs. */
static bool creates_topic(const struct txn *txn, const char *config_path)
{
    const struct op *last = &txn->ops[txn->n_ops - 1];
    const char *topic = last->type == OP_CREATE ? path_child_of(last->path, "/brokers/topics") : NULL;
    return topic && g_strcmp0(topic, path_child_of(config_path, "/config/topics")) == 0;
}

char *notification_text(const char *entity)
{
    cJSON *doc = cJSON_CreateObject();
    cJSON_AddNumberToObject(doc, "version", 2);
    cJSON_AddStringToObject(doc, "entity_path", entity);
    char *printed = cJSON_PrintUnformatted(doc), *text = g_strdup(printed);
    cJSON_free(printed);
    cJSON_Delete(doc);
    return text;
}

void notifications_add(struct txn *txn, bool encode)
{
    for (size_t i = 0, n = txn->n_ops; i < n; i++) {
        const struct op *op = &txn->ops[i];
        g_autofree char *encoded = encode ? config_encoded_path(&(struct dialect){0}, op->path) : NULL;
        const char *entity = op->type == OP_CHECK ? NULL : config_entity(encoded ? encoded : op->path);
        bool is_parent = op->type == OP_CREATE && !op->data && i + 1 < n;
        if (!entity || is_parent || creates_topic(txn, op->path))
            continue;
        g_autofree char *text = notification_text(entity);
        txn_create(txn, "/config/changes/config_change_", bytes_from_string(text), CREATE_SEQUENTIAL);
    }
}
