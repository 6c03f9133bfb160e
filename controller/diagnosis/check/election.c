/* Who is the controller, and since when (kafka.zk.ControllerZNode, ControllerEpochZNode). */
#include "controller/diagnosis/check/node.h"

#include <inttypes.h>
#include <string.h>
#include "controller/diagnosis/check/survey.h"
#include "controller/diagnosis/check/topic.h"

/* ---- /controller ---- */

static bool controller_is_unreadable(struct look *l)
{
    const struct node *n = l->thing;
    const cJSON *kraft = document_get(&n->doc, "kraftControllerEpoch");
    return !json_is_int32(document_get(&n->doc, "brokerid")) || (kraft && !json_is_int32(kraft));
}

static bool controller_is_kraft(struct look *l)
{
    const struct node *n = l->thing;
    return node_number(n, "kraftControllerEpoch", -1) >= 0 && fact(l, "id", "%" PRId64, node_number(n, "brokerid", -1));
}

static bool controller_is_kraft_and_has_migrated(struct look *l)
{
    return mirror_exists(l->check->tree, "/migration") && controller_is_kraft(l);
}

static bool controller_is_gone(struct look *l)
{
    const struct node *n = l->thing;
    int32_t id = (int32_t)node_number(n, "brokerid", -1);
    g_autofree char *name = g_strdup_printf("%d", id);
    fact(l, "id", "%s", name);
    return n->stat.ephemeral_owner == 0 ? certain(l) : !is_live(l->check, id) && wait_for(l, name);
}

#define IS_IT_RUNNING                                                                                                  \
    "# if a KRaft controller is running, it is migrating: change nothing, or a second controller becomes active\n"
#define START_ANEW "# before the next attempt, restart all brokers, one at a time, and format the controllers again\n"

static const struct rule controller[] = {
        {"controller-not-json", CHECK_ERROR, COST_NO_START, controller_is_unreadable,
                "brokers cannot parse the controller node; topics cannot be created, and a migration hangs",
                .cures = {"{rm} {node}\n"}},
        {"migration-rollback-left", CHECK_ERROR, COST_NO_START, controller_is_kraft_and_has_migrated,
                "KRaft controller {id} is registered as the controller; unless it is migrating now, topics cannot be "
                "created and the next migration hangs",
                .cures = {IS_IT_RUNNING "# if none is running: rm migration controller\n" START_ANEW}},
        {"controller-left-by-kraft", CHECK_ERROR, COST_NO_START, controller_is_kraft,
                "KRaft controller {id} left the controller node behind; topics cannot be created, and the next "
                "migration hangs",
                .cures = {IS_IT_RUNNING "# if none is running: rm controller\n"}},
        {"controller-persistent", CHECK_ERROR, COST_CONTROLLER, controller_is_gone,
                "the controller node of broker {id} is stale and does not expire; the cluster has no controller",
                .cures = {"{certain}{rm} {node}\n", "# only if the broker is permanently lost, and the node outlasts "
                                                    "its session timeout: {rm} {node}\n"}},
};

/* ---- /controller_epoch ---- */

/* ControllerEpochZNode: digits and nothing else, not even a newline. */
static bool read_epoch_of(const struct bytes *data, int32_t *ret)
{
    return data && strlen(data->data) == data->len && read_int(data->data, ret);
}

void read_epoch(struct check *c)
{
    struct bytes *data = NULL;
    check_get(c, "/controller_epoch", &data, NULL);
    if (!read_epoch_of(data, &c->epoch))
        c->epoch = -1;
    bytes_unref(data);
}

/* A number above all that brokers may know: they refuse a controller with a lower one. */
static bool give_epoch(struct look *l)
{
    enum { FAILOVERS_UNSEEN = 1000 };
    if (l->check->highest_epoch < INT32_MAX / 2)
        fact(l, "next", "%d", l->check->highest_epoch + FAILOVERS_UNSEEN);
    return true;
}

static bool epoch_is_missing(struct look *l)
{
    return node_is_missing(l) && give_epoch(l);
}

static bool epoch_is_null(struct look *l)
{
    return node_is_null(l) && give_epoch(l);
}

