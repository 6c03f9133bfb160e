#pragma once
/*
 * A hosted cluster repairs some damage that Kafka leaves after an edit by hand, so that a test can go on.
 * A rehearsal must end as it would in production, so -o norepair turns these repairs off.
 *
 * Each repair is decided at one place. That place either repairs and gives the warning below, or does what Kafka 3.9.1
 * does. tests/golden has Kafka's behaviour.
 */

enum repair {
    REPAIR_MARKER,           /* The removed marker of a deletion that has begun is restored. */
    REPAIR_WITHDRAWAL,       /* Removing the marker cancels a deletion that has not begun. */
    REPAIR_DELETION,         /* A partition is deleted although its state was removed. */
    REPAIR_STATE,            /* A rewritten partition state takes effect at once. */
    REPAIR_LEADER_EPOCH,     /* The leader epoch is raised above that of a broker which refuses a state. */
    REPAIR_ROLE,             /* A leader stops leading if a rewritten assignment lacks it. */
    REPAIR_ISR,              /* Brokers that are no replicas are removed from the ISR. */
    REPAIR_PROPOSAL,         /* A leader's new ISR is refused if it has a broker that is no replica. */
    REPAIR_CONTROLLER_EPOCH, /* The controller epoch is raised above that of a partition state. */
    REPAIR_TOPIC_ID,         /* A rewritten topic znode gets its id back. */
    REPAIR_PARTITION,        /* A partition is created although its predecessor's znodes were removed by hand. */
    REPAIR_PLAN,             /* The moves of a topic whose znodes were removed leave the plan. */
    REPAIR_DIRECTORY,        /* The directory of an earlier topic of the same name is renamed. */
};

/* What anybody must know before rescuing a topic whose deletion has begun. */
#define RESCUE_RISK                                                                                                    \
    "a partition keeps its messages only if no emptied replica becomes its leader, so copy the stopped brokers' "      \
    "directories first"

/* Kafka's deletion does not wait for a move to end. A hosted one does, in every mode. */
#define BEGUN_IN_KAFKA "Kafka would already have deleted the replicas on the running brokers"

/* Returns a static text that says what was repaired and what Kafka would do, and that names the option. */
const char *repair_warning(enum repair repair);
