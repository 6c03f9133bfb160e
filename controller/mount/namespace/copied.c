#include "controller/mount/namespace/copied.h"
#include <string.h>
#include "controller/kafka/znodes.h"
#include "controller/mount/namespace/schema.h"
#include "fs/tree/path.h"

#define STATE "/brokers/topics/*/partitions/*/state"

static bool same_bytes(const struct bytes *a, const struct bytes *b)
{
    size_t a_len = a->len - (a->len > 0 && a->data[a->len - 1] == '\n');
    size_t b_len = b->len - (b->len > 0 && b->data[b->len - 1] == '\n');
    return a_len == b_len && memcmp(a->data, b->data, a_len) == 0;
}

/* Epochs are left out of the comparison: each cluster counts its own. */
static bool same_leadership(const struct bytes *a, const struct bytes *b)
{
    struct leader_and_isr x = {0}, y = {0};
    bool same = leader_and_isr_decode(a, &x, NULL) && leader_and_isr_decode(b, &y, NULL) && x.leader == y.leader &&
                broker_ids_equal(x.isr, y.isr);
    leader_and_isr_clear(&x);
    leader_and_isr_clear(&y);
    return same;
}

/* Keeps the present value. Says so if the copy has another one. */
static void leave_out(const struct bytes *copied, const struct bytes *present, struct plan *ret)
{
    ret->type = PLAN_NOTHING;
    if (!present)
        ret->reason = g_strdup("not copied: only a running broker creates this node");
    else if (!same_bytes(copied, present) && !same_leadership(copied, present))
        ret->reason = g_strdup("not copied: the cluster maintains this node, so its current value was kept");
}

/* The state of a partition that nobody has led yet. The controller begins it with the replicas that are there, above
 * the copied epoch, whoever was in sync where the copy comes from. */
static struct bytes *state_to_begin(const struct bytes *copied)
{
    struct leader_and_isr l = {0};
    leader_and_isr_decode(copied, &l, NULL);
    broker_ids_unref(l.isr);
    l.isr = broker_ids_new(NULL, 0);
    l.leader = LEADER_NONE;
    l.controller_epoch = 0;
    struct bytes *state = leader_and_isr_encode(&l);
    leader_and_isr_clear(&l);
    return state;
}

/* The node is not there, so the copy makes it. In a tree without brokers nobody else would. */
static void take_over(const struct actions *a, const char *path, const struct bytes *copied, struct plan *ret)
{
    struct bytes *stored;
    char *why;
    int err = schema_check_value(&a->admin.dialect, path, copied, &stored, NULL, &why);
    if (err != 0) {
        plan_refuse_with(ret, err, why);
        return;
    }
    if (path_matches(path, STATE) && mirror_exists(a->admin.mirror, "/controller")) {
        bytes_unref(stored);
        stored = state_to_begin(copied);
    }
    txn_create(plan_txn(ret, /* plan_again= */ true), path, stored, 0); /* the cluster may be quicker */
}

bool plan_copied(const struct actions *a, const struct request *r, struct plan *ret)
{
    const char *path = r->type == REQ_RENAME ? r->new_path : r->path;
    const struct path_row *row = path_row_of(path);
    bool writes = r->type == REQ_CREATE || r->type == REQ_SET || (r->type == REQ_RENAME && !r->path);
    if (!writes || !schema_is_kept(row, path))
        return false;
    struct bytes *present = NULL;
    bool exists = mirror_get(a->admin.mirror, path, &present, NULL) == ZOK;
    bool ephemeral = row->flags & PATH_EPHEMERAL;
    if (present || ephemeral)
        leave_out(r->value, present, ret);
    else if (!exists && a->admin.decisions.applies_live_rules && path_matches(path, STATE))
        ret->type = PLAN_NOTHING; /* the controller will create it */
    else if (!exists)
        take_over(a, path, r->value, ret);
    bytes_unref(present);
    return present || ephemeral || !exists;
}
