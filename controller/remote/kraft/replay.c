#include "controller/remote/kraft/replay.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include "controller/kafka/znodes.h"
#include "controller/remote/kraft/batch_file.h"
#include "controller/remote/kraft/log_files.h"
#include "controller/kafka/wire/records.h"
#include "fs/base/explain.h"

/* Types of control records (org.apache.kafka.common.record.ControlRecordType). */
enum { LEADER_CHANGE = 2, SNAPSHOT_HEADER = 3, SNAPSHOT_FOOTER = 4, VOTERS = 6 };

struct replay {
    struct replay_config config;
    char *dir;
    struct image *image;
    struct batch_file *segment; /* NULL: there is no log, or none that goes on here */
    int64_t base;               /* its first offset */
    int64_t next;               /* the offset that comes next in it */
    int64_t known;              /* what is below was in the snapshot */
    int64_t last_base;          /* first offset of the last segment at the time of opening */
    int64_t limit;
    struct stamp end;
    int32_t leader; /* -1: no record has named one */
    int voters;
    bool complete; /* the end of the snapshot was seen */
};

/* ---- records ---- */

static void apply_leader_change(struct replay *r, struct record *record, int32_t epoch)
{
    struct wire_reader peek = record->value;
    int64_t version = wire_read_int(&peek, 2);
    struct arena *memory = arena_new();
    const struct wire_message *message = &LeaderChangeMessage_message;
    const struct LeaderChangeMessage *m = wire_has(message->versions, (int)version)
                                                  ? wire_decode(message, (int)version, &record->value, memory)
                                                  : NULL;
    if (m) {
        r->leader = m->LeaderId;
        r->voters = m->Voters.n;
        image_set_leader(r->image, m->LeaderId, epoch, (struct stamp){record->offset, record->time_ms});
    }
    arena_free(memory);
}

static void apply_control(struct replay *r, struct record *record, int32_t epoch)
{
    wire_read_int(&record->key, 2);
    switch (wire_read_int(&record->key, 2)) {
    case LEADER_CHANGE:
        apply_leader_change(r, record, epoch);
        break;
    case SNAPSHOT_HEADER:
        wire_read_int(&record->value, 2);
        r->end.time_ms = wire_read_int(&record->value, 8);
        break;
    case SNAPSHOT_FOOTER:
        r->complete = true;
        break;
    case VOTERS:
        wire_read_int(&record->value, 2);
        r->voters = (int)wire_read_uvarint(&record->value) - 1;
        break;
    }
}

/* Offsets in a snapshot mean nothing: all of it is as of its end. */
static const char *apply_batch(struct replay *r, struct batch *b, bool snapshot)
{
    for (struct record record; batch_next(b, &record);) {
        struct stamp at = snapshot ? r->end : (struct stamp){record.offset, record.time_ms};
        if (!snapshot && record.offset < r->known)
            continue;
        if (b->control)
            apply_control(r, &record, b->leader_epoch);
        else
            image_apply(r->image, record.value, at);
        if (!snapshot)
            r->end = at;
    }
    return b->records.why;
}

/* ---- the snapshot ---- */

static int read_snapshot(struct replay *r, struct snapshot_id id, char **ret_why)
{
    g_autofree char *path = snapshot_path(r->dir, id);
    struct batch_file *file;
    struct batch batch;
    int rc = batch_file_open(path, &file, ret_why);
    if (rc < 0)
        return rc;
    r->end = (struct stamp){.offset = MAX(id.offset - 1, 0)};
    r->complete = false;
    while ((rc = batch_file_next(file, &batch, ret_why)) > 0) {
        const char *why = apply_batch(r, &batch, true);
        if (why) {
            *ret_why = g_strdup_printf("%s: %s", path, why);
            rc = -EUCLEAN;
            break;
        }
    }
    batch_file_close(file);
    if (rc == 0 && !r->complete) {
        *ret_why = g_strdup_printf("%s: the snapshot is incomplete: its footer is missing", path);
        rc = -EUCLEAN;
    }
    r->known = id.offset;
    return rc == -EAGAIN ? -EUCLEAN : rc;
}

