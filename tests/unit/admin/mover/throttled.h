#pragma once
/* A fake cluster for throttled moves. Topics t and u begin on broker 1. */
#include "tests/unit/admin/mover/moves.h"

enum { SECOND = 1000, MINUTE = 60000 };

static unsigned edits, reads;
static int edit_error;
static struct fake_call lost_edit;
static int64_t copied; /* The bytes of each new replica. */

static inline void watch(struct fake_call *call)
{
    reads += call->request == &ListPartitionReassignmentsRequest_message;
    if (call->request != &IncrementalAlterConfigsRequest_message)
        return;
    edits++;
    if (edit_error != 0)
        lost_edit = *call;
    call->err = edit_error;
}

static inline void report_copies(struct fake_call *call)
{
    if (call->request != &DescribeLogDirsRequest_message)
        return;
    WIRE_FOREACH (dir, ((struct DescribeLogDirsResponse *)call->response)->Results)
        WIRE_FOREACH (t, dir->Topics)
            WIRE_FOREACH (log, t->Partitions)
                if (fake_has_node(fake_partition(t->Name, log->PartitionIndex)->adding, call->broker))
                    log->PartitionSize = copied;
}

static inline int setup(void **state)
{
    fake_begin();
    fake.omits_defaults = true;
    fake.before = watch;
    fake.after = report_copies;
    edits = reads = edit_error = 0;
    copied = 0;
    fake_add_topic("t", 3, "1", 1000);
    fake_add_topic("u", 1, "1", 1000);
    return 0;
}

static inline void begin(const char *plan)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(set_throttle("1K"));
    assert_ok(apply("t", plan));
}
