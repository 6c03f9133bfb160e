# What the lines of .state/faults do to the requests of clients, and the clients' lines in .state/requests.
# bats file_tags=early
load ../../lib/mount
load ../../lib/wire

setup() {
    new_cluster "${AUTHORIZER[@]}"
    start_kafkafs
    topic a '{"0":[1],"1":[2,1]}'
    topic b '{"0":[1],"1":[2,1]}'
    settle
}

# bats test_tags=slow
@test "every version of every request takes every effect" {
    stop_kafkafs
    mkdir "$D/1b"
    echo "log.dirs=$D/1,$D/1b" >>"$C/server-1.properties"
    start_kafkafs
    kill_broker 2
    settle
    start_broker 2
    settle
    echo 'a 0 0 9 -' >"$M/.state/topics/a/offsets"
    mkdir -p "$M/consumers/h/offsets/a"
    echo 1 >"$M/consumers/h/offsets/a/0"
    python3 -B "$BATS_TEST_DIRNAME/../../lib/every_request.py" "$M" "$(field "$M/brokers/ids/1" .port)" "$D/1b"
}

@test "an error for one topic leaves that topic alone, and the others are changed" {
    echo '* error=POLICY_VIOLATION topic=a' >"$M/.state/faults"
    wire '
both = lambda key="Name", **fields: [{key: name, **fields} for name in "ab"]
for name, version, fields in [
    ("IncrementalAlterConfigs", 1, dict(Resources=both("ResourceName", ResourceType=2, Configs=[dict(Name="retention.ms", Value="5")]))),
    ("CreateAcls", 3, dict(Creations=both("ResourceName", ResourceType=2, Principal="User:u", Host="*", Operation=3, PermissionType=3))),
    ("OffsetCommit", 8, dict(GroupId="g", Topics=both(Partitions=[{}]))),
    ("AlterPartitionReassignments", 0, dict(Topics=both(Partitions=[dict(Replicas=[3])])))]:
    assert codes(connect().ask(name, version, **fields))[-2:] == [44, 0], name'
    settle
    is "$(grep -l retention.ms "$M"/config/topics/*)" "$M/config/topics/b"
    is "$(ls "$M/kafka-acl/Topic") $(ls "$M/consumers/g/offsets")" 'b b'
    is "$(leader a 0) $(leader b 0)" '1 3'
}

@test "a topic that a request names by its id, or lists among all, meets its fault" {
    printf '%s\n' 'Metadata error=LEADER_NOT_AVAILABLE topic=a count=1' 'DeleteTopics error=POLICY_VIOLATION topic=a' >"$M/.state/faults"
    wire '
b = connect()
assert codes(b.ask("Metadata", 12, Topics=[])) == [], "a request for no topic does not use the line up"
listed = lambda: {t["Name"]: t for t in b.ask("Metadata", 12, Topics=None)["Topics"]}
assert {name: (t["ErrorCode"], len(t["Partitions"])) for name, t in listed().items()} == {"a": (5, 0), "b": (0, 2)}
ids = [dict(TopicId=t["TopicId"]) for _, t in sorted(listed().items())]
assert codes(b.ask("DeleteTopics", 6, Topics=ids, TimeoutMs=20000)) == [44, 0]'
    settle
    gone b
    [ -d "$D/1/a-0" ]
    grep ' DeleteTopics POLICY_VIOLATION topic=a topic=b fault$' "$M/.state/requests"
}

@test "the conditions select by broker, client and group, and after and count by number" {
    printf '%s\n' 'ApiVersions drop broker=2' 'ApiVersions error=INVALID_REQUEST client=tool-* after=1 count=2' \
        'ApiVersions error=POLICY_VIOLATION client=tool-2' 'OffsetCommit error=NOT_COORDINATOR group=g*' >"$M/.state/faults"
    wire '
ask = lambda client, broker=1: outcome(connect(broker, client), "ApiVersions", 0)
assert [ask("other"), ask("other", 2), ask(None, 3)] == [[0], "closed", [0]]
assert [ask("tool-1"), ask("tool-2"), ask("tool-1"), ask("tool-1"), ask("tool-2")] == [[0], [42], [42], [0], [44]]
commit = lambda group: outcome(connect(), "OffsetCommit", 8, GroupId=group, Topics=[dict(Name="a", Partitions=[{}])])
assert [commit("g1"), commit("h")] == [[16], [0]]'
    is "$(ls "$M/consumers")" h
    is "$(sed 's/.* //' "$M/.state/faults" | xargs)" '1 2 1 1'
}