static void forget(struct replay *r)
{
    image_free(r->image);
    r->image = image_new(r->config.warn, r->config.ctx);
    r->known = r->next = 0;
    r->end = (struct stamp){0};
    r->leader = -1;
    r->voters = 0;
}

/* ---- the log ---- */

static int open_segment(struct replay *r, int64_t offset, char **ret_why)
{
    g_autofree char *path = segment_path(r->dir, offset);
    struct batch_file *file;
    int rc = batch_file_open(path, &file, ret_why);
    if (rc == 0) {
        batch_file_close(r->segment);
        r->segment = file;
        r->base = r->next = offset;
    }
    return rc;
}

/* Opens the next segment. 1; 0: there is none (yet); or -errno with one line. */
static int go_on(struct replay *r, char **ret_why)
{
    if (r->next <= r->base || !batch_file_is_same(r->segment))
        return 0;
    int rc = open_segment(r, r->next, ret_why);
    if (rc != -ENOENT)
        return rc == 0 ? 1 : rc;
    g_clear_pointer(ret_why, g_free);
    return 0;
}

static bool has_later_snapshot(const struct replay *r)
{
    g_autofree char *why = NULL;
    struct log_files files;
    if (log_files_list(r->dir, &files, &why) < 0)
        return false;
    bool later = files.snapshots->len > 0 && g_array_index(files.snapshots, struct snapshot_id, 0).offset > r->next;
    log_files_clear(&files);
    return later;
}

static bool has_later_segment(const struct replay *r)
{
    g_autofree char *path = r->next < r->last_base ? segment_path(r->dir, r->last_base) : NULL;
    return path && g_file_test(path, G_FILE_TEST_EXISTS); /* a truncation may have removed it */
}

/* False: it is not the one that follows. */
static bool take_batch(struct replay *r, struct batch *b)
{
    if (b->base_offset != r->next || b->last_offset < b->base_offset)
        return false;
    const char *why = apply_batch(r, b, false);
    if (why) { /* the checksum is right, so somebody meant it */
        g_autofree char *text = g_strdup_printf("offset %" PRId64 ": a record cannot be read: %s", r->next, why);
        r->config.warn(r->config.ctx, text);
    }
    r->next = b->last_offset + 1;
    if (r->config.batch && r->next > r->known)
        r->config.batch(r->config.ctx, r->end);
    return true;
}

static enum replay_state changed(char **ret_why, const char *why)
{
    g_free(*ret_why);
    *ret_why = g_strdup(why);
    return REPLAY_CHANGED;
}

void replay_set_limit(struct replay *r, int64_t offset)
{
    r->limit = offset;
}

enum replay_state replay_read(struct replay *r, char **ret_why)
{
    struct batch batch;
    int rc = 0;
    if (!r->segment)
        return REPLAY_END;
    if (!batch_file_is_same(r->segment))
        return changed(ret_why, "what had not been confirmed was withdrawn from the metadata log");
    batch_file_drop_read_ahead(r->segment); /* it is older than the limit, which may confirm another batch there */
    do {
        if (r->next >= r->limit && batch_file_has_more(r->segment))
            return REPLAY_HELD;
        rc = batch_file_next(r->segment, &batch, ret_why);
        if (rc == 1 && !take_batch(r, &batch)) {
            *ret_why = g_strdup_printf("%s: offset %" PRId64 " is missing", batch_file_path(r->segment), r->next);
            rc = -EUCLEAN;
        }
        if (rc == 0)
            rc = go_on(r, ret_why);
    } while (rc == 1);
    if ((rc == 0 || rc == -EAGAIN) && batch_file_is_gone(r->segment))
        return changed(ret_why, "the metadata log was recreated");
    if (rc == 0 && has_later_segment(r))
        rc = explain(-EUCLEAN, ret_why,
                "%s: a segment is missing: no file begins at offset %" PRId64 ", but later ones exist", r->dir,
                r->next);
    if (rc < 0 && rc != -EAGAIN && has_later_snapshot(r))
        return changed(ret_why, "the metadata log goes on in a later snapshot");
    return rc == 0 ? REPLAY_END : rc == -EAGAIN ? REPLAY_INCOMPLETE : REPLAY_STUCK;
}

