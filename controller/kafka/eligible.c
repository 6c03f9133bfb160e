#include "controller/kafka/eligible.h"

#include "fs/tree/path.h"

enum eligibility eligible_leaders(struct mirror *tree, const char *topic, int32_t partition)
{
    g_autofree char *path = path_join("/kraft/topics", topic), *key = g_strdup_printf("%d", partition);
    g_autoptr(Bytes) data = NULL;
    if (mirror_get(tree, path, &data, NULL) != ZOK || !data)
        return ELIGIBLE_NONE;
    cJSON *document = bytes_error(data) == 0 ? json_parse(data->data, data->len, NULL) : NULL;
    if (!document)
        return ELIGIBLE_UNKNOWN;
    const cJSON *lists = cJSON_GetObjectItemCaseSensitive(document, key);
    int n = cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(lists, "eligibleLeaderReplicas")) +
            cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(lists, "lastKnownElr"));
    cJSON_Delete(document);
    return n > 0 ? ELIGIBLE_SOME : ELIGIBLE_NONE;
}
