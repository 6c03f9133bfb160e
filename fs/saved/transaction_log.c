#include "fs/saved/transaction_log.h"

#include <glib.h>
#include <string.h>
#include <zlib.h>
#include "fs/store/zookeeper/jute.h"
#include "fs/tree/path.h"

enum {
    MAGIC = 0x5a4b4c47, /* ZKLG */
    VERSION = 2,
    HEADER = 16,
    CHECKSUM = 8,
    PREFIX = CHECKSUM + 4, /* the length */
    END = 'B',
    LEAST_TXN = 8,
};

/* ZooDefs.OpCode */
enum {
    CREATE = 1,
    DELETE = 2,
    SET_DATA = 5,
    SET_ACL = 7,
    CHECK = 13,
    MULTI = 14,
    CREATE2 = 15,
    RECONFIG = 16,
    CREATE_CONTAINER = 19,
    DELETE_CONTAINER = 20,
    CREATE_TTL = 21,
    FAILED = -1,
    CREATE_SESSION = -10,
    CLOSE_SESSION = -11,
};

struct txn_header {
    int64_t session, zxid, time_ms;
    int32_t type;
    int64_t *misfit; /* gets the zxid if the tree lacks what the transaction builds on */
};

/* ---- one transaction ---- */

static void apply_create(const struct txn_header *h, struct jute_reader *in, const char *path, struct data_tree *t)
{
    struct bytes *data = jute_bytes(in);
    jute_skip_acls(in);
    bool can_be_ephemeral = h->type == CREATE || h->type == CREATE2;
    int64_t owner = can_be_ephemeral && jute_bool(in) ? h->session : 0;
    int32_t parent_cversion = in->at == in->end ? -1 /* before 3.4 */ : jute_int(in);
    if (!in->bad && !data_tree_create(t, path, data, owner, parent_cversion, h->zxid, h->time_ms))
        *h->misfit = h->zxid;
    bytes_unref(data);
}

static void apply_set(const struct txn_header *h, struct jute_reader *in, const char *path, struct data_tree *t)
{
    struct bytes *data = jute_bytes(in);
    int32_t version = jute_int(in);
    /* The server creates /zookeeper/config without a transaction, and gives it no ordinary version. */
    if (!in->bad && !data_tree_set(t, path, data, version, h->zxid, h->time_ms) && h->type != RECONFIG)
        *h->misfit = h->zxid;
    bytes_unref(data);
}

/* From 3.6 on it names the nodes that went, which the session may not have had when the snapshot was taken. */
static void apply_close_session(const struct txn_header *h, struct jute_reader *in, struct data_tree *t)
{
    g_autoptr(GPtrArray) paths = g_ptr_array_new_with_free_func(g_free);
    for (int32_t n = in->at < in->end ? jute_count(in, 4) : 0; n > 0 && !in->bad; n--)
        g_ptr_array_add(paths, jute_string(in));
    for (guint i = 0; i < paths->len && !in->bad; i++)
        if (paths->pdata[i] && path_valid(paths->pdata[i]))
            data_tree_delete(t, paths->pdata[i], h->zxid);
    in->bad = false; /* older ones may have something else there */
    data_tree_end_session(t, h->session, h->zxid);
}

/* What changes one node. NULL, or what is wrong. */
static const char *apply_one(const struct txn_header *h, struct jute_reader *in, struct data_tree *t)
{
    g_autofree char *path = jute_string(in);
    if (!path || !path_valid(path))
        return "its path is invalid";
    switch (h->type) {
    case CREATE:
    case CREATE2:
    case CREATE_CONTAINER:
    case CREATE_TTL:
        apply_create(h, in, path, t);
        break;
    case DELETE:
    case DELETE_CONTAINER:
        data_tree_delete(t, path, h->zxid);
        break;
    case SET_DATA:
    case RECONFIG:
        apply_set(h, in, path, t);
        break;
    case SET_ACL:
    case CHECK:
        break;
    default:
        return "its transaction type is not supported";
    }
    return in->bad ? "it is truncated" : NULL;
}

static struct jute_reader read_part(struct jute_reader *in, int32_t *ret_type)
{
    *ret_type = jute_int(in);
    int32_t len = jute_count(in, 1);
    struct jute_reader part = {in->at, in->at + len, in->bad};
    in->at += len;
    return part;
}

/* All or nothing: one that failed has its parts in the log, too. */
static const char *apply_multi(const struct txn_header *h, struct jute_reader *in, struct data_tree *t)
{
    const char *why = NULL;
    struct txn_header part = *h;
    int32_t n = jute_count(in, LEAST_TXN);
    struct jute_reader all = *in;
    for (int32_t i = 0; i < n; i++) {
        struct jute_reader one = read_part(&all, &part.type);
        if (part.type == FAILED || one.bad)
            return one.bad ? "it is truncated" : NULL;
    }
    for (int32_t i = 0; i < n && !why; i++) {
        struct jute_reader one = read_part(in, &part.type);
        why = apply_one(&part, &one, t);
    }
    return why;
}