/* ---- opening ---- */

/* The text of a file that the log can do without; NULL if it is absent, or with a warning. */
static char *read_optional(const struct replay *r, const char *dir, const char *name)
{
    g_autofree char *why = NULL;
    char *text = NULL;
    int rc = log_files_read_text(dir, name, &text, &why);
    if (rc < 0 && rc != -ENOENT)
        r->config.warn(r->config.ctx, why);
    return text;
}

/* The logs of topics have the same files. */
static bool is_metadata_topic(const char *dir)
{
    g_autofree char *text = NULL, *why = NULL; /* open_directory() reports it */
    return log_files_read_text(dir, "partition.metadata", &text, &why) < 0 ||
           strstr(text, "topic_id: AAAAAAAAAAAAAAAAAAAAAQ");
}

/* Does it begin with messages? Metadata records have no key, and begin with the number of their frame. */
static bool has_messages(const char *dir, int64_t offset)
{
    g_autofree char *path = segment_path(dir, offset), *why = NULL;
    struct batch_file *file;
    struct batch batch;
    struct record record;
    if (batch_file_open(path, &file, &why) < 0)
        return false;
    bool messages = batch_file_next(file, &batch, &why) == 1 && !batch.control && batch_next(&batch, &record) &&
                    (wire_left(&record.key) > 0 || wire_read_uvarint(&record.value) != 1);
    batch_file_close(file);
    return messages;
}

bool replay_is_source(const char *path)
{
    g_autofree char *name = g_path_get_basename(path), *why = NULL;
    struct snapshot_id id;
    struct log_files files;
    struct stat st;
    if (stat(path, &st) != 0 || !S_ISDIR(st.st_mode))
        return snapshot_id_parse(name, &id);
    if (log_files_list(path, &files, &why) < 0)
        return false;
    bool found = files.segments->len + files.snapshots->len > 0 && is_metadata_topic(path);
    if (found && files.segments->len > 0)
        found = !has_messages(path, g_array_index(files.segments, int64_t, 0));
    log_files_clear(&files);
    return found;
}

/* The newest snapshot that can be read and from which the log goes on; or the log alone, if it is whole. */
static int find_start(struct replay *r, const struct log_files *files, char **ret_why)
{
    int rc = -ENOENT;
    for (guint i = 0; i < files->snapshots->len; i++) {
        struct snapshot_id id = g_array_index(files->snapshots, struct snapshot_id, i);
        g_autofree char *why = NULL;
        forget(r);
        int err = read_snapshot(r, id, &why);
        if (err == 0) {
            g_clear_pointer(ret_why, g_free);
            return 0;
        }
        if (err != -EACCES && err != -ENOENT)
            r->config.warn(r->config.ctx, why);
        if (rc == -ENOENT) {
            rc = err;
            g_free(*ret_why);
            *ret_why = g_steal_pointer(&why);
        }
    }
    forget(r);
    if (log_files_segment_of(files, 0) < 0)
        return rc;
    g_clear_pointer(ret_why, g_free);
    return 0;
}

