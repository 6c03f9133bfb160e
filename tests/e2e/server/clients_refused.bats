# What hosted brokers refuse, from clients and through the mount.
load ../../lib/mount

setup() {
    new_cluster listeners=PLAINTEXT://127.0.0.1:0 "${AUTHORIZER[@]}"
}

# ask PYTHON: connect() returns a connection to broker 1 (tests/lib/kafka_wire.py).
ask() {
    PYTHONPATH=$BATS_TEST_DIRNAME/../../lib PYTHONDONTWRITEBYTECODE=1 timeout 50 python3 -c "
import struct
from kafka_wire import Broker
def connect():
    return Broker($(field "$M/brokers/ids/1" .port))
$1"
}

@test "an unsupported request is logged once, with its client" {
    start_kafkafs
    ask '
def send(key, version, client, size=None):
    b, data = connect(), struct.pack(">hhih", key, version, 1, len(client)) + client
    b.socket.sendall(struct.pack(">i", size or len(data)) + data)
    assert b.socket.recv(1) == b""
for i in range(30):
    send(0, 8, b"app")
    send(11, 5, b"member-%d" % i)
send(3, 99, b"new")
send(19, 0, b"short")
send(20, 0, b"large", 2**30)'
    is "$(grep -c 'client "app" at 127.0.0.1 port .* sent Produce version 8' "$M/.state/errors")" 1
    is "$(grep -c 'sent JoinGroup version 5' "$M/.state/errors")" 5
    grep -q '"new" .* Metadata version 99: .* versions 0 to 12' "$M/.state/errors"
    grep -q '"short" .* CreateTopics version 0: cannot decode' "$M/.state/errors"
    grep -q '"large" .* at most' "$M/.state/errors"
}

@test "DeleteRecords deletes no message, and says so" {
    start_kafkafs
    topic t '{"0":[1]}'
    settle
    stop_kafkafs
    cp "$BATS_TEST_DIRNAME"/../../kraft/3.9/*.log "$D/1/t-0"
    before=$(cat "$D"/1/t-0/*.log | cksum)
    start_kafkafs -o adopt,listen=127.0.0.1
    ask '
def delete(offset):
    r = connect().ask("DeleteRecords", 2, Topics=[{"Name": "t", "Partitions": [{"Offset": offset}]}])
    return r["Topics"][0]["Partitions"][0]["ErrorCode"]
assert [delete(offset) for offset in (0, 5, -1, 1000)] == [0, 44, 44, 1]'
    grep -q 'DeleteRecords is refused' "$M/.state/errors"
    is "$(cat "$D"/1/t-0/*.log | cksum)" "$before"
}

@test "values that Kafka refuses cannot be written" {
    start_kafkafs
    topic t '{"0":[1]}'
    settle
    ask '
acl = {"ResourceType": 4, "Principal": "User:a", "Host": "*", "Operation": 3, "PermissionType": 3}
r = connect().ask("CreateAcls", 3, Creations=[acl | {"ResourceName": name} for name in ("other", "kafka-cluster")])
assert [result["ErrorCode"] for result in r["Results"]] == [42, 0], r'
    cd "$M"
    run ! bash -c 'echo producer_byte_rate=-1 >>config/clients/x'
    run ! bash -c 'echo remote.storage.enable=true >>config/topics/t'
    run ! bash -c 'cat kafka-acl/Cluster/kafka-cluster >kafka-acl/Cluster/other'
    cd /
    grep -q 'must not be negative' "$M/.state/errors"
    grep -q 'needs Tiered Storage' "$M/.state/errors"
    grep -q 'invalid name for the cluster resource' "$M/.state/errors"
}

@test "-o raw stores such values, and they block no other change" {
    start_kafkafs -o raw
    topic t '{"0":[1]}'
    echo '{"version":1,"config":{"producer_byte_rate":"-1"}}' >"$M/config/clients/x"
    echo '{"version":1,"config":{"remote.storage.enable":"true"}}' >"$M/config/topics/t"
    mkdir -p "$M/kafka-acl/Cluster"
    echo '{"version":1,"acls":[{"principal":"User:a","permissionType":"Allow","operation":"Read","host":"*"}]}' >"$M/kafka-acl/Cluster/other"
    stop_kafkafs
    start_kafkafs
    echo consumer_byte_rate=5 >>"$M/config/clients/x"
    echo segment.ms=70000 >>"$M/config/topics/t"
    is "$(field "$M/config/clients/x" .config.producer_byte_rate)" -1
    is "$(field "$M/kafka-acl/Cluster/other" '.acls[0].principal')" User:a
}
