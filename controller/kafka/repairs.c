#include "controller/kafka/repairs.h"

#define OPTION " (to rehearse that, mount with -o norepair)"

const char *repair_warning(enum repair repair)
{
    static const char *const warnings[] = {
            [REPAIR_MARKER] = "the deletion has already started and cannot be cancelled; the delete marker was "
                              "restored. In Kafka, the deletion would go on until the next controller election, which "
                              "the topic would survive" OPTION "; " RESCUE_RISK,
            [REPAIR_WITHDRAWAL] = "the deletion was cancelled. " BEGUN_IN_KAFKA
                                  ", and would go on until the next controller election" OPTION,
            [REPAIR_DELETION] = "the partition is deleted, although its state was removed. In Kafka, the deletion "
                                "would be stuck until the next controller election" OPTION,
            [REPAIR_STATE] = "the controller has applied this state at once. Kafka would apply it at the next "
                             "controller election, and only if its leader_epoch is higher than the brokers'" OPTION,
            [REPAIR_LEADER_EPOCH] = "the controller has raised the leader epoch, because a broker has a different "
                                    "state or assignment. Kafka would not, and the partition would stay stuck" OPTION,
            [REPAIR_ROLE] = "has stopped leading a partition whose assignment no longer has it. In Kafka, it would go "
                            "on leading" OPTION,
            [REPAIR_ISR] = "the controller removes brokers that are not replicas from the ISR. Kafka's controller "
                           "would leave them there" OPTION,
            [REPAIR_PROPOSAL] = "the controller has refused a new ISR, because it has a broker that is not a replica. "
                                "Kafka would accept it" OPTION,
            [REPAIR_CONTROLLER_EPOCH] = "a controller is elected with a higher epoch than this state's. Kafka would "
                                        "keep its controller, which could not change the partition" OPTION,
            [REPAIR_TOPIC_ID] = "the topic's id was restored. Kafka's next controller would use another id, and the "
                                "brokers would refuse the topic" OPTION,
            [REPAIR_PARTITION] = "the partitions were created, although their predecessors were removed by hand. Kafka "
                                 "would not create them before the next controller election" OPTION,
            [REPAIR_PLAN] = "the moves of a removed topic were taken out of the plan. In Kafka, they would stay and "
                            "block other plans until the next controller election" OPTION,
            [REPAIR_DIRECTORY] = "renamed with the suffix -stray. Kafka would keep the directory, and a new replica "
                                 "of that name would stay out of sync" OPTION,
    };
    return warnings[repair];
}
