/* `tables/quorum`. */
#include "controller/admin/readers/live.h"
#include "controller/mount/state/files.h"

typedef struct DescribeQuorumResponse_PartitionData Quorum;
typedef struct DescribeQuorumResponse_ReplicaState Node;

static void append_node(GString *out, const Node *node, const char *role, const Node *leader)
{
    bool has_lag = leader && leader->LogEndOffset >= 0 && node->LogEndOffset >= 0;
    append_number(out, node->ReplicaId, " ");
    append_field(out, role, " ");
    append_number(out, node->LogEndOffset, " ");
    append_number(out, has_lag ? leader->LogEndOffset - node->LogEndOffset : UNKNOWN, " ");
    append_time(out, node->LastFetchTimestamp, "\n");
}

void read_quorum_table(struct state_file *f)
{
    const Quorum *quorum = quorum_describe(f->query);
    if (!quorum)
        return;
    const Node *leader = quorum_find_voter(quorum, quorum->LeaderId);
    WIRE_FOREACH (node, quorum->CurrentVoters)
        append_node(f->text, node, node == leader ? "leader" : "follower", leader);
    WIRE_FOREACH (node, quorum->Observers)
        append_node(f->text, node, "observer", leader);
}
