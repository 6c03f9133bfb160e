# Kafka's own clients at the brokers of a mount.
load ../../lib/mount

setup() {
    new_cluster listeners=PLAINTEXT://127.0.0.1:0
}

port() {
    field "$M/brokers/ids/$1" .port
}
# ask PORT PYTHON: `b` is the broker at that port (tests/lib/kafka_wire.py).
ask() {
    PYTHONPATH=$BATS_TEST_DIRNAME/../../lib PYTHONDONTWRITEBYTECODE=1 timeout 50 python3 -c "
import sys
from kafka_wire import Broker
b = Broker(int(sys.argv[1]))
$2" "$1"
}

@test "what Kafka's own tools ask for is answered as by a real cluster" {
    rm "$C/server-3.properties"
    for b in 1 2; do
        printf '%s\n' broker.rack=r$b offsets.topic.replication.factor=1 offsets.topic.num.partitions=1 \
            auto.create.topics.enable=false allow.everyone.if.no.acl.found=true super.users=User:ANONYMOUS \
            "${AUTHORIZER[@]}" zookeeper.session.timeout.ms=4000 \
            >>"$C/server-$b.properties"
        sed -i /controlled.shutdown.retry/d "$C/server-$b.properties"
    done
    start_kafkafs
    PYTHONDONTWRITEBYTECODE=1 timeout 50 python3 "$BATS_TEST_DIRNAME/../../lib/kafka_replay.py" "$M" "$BATS_TEST_DIRNAME/clients-3.9.txt"
}

@test "no answer names another address than the one at which the brokers listen" {
    for b in 1 2 3; do echo "advertised.listeners=PLAINTEXT://production-$b.example:9092" >>"$C/server-$b.properties"; done
    echo "listeners=PLAINTEXT://production-1.example:0" >>"$C/server-1.properties"
    start_kafkafs -o listen=127.0.0.2
    is "$(field "$M/brokers/ids/1" .host)" 127.0.0.2
    run -0 env PYTHONPATH="$BATS_TEST_DIRNAME/../../lib" PYTHONDONTWRITEBYTECODE=1 python3 -c "
from kafka_wire import Broker
b = Broker($(port 1), '127.0.0.2')
for answer in b.ask('Metadata', 12, Topics=None), b.ask('DescribeCluster', 1, EndpointType=1):
    print(len(answer['Brokers']), {x['Host'] for x in answer['Brokers']})
print(b.ask('FindCoordinator', 4, CoordinatorKeys=['g'])['Coordinators'][0]['Host'])"
    is "$output" "3 {'127.0.0.2'}
3 {'127.0.0.2'}
127.0.0.2"
}

@test "a topic that a client makes, changes and deletes is the shell's" {
    start_kafkafs
    ask "$(port 1)" '
made = b.ask("CreateTopics", 7, timeoutMs=30000, Topics=[{"Name": "t", "NumPartitions": 2, "ReplicationFactor": 3, "Configs": [{"Name": "retention.ms", "Value": "5"}]}])["Topics"][0]
assert made["ErrorCode"] == 0, made
b.ask("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": 2, "ResourceName": "t", "Configs": [{"Name": "segment.ms", "ConfigOperation": 0, "Value": "7"}]}])'
    is "$(field "$M/config/topics/t" '.config | [."retention.ms", ."segment.ms"]')" 5,7
    settle
    grep -qx segment.ms=7 "$M/.state/brokers/2/config/topics/t"
    is "$(in_sync t 1)" 1,2,3
    ask "$(port 1)" '
gone = b.ask("DeleteTopics", 6, TimeoutMs=30000, Topics=[{"Name": "t"}])["Responses"][0]
assert gone["ErrorCode"] == 0, gone
assert b.ask("Metadata", 12, Topics=None)["Topics"] == []'
    settle
    [ ! -e "$M/brokers/topics/t" ]
}

@test "validate_only changes nothing, and says what is wrong" {
    start_kafkafs
    unchanged ask "$(port 1)" '
def create(**topic):
    return b.ask("CreateTopics", 7, timeoutMs=30000, validateOnly=True, Topics=[{"Name": "t", "NumPartitions": 1, "ReplicationFactor": 1} | topic])["Topics"][0]["ErrorCode"]
assert create() == 0
assert create(NumPartitions=2**31 - 1) == 37
assert create(ReplicationFactor=4) == 38
assert create(Configs=[{"Name": "retention.ms", "Value": "soon"}]) == 40'
    [ ! -e "$M/brokers/topics/t" ]
}