static const char *apply(const struct txn_header *h, struct jute_reader *in, struct data_tree *t)
{
    const char *why = NULL;
    if (h->type == CLOSE_SESSION)
        apply_close_session(h, in, t);
    else if (h->type == MULTI)
        why = apply_multi(h, in, t);
    else if (h->type != CREATE_SESSION && h->type != FAILED)
        why = apply_one(h, in, t);
    if (!why)
        data_tree_note(t, h->zxid, h->time_ms);
    return why;
}

static struct txn_header read_txn_header(struct jute_reader *in)
{
    struct txn_header h = {0};
    h.session = jute_long(in);
    jute_int(in); /* cxid */
    h.zxid = jute_long(in);
    h.time_ms = jute_long(in);
    h.type = jute_int(in);
    return h;
}

/* ---- the file ---- */

bool transaction_log_begins(const uint8_t *bytes, size_t size)
{
    struct jute_reader in = {bytes, bytes + size, false};
    return jute_int(&in) == MAGIC;
}

enum found { COMPLETE, NOTHING, INCOMPLETE, DAMAGED };

/* Looks for a transaction at `in`, and goes on behind it if it is complete. */
static enum found next_txn(struct jute_reader *in, struct jute_reader *ret)
{
    struct jute_reader at = *in;
    uint64_t sum = (uint64_t)jute_long(&at);
    int32_t len = jute_int(&at);
    if (at.bad || (len == 0 && sum == 0))
        return NOTHING;
    if (len <= 0 || len >= at.end - at.at || at.at[len] != END)
        return INCOMPLETE;
    if (adler32_z(1, at.at, (size_t)len) != sum)
        return DAMAGED;
    *ret = (struct jute_reader){at.at, at.at + len, false};
    in->at = at.at + len + 1;
    return COMPLETE;
}

/* Is there a whole transaction anywhere behind this place? Then it is not the end of the log. */
static bool goes_on(struct jute_reader in)
{
    struct jute_reader txn;
    size_t effort = 4 * (size_t)(in.end - in.at); /* what looks like one at every byte must not take for ever */
    const uint8_t *used = in.at;                  /* the next byte that is not zero */
    for (; in.end - in.at > PREFIX; in.at++) {
        while (used < in.end && (used < in.at || *used == 0))
            used++;
        if (used - in.at >= CHECKSUM)
            in.at = used - CHECKSUM + 1;
        struct jute_reader at = in;
        uint64_t sum = (uint64_t)jute_long(&at);
        int32_t len = jute_int(&at);
        if (sum == 0 || sum > UINT32_MAX || len <= 0 || len >= at.end - at.at || at.at[len] != END)
            continue;
        if ((size_t)len > effort)
            return false;
        effort -= (size_t)len;
        if (next_txn(&in, &txn) == COMPLETE)
            return true;
    }
    return false;
}

int64_t transaction_log_gap(int64_t last, int64_t next)
{
    if (next <= last)
        return 0;
    int64_t expected = (zxid_epoch(last) == zxid_epoch(next) ? last : next & ~(int64_t)UINT32_MAX) + 1;
    return next > expected ? expected : 0;
}

struct transaction_log_end transaction_log_read(const uint8_t *bytes, size_t size, int64_t zxid, struct data_tree *t)
{
    struct transaction_log_end end = {.zxid = zxid};
    struct jute_reader in = {bytes, bytes + size, false}, txn;
    enum found found;
    if (size < HEADER) /* it has just been made */
        return end;
    if (jute_int(&in) != MAGIC || jute_int(&in) != VERSION) {
        end.why = "it is not a ZooKeeper transaction log, or its format version is not supported";
        return end;
    }
    jute_long(&in); /* dbid */
    for (const uint8_t *at = in.at; (found = next_txn(&in, &txn)) == COMPLETE; at = in.at) {
        struct txn_header h = read_txn_header(&txn);
        end.in_log = h.zxid;
        if (h.zxid <= zxid)
            continue;
        if (!end.missing) {
            end.missing = transaction_log_gap(end.zxid, h.zxid);
            end.missing_inside = at != bytes + HEADER;
        }
        h.misfit = &end.misfit;
        end.why = txn.bad ? "it is truncated" : apply(&h, &txn, t);
        end.at = (size_t)(at - bytes);
        if (end.why)
            return end;
        end.zxid = MAX(end.zxid, h.zxid);
    }
    end.at = (size_t)(in.at - bytes);
    if (found == DAMAGED)
        end.why = "its checksum is wrong";
    else if (goes_on(in))
        end.why = "it is damaged";
    return end;
}
