#include "controller/brokers/engine/known_brokers.h"
#include <errno.h>
#include <string.h>
#include "controller/brokers/engine/cluster_files.h"
#include "controller/kafka/znodes.h"
#include "fs/base/input.h"
#include "fs/base/json_reader.h"
#include "fs/base/directory.h"
#include "fs/base/explain.h"
#include "fs/base/relocation.h"
#include "fs/tree/path.h"

/* {"directory":"/srv/test","log.dirs":{"1":["broker-1"],"2":["/var/lib/kafka/a","/var/lib/kafka/b"],"3":[]},
 * "stopped":[3]}: log dirs inside the directory are relative to it; an empty list: they are not known. */
#define DIRECTORY "directory"
#define LOG_DIRS "log.dirs"
#define STOPPED "stopped"

struct known_brokers {
    char *dir, *file;
    bool may_be_copy; /* the file named another directory when it was read */
    struct journal *errors;
    cJSON *doc;
    char *saved; /* what the file holds; NULL: there is none */
    _Atomic bool is_unsaved;
};

/* ---- the document ---- */

static cJSON *log_dirs_of(const struct known_brokers *k, int32_t id)
{
    char name[16];
    g_snprintf(name, sizeof name, "%d", id);
    return cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(k->doc, LOG_DIRS), name);
}

/* Takes the list over. */
static void set_log_dirs(struct known_brokers *k, int32_t id, cJSON *list)
{
    cJSON *all = cJSON_GetObjectItemCaseSensitive(k->doc, LOG_DIRS);
    char name[16];
    g_snprintf(name, sizeof name, "%d", id);
    cJSON_DeleteItemFromObjectCaseSensitive(all, name);
    cJSON_AddItemToObject(all, name, list);
}

static void know_replicas(struct known_brokers *k, const struct bytes *topic)
{
    struct topic_assignment *a;
    if (!topic_assignment_decode(topic, &a, NULL))
        return;
    for (guint i = 0; i < a->partitions->len; i++) {
        const struct broker_ids *replicas = g_array_index(a->partitions, struct partition_assignment, i).replicas;
        for (uint32_t r = 0; r < replicas->n; r++)
            if (!log_dirs_of(k, replicas->id[r]))
                set_log_dirs(k, replicas->id[r], cJSON_CreateArray());
    }
    topic_assignment_free(a);
}

static cJSON *new_document(const char *dir)
{
    cJSON *doc = cJSON_CreateObject();
    cJSON_AddStringToObject(doc, DIRECTORY, dir);
    cJSON_AddObjectToObject(doc, LOG_DIRS);
    return doc;
}

static void make_document(struct known_brokers *k, struct mirror *tree)
{
    g_autoptr(GPtrArray) topics = mirror_children(tree, "/brokers/topics");
    k->doc = new_document(k->dir);
    for (guint i = 0; topics && i < topics->len; i++) {
        g_autofree char *path = path_join("/brokers/topics", topics->pdata[i]);
        struct bytes *data = NULL;
        if (mirror_get(tree, path, &data, NULL) == ZOK && data)
            know_replicas(k, data);
        bytes_unref(data);
    }
}

static bool is_document(const cJSON *doc)
{
    return cJSON_IsString(cJSON_GetObjectItemCaseSensitive(doc, DIRECTORY)) &&
           cJSON_IsObject(cJSON_GetObjectItemCaseSensitive(doc, LOG_DIRS));
}