static bool epoch_is_no_number(struct look *l)
{
    int32_t epoch;
    return !read_epoch_of(((const struct node *)l->thing)->data, &epoch) && give_epoch(l);
}

static bool epoch_is_at_its_end(struct look *l)
{
    enum { ELECTIONS_LEFT = 1000 };
    return l->check->epoch > INT32_MAX - ELECTIONS_LEFT && fact(l, "epoch", "%d", l->check->epoch) && give_epoch(l);
}

/* One partition alone may have been written by hand, and has its own rule; of more, or of all, a controller has been
 * there. */
static bool epoch_is_set_back(struct look *l)
{
    const struct check *c = l->check;
    return c->above_epoch > 0 && (c->epoch <= 0 || c->above_epoch > 1 || c->above_epoch == c->partitions) &&
           fact(l, "epoch", "%d", c->epoch) && fact(l, "highest", "%d", c->highest_epoch) && give_epoch(l);
}

#define WRITE_EPOCH                                                                                                    \
    .cures = {"# the epoch must be higher than any that a broker has seen, and have no trailing newline\n"             \
              "# in a mount with -o raw:\nprintf {next} > {file}\n",                                                   \
            "# write a number higher than every controller_epoch in the partition states\n"}

static const struct rule controller_epoch[] = {
        {"controller-epoch-missing", CHECK_ERROR, COST_NO_START, epoch_is_missing,
                "the controller epoch is missing; topics cannot be created, and a migration hangs", WRITE_EPOCH},
        {"controller-epoch-null", CHECK_ERROR, COST_NO_START, epoch_is_null,
                "the controller epoch node has no data; topics cannot be created, " NO_ELECTION
                ", and a migration hangs",
                WRITE_EPOCH},
        {"controller-epoch-not-number", CHECK_ERROR, COST_NO_START, epoch_is_no_number,
                "the controller epoch is not a plain number (even a newline is invalid); " NO_ELECTION
                ", and a migration hangs",
                WRITE_EPOCH},
        {"controller-epoch-max", CHECK_ERROR, COST_CONTROLLER, epoch_is_at_its_end,
                "controller epoch {epoch} is about to overflow; brokers then reject every controller",
                .cures = {"# run this in a mount with -o raw, then restart all brokers, one at a time:\nprintf {next} "
                          "> {file}\n",
                        "# write a number higher than every controller_epoch in the partition states\n"}},
        {"controller-epoch-back", CHECK_ERROR, COST_CONTROLLER, epoch_is_set_back,
                "controller epoch {epoch} is lower than epoch {highest} in the partition states; brokers reject the "
                "next controller",
                WRITE_EPOCH},
};

static bool is_alone_above_epoch(struct look *l)
{
    const struct check *c = l->check;
    return c->above_epoch == 1 && c->epoch > 0 && c->partitions > 1 && fact(l, "epoch", "%d", c->epoch) &&
           fact(l, "highest", "%d", c->highest_epoch) && give_epoch(l);
}

static const struct rule states[] = {
        {"state-controller-epoch-high", CHECK_ERROR, COST_CONTROLLER, is_alone_above_epoch,
                "controller_epoch {highest} in the partition state is higher than the controller's epoch, {epoch}; the "
                "controller does not update this state, so the partition gets no new leader when its leader fails",
                .cures = {"{hosted}" SEE_STEPS,
                        "# raise the controller epoch, in a mount with -o raw:\nprintf {next} > "
                        "controller_epoch\n" THEN_ELECT,
                        "# write a controller_epoch of at most {epoch} into this state\n" THEN_ELECT}},
};

void check_election(struct check *c)
{
    LOOK_AT_NODE(c, "/controller_epoch", controller_epoch);
    if (c->first_above) {
        struct look l;
        look_init(&l, c, c->first_above, NULL);
        if (c->survey->set_aside)
            phrase(&l, "hosted", "");
        LOOK_AT(&l, states);
        look_clear(&l);
    }
    if (mirror_exists(c->tree, "/controller")) /* none is elected yet, or the cluster is down */
        LOOK_AT_NODE(c, "/controller", controller);
}
