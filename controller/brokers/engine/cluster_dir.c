#include "controller/brokers/engine/cluster_dir.h"
#include <errno.h>
#include <glib.h>
#include <string.h>
#include "controller/brokers/disk/log_names.h"
#include "fs/base/explain.h"

#define OFFSET_DIGITS 20 /* of a segment's name */

#define LOG_DIR "a Kafka log dir"
#define PARTITION "the log of one partition, inside a Kafka log dir"
#define ZOOKEEPER "a ZooKeeper data directory"
#define STORE "the metadata store of the parent cluster directory"

static const struct {
    const char *name, *what;
} marks[] = {
        {"meta.properties", LOG_DIR},
        {".kafka_cleanshutdown", LOG_DIR},
        {"recovery-point-offset-checkpoint", LOG_DIR},
        {"replication-offset-checkpoint", LOG_DIR},
        {"__cluster_metadata-0", LOG_DIR},
        {"partition.metadata", PARTITION},
        {"leader-epoch-checkpoint", PARTITION},
        {"version-2", ZOOKEEPER},
        {"data.mdb", STORE},
};

/* 00000000000000000042.log, or a snapshot of the metadata log */
static bool is_segment(const char *name)
{
    return strspn(name, "0123456789") == OFFSET_DIGITS && name[OFFSET_DIGITS] == '.';
}

static bool has_segment(const char *path)
{
    g_autoptr(GDir) d = g_dir_open(path, 0, NULL);
    const char *name;
    while (d && (name = g_dir_read_name(d)))
        if (is_segment(name))
            return true;
    return false;
}

/* What a directory with this entry is; NULL: it may be anything. */
static const char *told_by(const char *dir, const char *name)
{
    char topic[NAME_MAX + 1];
    int32_t partition;
    for (size_t i = 0; i < G_N_ELEMENTS(marks); i++)
        if (strcmp(name, marks[i].name) == 0)
            return marks[i].what;
    if (is_segment(name))
        return PARTITION;
    if (g_str_has_prefix(name, "snapshot.") && name[9] && !name[9 + strspn(name + 9, "0123456789abcdef")])
        return ZOOKEEPER;
    if (log_name_parse(name, topic, &partition) == LOG_UNKNOWN)
        return NULL;
    g_autofree char *path = g_build_filename(dir, name, NULL);
    return has_segment(path) ? LOG_DIR : NULL;
}

const char *cluster_dir_foreign(const char *dir, char **ret_entry)
{
    g_autoptr(GDir) d = g_dir_open(dir, 0, NULL);
    const char *name, *what;
    while (d && (name = g_dir_read_name(d)))
        if ((what = told_by(dir, name))) {
            *ret_entry = g_strdup(name);
            return what;
        }
    return NULL;
}

static int refuse_foreign(const char *dir, char **ret_why)
{
    g_autofree char *name = NULL, *log = g_build_filename(dir, "__cluster_metadata-0", NULL);
    const char *what = cluster_dir_foreign(dir, &name);
    if (!what)
        return 0;
    bool kraft = g_file_test(log, G_FILE_TEST_IS_DIR);
    return explain(-ENOTDIR, ret_why,
            "%s: this is %s (it contains %s); a cluster needs its own directory, new or empty%s%s", dir, what, name,
            kraft ? "; to inspect the existing cluster, mount " : "", kraft ? log : "");
}

bool cluster_dir_has_store(const char *dir)
{
    g_autofree char *file = g_build_filename(dir, "metadata", "data.mdb", NULL);
    return g_file_test(file, G_FILE_TEST_EXISTS);
}

int cluster_dir_check(const char *dir, char **ret_why)
{
    if (cluster_dir_has_store(dir))
        return 0;
    g_autofree char *metadata = g_build_filename(dir, "metadata", NULL);
    int rc = refuse_foreign(dir, ret_why);
    return rc == 0 ? refuse_foreign(metadata, ret_why) : rc; /* metadata.log.dir of KRaft may have that name */
}