int known_brokers_open(
        const char *dir, struct mirror *tree, struct journal *errors, struct known_brokers **ret, char **ret_why)
{
    struct known_brokers *k = g_new0(struct known_brokers, 1);
    g_autofree char *why = NULL;
    size_t len;
    k->dir = g_strdup(dir);
    k->file = g_build_filename(dir, "metadata", "brokers", NULL);
    k->errors = errors;
    int rc = input_read(k->file, INPUT_MAX_SETTINGS, &k->saved, &len, &why);
    if (rc == 0) {
        k->doc = json_read(k->saved, len, JSON_ANY_BYTES, NULL);
        if (!is_document(k->doc))
            *ret_why = g_strdup_printf(
                    "%s: the file is damaged; remove it, unless %s is a copy of another cluster directory", k->file,
                    dir);
    } else if (rc == -ENOENT) {
        make_document(k, tree);
    } else {
        *ret_why = g_steal_pointer(&why);
    }
    if (!is_document(k->doc)) {
        known_brokers_free(k);
        return -EIO;
    }
    k->may_be_copy = strcmp(cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(k->doc, DIRECTORY)), dir) != 0;
    *ret = k;
    return 0;
}

void known_brokers_free(struct known_brokers *k)
{
    if (!k)
        return;
    cJSON_Delete(k->doc);
    g_free(k->dir);
    g_free(k->file);
    g_free(k->saved);
    g_free(k);
}

const char *known_brokers_dir(const struct known_brokers *k)
{
    return k->dir;
}

void known_brokers_relocate(struct known_brokers *k)
{
    g_autofree char *dir = k->dir, *file = k->file;
    k->dir = relocated_path(dir);
    k->file = relocated_path(file);
}

static bool write_document(const char *file, const char *text, GError **error)
{
    GFileSetContentsFlags durably = G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE;
    return g_file_set_contents_full(file, text, -1, durably, 0600, error);
}

void known_brokers_save(struct known_brokers *k)
{
    g_autoptr(GError) error = NULL;
    char *text = cJSON_PrintUnformatted(k->doc);
    if (g_strcmp0(text, k->saved) == 0 && !k->is_unsaved) {
        cJSON_free(text);
        return;
    }
    k->is_unsaved = !write_document(k->file, text, &error);
    if (!k->is_unsaved) {
        g_free(k->saved);
        k->saved = g_strdup(text);
    } else {
        journal_error(k->errors, EIO, k->file, "cannot save the locations of the log dirs: %s", error->message);
    }
    cJSON_free(text);
}

bool known_brokers_is_unsaved(const struct known_brokers *k)
{
    return k && k->is_unsaved;
}

/* ---- brokers that stay stopped ---- */

int known_brokers_make(const char *metadata, const char *dir, const GArray *stopped, char **ret_why)
{
    g_autofree char *file = g_build_filename(metadata, "brokers", NULL);
    g_autoptr(GError) error = NULL;
    cJSON *doc = new_document(dir);
    cJSON *ids = cJSON_AddArrayToObject(doc, STOPPED); /* Even an empty one marks a clone. */
    for (guint i = 0; i < stopped->len; i++)
        cJSON_AddItemToArray(ids, cJSON_CreateNumber(g_array_index(stopped, int32_t, i)));
    char *text = cJSON_PrintUnformatted(doc);
    bool written = write_document(file, text, &error);
    if (!written)
        *ret_why = g_strdup(error->message);
    cJSON_free(text);
    cJSON_Delete(doc);
    return written ? 0 : -EIO;
}

static int index_stopped(const cJSON *stopped, int32_t id)
{
    for (int i = 0; i < cJSON_GetArraySize(stopped); i++) {
        const cJSON *item = cJSON_GetArrayItem(stopped, i);
        if (cJSON_IsNumber(item) && item->valueint == id)
            return i;
    }
    return -1;
}

bool known_brokers_is_clone(const struct known_brokers *k)
{
    return k && cJSON_HasObjectItem(k->doc, STOPPED);
}

bool known_brokers_is_new_clone(const struct known_brokers *k)
{
    return known_brokers_is_clone(k) && !cJSON_GetObjectItemCaseSensitive(k->doc, LOG_DIRS)->child;
}

bool known_brokers_is_stopped(const struct known_brokers *k, int32_t id)
{
    return index_stopped(cJSON_GetObjectItemCaseSensitive(k->doc, STOPPED), id) >= 0;
}