@test "a reassignment is listed while it waits, and can be called off" {
    start_kafkafs
    topic t '{"0":[1,2]}'
    settle
    kill_broker 3
    ask "$(port 1)" '
def alter(replicas):
    return b.ask("AlterPartitionReassignments", 0, TimeoutMs=30000, Topics=[{"Name": "t", "Partitions": [{"PartitionIndex": 0, "Replicas": replicas}]}])["Responses"][0]["Partitions"][0]["ErrorCode"]
assert alter(None) == 85, "there is nothing to be called off"
assert alter([3]) == 39, "broker 3 is dead"'
    put_line "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,3]}]}'
    settle
    ask "$(port 1)" '
moving = b.ask("ListPartitionReassignments", 0, TimeoutMs=30000, Topics=None)["Topics"][0]["Partitions"][0]
assert (moving["AddingReplicas"], moving["RemovingReplicas"]) == ([3], [2]), moving
off = b.ask("AlterPartitionReassignments", 0, TimeoutMs=30000, Topics=[{"Name": "t", "Partitions": [{"PartitionIndex": 0, "Replicas": None}]}])
assert off["Responses"][0]["Partitions"][0]["ErrorCode"] == 0, off'
    settle
    is "$(assigned t 0)" 1,2
    [ ! -e "$M/admin/reassign_partitions" ]
}

@test "the port of a dead broker is closed, and open again when it is back" {
    start_kafkafs
    was=$(port 2)
    kill_broker 2
    run ! ask "$was" ''
    start_broker 2
    ask "$(port 2)" 'assert len(b.ask("Metadata", 12, Topics=None)["Brokers"]) == 3'
}

@test "bytes that are no request close their connection, and no other" {
    start_kafkafs
    ask "$(port 1)" '
import os, struct
other = Broker(int(sys.argv[1]))
for bad in struct.pack(">i", -1), struct.pack(">i", 2**31 - 1), struct.pack(">ihhi", 8, 0, 9, 1), struct.pack(">i", 100) + os.urandom(100), \
        struct.pack(">ihhihi", 14, 3, 4, 1, -1, 2**31 - 1):
    c = Broker(int(sys.argv[1]))
    c.socket.sendall(bad)
    assert c.socket.recv(1) == b"", bad
late = Broker(int(sys.argv[1]))
late.socket.sendall(b"\0\0")
assert len(other.ask("Metadata", 12, Topics=None)["Brokers"]) == 3
newer = other.exchange(struct.pack(">hhi", 18, 99, 5))
assert newer[:6] == struct.pack(">ih", 5, 35), newer'
}

@test "the end waits for no client that stays connected" {
    start_kafkafs
    exec 5<>"/dev/tcp/127.0.0.1/$(port 1)"
    ask "$(port 1)" 'b.ask("Metadata", 12, Topics=None)' # it has been let in before this one
    stop_kafkafs
    exec 5>&-
}

@test "clients change nothing where log dirs with messages are hosted, unless they are let in" {
    create='made = b.ask("CreateTopics", 7, timeoutMs=9000, Topics=[{"Name": "t", "NumPartitions": 1, "ReplicationFactor": 1}])["Topics"][0]'
    start_kafkafs -o adopt
    ask "$(port 1)" "$create"'
assert made["ErrorCode"] == -1 and "-o listen" in made["ErrorMessage"], made'
    [ ! -e "$M/brokers/topics/t" ]
    stop_kafkafs
    start_kafkafs -o adopt,listen=127.0.0.1
    ask "$(port 1)" "$create"'
assert made["ErrorCode"] == 0, made'
}

@test "such clients read groups, and cannot change them" {
    start_kafkafs -o adopt
    topic t '{"0":[1]}'
    mkdir -p "$M/consumers/g/offsets/t"
    put "$M/consumers/g/offsets/t/0" 5
    settle
    ask "$(port 1)" '
topics = [{"Name": "t", "Partitions": [{"PartitionIndex": 0}]}]
assert b.ask("OffsetCommit", 9, GroupId="g", Topics=topics)["Topics"][0]["Partitions"][0]["ErrorCode"] == -1
assert b.ask("OffsetDelete", 0, GroupId="g", Topics=topics)["ErrorCode"] == -1
assert b.ask("DeleteGroups", 2, GroupsNames=["g"])["Results"][0]["ErrorCode"] == -1
assert b.ask("OffsetFetch", 7, GroupId="g", Topics=None)["Topics"][0]["Partitions"][0]["CommittedOffset"] == 5'
}

@test "an unclean leader is elected when a client asks for it" {
    start_kafkafs
    topic t '{"0":[1,2],"1":[1]}'
    settle
    kill_broker 2
    kill_broker 1
    start_broker 2
    is "$(leader t 0) $(isr t 0)" "-1 1"
    ask "$(port 3)" '
def elect(partition):
    r = b.ask("ElectLeaders", 2, ElectionType=1, TimeoutMs=9000, TopicPartitions=[{"Topic": "t", "Partitions": [partition]}])
    return r["ReplicaElectionResults"][0]["PartitionResult"][0]["ErrorCode"]
assert elect(1) == 83, "broker 1 has the only replica"
assert elect(0) == 0
assert elect(0) == 84, "there is a leader"'
    is "$(leader t 0) $(isr t 0)" "2 2"
}

