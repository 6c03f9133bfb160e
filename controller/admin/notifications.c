#include "controller/admin/notifications.h"
#include <string.h>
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

void notifications_add(struct txn *txn)
{
    for (size_t i = 0, n = txn->n_ops; i < n; i++) {
        const char *entity = txn->ops[i].type == OP_CHECK ? NULL : config_entity(txn->ops[i].path);
        if (!entity)
            continue;
        cJSON *doc = cJSON_CreateObject();
        cJSON_AddNumberToObject(doc, "version", 2);
        cJSON_AddStringToObject(doc, "entity_path", entity);
        char *text = cJSON_PrintUnformatted(doc);
        txn_create(txn, "/config/changes/config_change_", bytes_from_string(text), CREATE_SEQUENTIAL);
        cJSON_free(text);
        cJSON_Delete(doc);
    }
}
