#include "controller/program/repository/permissions.h"

bool permissions_lack(int32_t authorized, int operation)
{
    return authorized > 0 && !((uint32_t)authorized & 1U << operation);
}

int32_t permissions_on_cluster(const struct admin *a)
{
    g_autoptr(Request) r = cluster_operations_request();
    query_send_now(a->write->query, query_route(a->write->query, TO_CONTROLLER).forwarder, r, 0);
    const struct DescribeClusterResponse *told = request_wait(r);
    return told && told->ErrorCode == KERR_NONE ? MAX(told->ClusterAuthorizedOperations, 0) : 0;
}