@test "later requests of a held connection wait, and are answered in their order" {
    echo 'Metadata hold' >"$M/.state/faults"
    wire '
b = connect()
for key, number in (3, 1), (18, 2):
    data = struct.pack(">hhih", key, 0, number, -1) + (bytes(4) if key == 3 else b"")
    b.socket.sendall(struct.pack(">i", len(data)) + data)
until_hit()
assert outcome(connect(), "ApiVersions", 0) == [0]
(M / ".state/settled").read_text()
assert not select.select([b.socket], [], [], 0)[0]
FAULTS.write_text("none\n")
assert [struct.unpack_from(">i", b.read(struct.unpack(">i", b.read(4))[0]))[0] for _ in range(2)] == [1, 2]'
}

@test "a held request is carried out after its client has left, but not after its broker has died" {
    echo '* hold' >"$M/.state/faults"
    wire '
quota = dict(Entity=[dict(EntityType="user", EntityName="u")], Ops=[dict(Key="producer_byte_rate", Value=5)])
for broker, name in (1, "DeleteTopics"), (2, "AlterClientQuotas"):
    b = connect(broker)
    b.exchange = lambda data: b.socket.sendall(struct.pack(">i", len(data)) + data) or b.read(1)
    b.socket.settimeout(.001)
    with contextlib.suppress(TimeoutError):
        b.ask(name, 1, TopicNames=["a"], TimeoutMs=20000, Entries=[quota])
    until_hit(broker)
    b.socket.close()'
    kill_broker 2
    start_broker 2
    echo none >"$M/.state/faults"
    settle
    grep ' 1 - User:ANONYMOUS DeleteTopics ok topic=a fault' "$M/.state/requests"
    grep ' 2 - User:ANONYMOUS AlterClientQuotas dropped user=u fault' "$M/.state/requests"
    gone a
    is "$(ls "$M/config/users")" ''
}

@test "settled waits for a request that a change of the faults has released" {
    wire '
FAULTS.write_text("CreateTopics hold\n")
held = [connect() for _ in range(50)]
for i, b in enumerate(held):
    b.exchange = lambda data: b.socket.sendall(struct.pack(">i", len(data)) + data) or b.read(1)
    b.socket.settimeout(.001)
    with contextlib.suppress(TimeoutError):
        b.ask("CreateTopics", 2, Topics=[dict(Name=f"t{i}", NumPartitions=1, ReplicationFactor=3)], timeoutMs=20000)
until_hit(50)
FAULTS.write_text("none\n")
(M / ".state/settled").read_text()
assert (M / ".state/requests").read_text().count(" CreateTopics ok ") == 50'
    is "$(find "$D" -name 't*-0' | wc -l)" 150
}

# bats test_tags=slow
@test "a line of the log is bounded, keeps its columns, and shows no secret" {
    wire '
b = connect(client="my tool\n%")
b.ask("Metadata", 12, Topics=[dict(Name=f"t{i}") for i in range(100000)], AllowAutoTopicCreation=False)
b.ask("DescribeGroups", 5, Groups=["x y\nforged", "é" * 20000])
b.ask("CreateTopics", 7, Topics=[dict(Name="new", NumPartitions=1, ReplicationFactor=1)], validateOnly=True)
b.ask("IncrementalAlterConfigs", 1, Resources=[dict(ResourceType=4, ResourceName="1", Configs=[dict(Name="ssl.key.password", Value="hunter2")])])
with contextlib.suppress(EOFError):
    b.exchange(struct.pack(">hhih", 0, 8, 1, 3) + b"app")'
    grep -v ' controller ' "$M/.state/requests" | cut -d' ' -f2- >"$W/log"
    is "$(cut -d' ' -f4 "$W/log" | xargs)" 'Metadata DescribeGroups CreateTopics IncrementalAlterConfigs Produce'
    grep -x '1 my%20tool%0A%25 User:ANONYMOUS Metadata UNKNOWN_TOPIC_OR_PARTITION topic=t0 .* topic=t19 more=99980' "$W/log"
    grep ' ok group=x%20y%0Aforged group=éé.*é\.\.\.$' "$W/log"
    grep ' CreateTopics ok topic=new validate-only$' "$W/log"
    grep -x '1 app User:ANONYMOUS Produce dropped -' "$W/log"
    run -1 grep hunter2 "$W/log"
    [ "$(wc -c <"$W/log")" -lt 2000 ]
}