/* Whom the quorum follows, if the log that is left does not say it. */
static void read_quorum_state(struct replay *r)
{
    g_autofree char *text = r->leader < 0 ? read_optional(r, r->dir, "quorum-state") : NULL;
    int64_t leader, epoch;
    if (!text)
        return;
    cJSON *state = json_parse(text, strlen(text), NULL);
    const cJSON *voters = cJSON_GetObjectItemCaseSensitive(state, "currentVoters");
    if (r->voters == 0)
        r->voters = cJSON_GetArraySize(voters);
    if (json_integer(cJSON_GetObjectItemCaseSensitive(state, "leaderId"), 0, INT32_MAX, &leader) &&
            json_integer(cJSON_GetObjectItemCaseSensitive(state, "leaderEpoch"), 0, INT32_MAX, &epoch))
        image_set_leader(r->image, (int32_t)leader, (int32_t)epoch, (struct stamp){0});
    cJSON_Delete(state);
}

static void read_cluster_id(struct replay *r)
{
    g_autofree char *parent = g_path_get_dirname(r->dir), *text = read_optional(r, parent, "meta.properties");
    if (!text)
        return;
    g_auto(GStrv) lines = g_strsplit(text, "\n", 0);
    for (size_t i = 0; lines[i]; i++)
        if (g_str_has_prefix(lines[i], "cluster.id="))
            image_set_cluster_id(r->image, g_strchomp(lines[i] + strlen("cluster.id=")));
}

static int open_directory(struct replay *r, char **ret_why)
{
    struct log_files files;
    int rc = log_files_list(r->dir, &files, ret_why);
    if (rc < 0)
        return rc;
    g_free(read_optional(r, r->dir, "partition.metadata"));
    rc = find_start(r, &files, ret_why);
    r->last_base = log_files_segment_of(&files, INT64_MAX);
    int64_t segment = log_files_segment_of(&files, r->known);
    if (rc == 0 && segment >= 0)
        rc = open_segment(r, segment, ret_why);
    else if (rc == 0 && files.segments->len > 0)
        r->config.warn(
                r->config.ctx, "the log starts after the end of the newest snapshot, so only the snapshot is shown");
    log_files_clear(&files);
    if (rc == -ENOENT && !*ret_why)
        return explain(rc, ret_why, "%s: found neither a snapshot nor the first segment of the log", r->dir);
    return rc;
}

int replay_open(const struct replay_config *config, struct replay **ret, char **ret_why)
{
    struct replay *r = g_new0(struct replay, 1);
    g_autofree char *name = g_path_get_basename(config->source), *why = NULL;
    struct snapshot_id id;
    bool single = snapshot_id_parse(name, &id);
    r->config = *config;
    r->config.batch = NULL;
    r->limit = config->limit;
    r->dir = single ? g_path_get_dirname(config->source) : g_strdup(config->source);
    forget(r);
    int rc = single ? read_snapshot(r, id, ret_why) : open_directory(r, ret_why);
    if (rc < 0) {
        replay_close(r);
        return rc;
    }
    read_cluster_id(r);
    enum replay_state state = replay_read(r, &why);
    for (int i = 0; state == REPLAY_INCOMPLETE && i < 5; i++) { /* a controller may be writing it just now */
        g_clear_pointer(&why, g_free);
        g_usleep(10000);
        state = replay_read(r, &why);
    }
    if (state == REPLAY_CHANGED) {
        *ret_why = g_steal_pointer(&why);
        replay_close(r);
        return -EAGAIN;
    }
    if (why)
        config->warn(config->ctx, why);
    if (!single)
        read_quorum_state(r);
    r->config.batch = config->batch;
    *ret = r;
    return 0;
}

void replay_close(struct replay *r)
{
    if (r) {
        image_free(r->image);
        batch_file_close(r->segment);
        g_free(r->dir);
        g_free(r);
    }
}

bool replay_has_log(const struct replay *r)
{
    return r->segment != NULL;
}

struct image *replay_image(struct replay *r)
{
    return r->image;
}

struct stamp replay_end(const struct replay *r)
{
    return r->end;
}

bool replay_is_confirmed(const struct replay *r)
{
    return r->voters == 1 || r->end.offset < r->known;
}