void known_brokers_started(struct known_brokers *k, int32_t id)
{
    cJSON *stopped = cJSON_GetObjectItemCaseSensitive(k->doc, STOPPED);
    int i = index_stopped(stopped, id);
    if (i >= 0)
        cJSON_DeleteItemFromArray(stopped, i);
}

/* ---- judging ---- */

/* The log dir of that name beside the broker's file, if it is this broker's too, and another one than `log_dir`. */
static char *twin(const struct known_brokers *k, int32_t id, const char *log_dir)
{
    g_autofree char *name = g_path_get_basename(log_dir), *beside = g_build_filename(k->dir, name, NULL);
    g_autofree char *real = directory_resolve(beside), *meta = g_build_filename(beside, "meta.properties", NULL);
    bool is_twin = id >= 0 && cluster_files_guess_id(meta) == id && g_strcmp0(real, log_dir) != 0;
    return is_twin ? g_steal_pointer(&beside) : NULL;
}

/* What lies inside the directory is named from there. */
static const char *short_name(const struct known_brokers *k, const char *log_dir)
{
    if (!path_is_under(log_dir, k->dir))
        return log_dir;
    for (log_dir += strlen(k->dir); *log_dir == '/';)
        log_dir++;
    return log_dir;
}

/* A log dir that lies outside. */
static int check_outside(
        const struct known_brokers *k, const struct broker_config *config, const char *log_dir, char **ret_why)
{
    const char *was = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(k->doc, DIRECTORY));
    g_autofree char *beside = twin(k, config->broker_id, log_dir);
    if (beside)
        *ret_why = g_strdup_printf("%s: log.dirs names %s, but %s also exists and belongs to broker %d: correct "
                                   "log.dirs, or rename the unused directory",
                config->file, log_dir, beside, config->broker_id);
    else if (k->may_be_copy)
        *ret_why = g_strdup_printf("%s: log dir %s is outside %s, which was copied or moved from %s: if the original "
                                   "still uses the log dir, change log.dirs; if not, rm %s",
                config->file, log_dir, k->dir, was, k->file);
    return *ret_why ? -EPERM : 0;
}

int known_brokers_admit(struct known_brokers *k, const struct broker_config *config, char **ret_why)
{
    cJSON *list = cJSON_CreateArray();
    int rc = 0;
    *ret_why = NULL;
    for (guint i = 0; rc == 0 && i < config->log_dirs->len; i++) {
        const char *log_dir = config->log_dirs->pdata[i];
        g_autofree char *real = directory_resolve(log_dir);
        if (!real) /* the broker's start says what is wrong with it */
            real = g_strdup(log_dir);
        if (!path_is_under(real, k->dir))
            rc = check_outside(k, config, real, ret_why);
        cJSON_AddItemToArray(list, cJSON_CreateString(short_name(k, real)));
    }
    if (rc == 0 && config->broker_id >= 0)
        set_log_dirs(k, config->broker_id, list);
    else
        cJSON_Delete(list);
    return rc;
}

int known_brokers_may_make(const struct known_brokers *k, int32_t id, bool told, char **ret_why)
{
    const cJSON *list = log_dirs_of(k, id);
    const char *first = cJSON_GetStringValue(cJSON_GetArrayItem(list, 0));
    g_autofree char *own = g_strdup_printf(DEFAULT_LOG_DIR, id);
    if (!list || (!first && told) || (g_strcmp0(first, own) == 0 && cJSON_GetArraySize(list) == 1))
        return 0;
    g_autofree char *what =
            first ? g_strdup_printf("broker %d has log dirs outside the cluster directory (%s)", id, first)
                  : g_strdup_printf("topics have replicas on broker %d, whose log dirs are unknown", id);
    return explain(-EPERM, ret_why,
            "%s, and its properties file is missing: write %s/server-%d.properties, or mount with -b FILE%s", what,
            k->dir, id, first ? "" : " or --brokers=N");
}
