#include "controller/admin/readers/live.h"
#include "controller/admin/readers/enforced_min_isr.h"

const struct cluster_reader live_reader = {
        .topics = live_topics,
        .logs = live_logs,
        .offsets = live_offsets,
        .min_isr = live_min_isr,
        .list_groups = live_list_groups,
        .describe_groups = live_describe_groups,
};
