# The details of a denied request, as Kafka 3.9.1 gives them. tests/live/authorization.py has compared them with it.
load ../../lib/mount
load ../../lib/wire

# A client without a login may describe every topic and transactional id, and create the topics whose names begin with `new`.
setup() {
    new_cluster "${AUTHORIZER[0]}"
    start_kafkafs
    topic new-old '{"0":[1]}'
    mkdir -p "$M/kafka-acl/"{Topic,TransactionalId} "$M/kafka-acl-extended/prefixed/Topic"
    echo 'Allow Describe * User:*' >>"$M/kafka-acl/Topic/*"
    echo 'Allow Describe * User:*' >>"$M/kafka-acl/TransactionalId/*"
    echo 'Allow Create * User:*' >>"$M/kafka-acl-extended/prefixed/Topic/new"
    settle
}

# rows PYTHON: runs the code, in which `row(REQUEST, VERSION, FIELDS, PART, EXPECTED)` checks a part of one response.
rows() {
    wire "
def row(name, version, fields, part, expected):
    try:
        found = part(connect().ask(name, version, **fields))
    except EOFError:
        found = 'closed'
    assert found == expected, f'{name} {version} {fields}: {found}'
$1"
}

@test "the response to a request that the cluster's ACLs deny repeats what Kafka's does" {
    rows '
row("DescribeClientQuotas", 1, {}, lambda r: (r["ErrorCode"], r["Entries"]), (31, None))
row("DescribeUserScramCredentials", 0, {"Users": [{"Name": "a"}, {"Name": "b"}]},
    lambda r: (codes(r), [u["User"] for u in r["Results"]]), ([31, 31, 31], ["", ""]))
row("DescribeUserScramCredentials", 0, {"Users": None}, codes, [31])
row("ListPartitionReassignments", 0, {"Topics": [{"Name": "a", "PartitionIndexes": [0, 7]}]},
    lambda r: (r["ErrorCode"], [p["PartitionIndex"] for p in r["Topics"][0]["Partitions"]]), (31, [0, 7]))
row("AlterPartitionReassignments", 0, {"Topics": [{"Name": "a"}, {"Name": "b", "Partitions": [{}]}]},
    lambda r: (codes(r), [t["Name"] for t in r["Responses"]]), ([31, 31], ["a", "b"]))
row("AlterReplicaLogDirs", 2, {"Dirs": [{"Topics": [{"Name": "a"}]}]}, lambda r: r["Results"], [{"TopicName": "a", "Partitions": []}])
twice = [{"EntityType": "user", "EntityName": name} for name in "ab"]
row("AlterClientQuotas", 1, {"Entries": [{"Entity": twice}]}, lambda r: (codes(r), r["Entries"][0]["Entity"]), ([31], twice))
row("FindCoordinator", 6, {"KeyType": 2, "CoordinatorKeys": ["share"]}, codes, [31])
loggers = {"Resources": [{"ResourceType": 8, "ResourceName": "1"}]}
row("IncrementalAlterConfigs", 1, loggers, codes, [31])
row("AlterConfigs", 2, loggers, codes, [42])
acls = {"ResourceTypeFilter": 1, "PatternTypeFilter": 1, "PermissionType": 1}
row("DescribeAcls", 3, acls | {"Operation": 1}, codes, [31])
row("DescribeAcls", 3, acls | {"Operation": 0}, codes, "closed")'
}

@test "denials of topics, groups and transactional ids have Kafka's codes" {
    rows '
topics = [{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1} for name in "new new-old other new-2 new-2 __cluster_metadata".split()]
row("CreateTopics", 7, {"Topics": topics}, lambda r: [(t["ErrorCode"], t.get("TopicConfigErrorCode", 0)) for t in r["Topics"]],
    [(0, 29), (36, 0), (29, 29), (42, 29), (42, 0)])
invalid = {"Topics": [{"Name": "a b"}, {"Name": "new b"}]}
row("Metadata", 12, invalid, codes, [29, 17])
row("Metadata", 12, invalid | {"AllowAutoTopicCreation": False}, codes, [17, 17])
offsets = {"GroupId": "g", "Topics": [{"Name": "new-old", "PartitionIndexes": [0]}]}
for version, expected in enumerate([[30], [], [30]]):
    row("OffsetFetch", version, offsets, codes, expected)
row("DescribeTransactions", 0, {"TransactionalIds": ["a\udcff"]}, codes, [105])'
}

@test "an ACL for the prefix * applies to the group that is named *, and is no wildcard" {
    mkdir -p "$M/kafka-acl-extended/prefixed/Group"
    echo 'Allow Describe * User:*' >>"$M/kafka-acl-extended/prefixed/Group/*"
    rows 'row("FindCoordinator", 4, {"CoordinatorKeys": ["*", "*g", "g"]}, codes, [0, 0, 30])'
}
