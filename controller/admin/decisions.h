#pragma once
/* How a mount treats its writes. A hosted cluster starts with none of these, so that it stores what it is given, as
 * ZooKeeper does. Kafka's clients never get them. Pure. */
#include <stdbool.h>

struct decisions {
    bool warns;              /* An operation looks for risks, and reports them. The guards build on that. */
    bool asks_brokers;       /* The brokers validate configs, and tell their defaults. */
    bool applies_live_rules; /* What would harm a live cluster is refused (namespace/live_rules.h). */
    bool writes_like_kafka;  /* Znodes get the content, the companions and the version checks of Kafka's own tools. */
    bool records_undo;       /* Each change gets a record (record.h). */
    bool notifies;           /* A config's change notification is part of its write. */
};

/* `rehearses`: the cluster is a live one, or a hosted one with -o guard or -o confirm. `notify`: -o notify. */
static inline struct decisions decisions_for(bool rehearses, bool notify)
{
    return (struct decisions){.warns = rehearses,
            .asks_brokers = rehearses,
            .applies_live_rules = rehearses,
            .writes_like_kafka = rehearses,
            .records_undo = rehearses,
            .notifies = rehearses || notify};
}