@test "a replica moves to the log dir that a client names" {
    mkdir "$D/1b" "$D/2b"
    for b in 1 2; do echo "log.dirs=$D/$b,$D/${b}b" >>"$C/server-$b.properties"; done
    start_kafkafs
    topic t '{"0":[1]}'
    settle
    [ -d "$D/1/t-0" ]
    ask "$(port 1)" "
def move(to, broker=b, topic='t'):
    r = broker.ask('AlterReplicaLogDirs', 2, Dirs=[{'Path': to, 'Topics': [{'Name': topic, 'Partitions': [0]}]}])
    return r['Results'][0]['Partitions'][0]['ErrorCode']
assert move('$D/1b') == 0
assert (move('$D/1'), move('$D/1b')) == (0, 0), 'and back'
assert move('/elsewhere') == 57
assert move('$D/1', topic='none') == 3
assert move('$D/2b', Broker($(port 2))) == 9, 'there is none yet: it will be made there'"
    settle
    is "$(cd "$D" && echo */t-0)" 1b/t-0
    is "$(readlink "$M/.state/brokers/1/logs/t-0")" "$D/1b/t-0"
    put_line "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2]}]}'
    settle
    is "$(cd "$D" && echo */t-0)" "1b/t-0 2b/t-0"
    stop_kafkafs
    start_kafkafs
    is "$(in_sync t 0)" 1,2
}

@test "what a running broker would refuse is refused before it is stored" {
    start_kafkafs
    unchanged ask "$(port 1)" '
def alter(broker, key, value):
    r = b.ask("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": 4, "ResourceName": broker, "Configs": [{"Name": key, "ConfigOperation": 0, "Value": value}]}])
    return r["Responses"][0]["ErrorCode"], r["Responses"][0]["ErrorMessage"]
assert alter("1", "log.dirs", "/x") == (42, "Cannot update these configs dynamically: Set(log.dirs)")
assert alter("", "listeners", "PLAINTEXT://:1") == (42, "Cannot update these configs at default cluster level, broker id must be specified: Set(listeners)")
error, message = alter("1", "num.io.threads", "80")
assert error == 42 and "at most double" in message, message'
}

# bats test_tags=slow
@test "the offsets of a log that holds messages are its own" {
    start_kafkafs
    topic t '{"0":[1],"1":[1]}'
    settle
    stop_kafkafs
    cp "$BATS_TEST_DIRNAME"/../../kraft/3.9/*.log "$D/1/t-0"
    printf '0\n1\nt 0 9\n' >"$D/1/log-start-offset-checkpoint"
    start_kafkafs -o adopt
    ask "$(port 1)" '
def offset(partition, time):
    asked = {"PartitionIndex": partition, "Timestamp": time}
    return b.ask("ListOffsets", 9, ReplicaId=-1, Topics=[{"Name": "t", "Partitions": [asked]}])["Topics"][0]["Partitions"][0]["Offset"]
assert [offset(p, time) for p in (0, 1) for time in (-2, -1)] == [9, 143, 0, 0]
moved = b.ask("AlterReplicaLogDirs", 2, Dirs=[{"Path": "/x", "Topics": [{"Name": "t", "Partitions": [0]}]}])
assert moved["Results"][0]["Partitions"][0]["ErrorCode"] == 31, "clients change nothing"'
}

@test "kcat lists what ls lists" {
    command -v kcat || skip "no kcat here"
    start_kafkafs
    topic t '{"0":[2,1]}'
    settle
    kcat -b "127.0.0.1:$(port 3)" -L -J >"$W/listed"
    is "$(field "$W/listed" '[.controllerid, (.brokers | length), .topics[0].topic, .topics[0].partitions[0].leader]')" 1,3,t,2
}

# the one of Debian 12, or a newer one
# bats test_tags=slow
@test "kafka-python creates, changes, lists and deletes" {
    for python in python3 /usr/bin/python3; do "$python" -c 'import kafka' 2>/dev/null && break; done || skip "no kafka-python here"
    start_kafkafs
    timeout 50 "$python" -c '
import sys
from kafka.admin import ConfigResource, ConfigResourceType, KafkaAdminClient, NewTopic
a = KafkaAdminClient(bootstrap_servers=sys.argv[1])
a.create_topics([NewTopic("t", 2, 3)])
assert a.list_topics() == ["t"]
assert a.describe_topics(["t"])[0]["partitions"][0]["error_code"] == 0
assert len(a.describe_cluster()["brokers"]) == 3
a.alter_configs([ConfigResource(ConfigResourceType.TOPIC, "t", {"segment.ms": "70000"})])
a.delete_topics(["t"])' "127.0.0.1:$(port 1)"
    settle # as in Kafka, the response comes before the deletion is complete
    gone t
}

@test "a request makes one notification under -o notify, and meets no guard" {
    start_kafkafs -o notify,guard
    put_line "$M/brokers/topics/t" '{"partitions":1,"config":{"retention.ms":"-1"}}'
    settle
    ask "$(port 1)" "b.ask('AlterConfigs', 2, Resources=[dict(ResourceType=2, ResourceName='t', Configs=[])])"
    settle
    is "$(jq -c .config "$M/config/topics/t")" '{}'
    is "$(jq -r .entity_path "$M"/config/changes/*)" topics/t
}
