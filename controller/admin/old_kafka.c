#include "controller/admin/old_kafka.h"

#include "controller/kafka/lookup.h"
#include "fs/tree/path.h"

#define BEFORE(release, what) "before Kafka " release ", only zk:// can " what

static const struct {
    const struct wire_message *request;
    const char *advice;
} additions[] = {
        {&AlterClientQuotasRequest_message, BEFORE("2.6", "change quotas")},
        {&AlterPartitionReassignmentsRequest_message, BEFORE("2.4", "show and start moves")},
        {&AlterUserScramCredentialsRequest_message, BEFORE("2.7", "change passwords")},
        {&CreateAclsRequest_message, BEFORE("2.0", "change ACLs")},
        {&DeleteAclsRequest_message, BEFORE("2.0", "change ACLs")},
        {&ElectLeadersRequest_message, BEFORE("2.2", "elect leaders")},
        {&IncrementalAlterConfigsRequest_message, BEFORE("2.3", "change configs")},
};

const char *old_kafka_advice(const struct admin *a, const struct wire_message *request)
{
    bool is_polled_zookeeper = admin_kind(a).polled && !admin_is_kraft(a);
    for (size_t i = 0; is_polled_zookeeper && i < G_N_ELEMENTS(additions); i++)
        if (additions[i].request == request)
            return additions[i].advice;
    return NULL;
}

const char *old_kafka_advice_for_path(const struct admin *a, const char *path)
{
    if (path_is_under(path, REASSIGN_PARTITIONS))
        return old_kafka_advice(a, &AlterPartitionReassignmentsRequest_message);
    if (path_is_under(path, "/config/clients") || path_is_under(path, "/config/users") ||
            path_is_under(path, "/config/ips"))
        return old_kafka_advice(a, &AlterClientQuotasRequest_message);
    return NULL;
}
