# A Metadata request creates the topics that it names. tests/java/autocreate.bats has a real client.
load ../../lib/mount

UNKNOWN=3 NO_LEADER=5 INVALID_TOPIC=17 TOO_FEW_BROKERS=38 INVALID_REQUEST=42 UNKNOWN_ID=100

setup() { new_cluster; }
start() {
    start_kafkafs "$@"
    cd "$M" || return
}
# client BROKER PYTHON [ARGUMENT...]: `connect()` opens a connection to the broker. `ask(b, version, names)` sends a
# Metadata request, and returns the error code of each topic.
client() {
    PYTHONPATH=$BATS_TEST_DIRNAME/../../lib PYTHONDONTWRITEBYTECODE=1 timeout 50 python3 -c "
import sys
from kafka_wire import Broker
def connect(client_id='app'):
    return Broker($(field "$M/brokers/ids/$1" .port), client_id=client_id)
def ask(b, version, names, allow=True):
    response = b.ask('Metadata', version, Topics=[{'Name': name} for name in names], AllowAutoTopicCreation=allow)
    return [topic['ErrorCode'] for topic in response['Topics']]
$2" "${@:3}"
    settle
}
# ask BROKER TOPIC...: prints the error codes.
ask() { client "$1" 'print(*ask(connect(), 12, sys.argv[1:]))' "${@:2}"; }
topics() { find brokers/topics -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | xargs; }
size_of() { field "brokers/topics/$1/.data" '.partitions | "\(length)x\(.["0"] | length)"'; }
creations() { sed -n 's/.* \(broker . auto-created .*\) at 127.0.0.1 port [0-9]*$/\1/p' .state/events; }

@test "a deleted topic comes back without its config, and the events name the client" {
    start -o confirm=all,guard
    client 1 "connect().ask('CreateTopics', 7, timeoutMs=30000,
    Topics=[{'Name': 't', 'NumPartitions': 3, 'ReplicationFactor': 3, 'Configs': [{'Name': 'flush.ms', 'Value': '5'}]}])"
    is "$(ask 2 t) $(size_of t) $(creations)" '0 3x3 '
    client 1 "connect().ask('DeleteTopics', 5, TimeoutMs=30000, TopicNames=['t'])"
    gone t
    is "$(ask 2 t)" $NO_LEADER
    is "$(ask 2 t) $(size_of t) $(field config/topics/t .config)" '0 1x1 {}'
    is "$(creations)" 'broker 2 auto-created topic t for client "app"'
    is "$(cat .state/errors .state/tables/problems)" ''
}

@test "control: with -o noautocreate, no topic is created" {
    new_cluster auto.create.topics.enable=true
    start -o noautocreate
    is "$(ask 1 t) $(client 1 'print(*ask(connect(), 1, ["t"]))') $(topics)" "$UNKNOWN $UNKNOWN "
}

@test "each broker uses its own settings" {
    echo auto.create.topics.enable=false >>"$C/server-1.properties"
    printf '%s\n' auto.create.topics.enable=TRUE num.partitions=2 default.replication.factor=3 >>"$C/server-2.properties"
    echo num.partitions=4 >>"$C/server-3.properties"
    start
    is "$(ask 1 a) $(ask 2 b) $(ask 3 c)" "$UNKNOWN $NO_LEADER $NO_LEADER"
    is "$(topics) $(size_of b) $(size_of c)" 'b c 2x3 4x1'
    kill_broker 1
    is "$(ask 2 d) $(ask 3 e)" "$TOO_FEW_BROKERS $NO_LEADER"
    is "$(topics)" 'b c e'
}

@test "only a request that names a topic and allows its creation creates it" {
    start
    run -0 client 1 "
b = connect(client_id=None)
print(*[code for version in (0, 3, 4, 12) for code in ask(b, version, [f'v{version}'], allow=False)])
b.ask('Metadata', 12, Topics=None, AllowAutoTopicCreation=True)
by_id = [{'Name': 'by-id', 'TopicId': '01' * 16}, {'Name': 'beside-an-id'}]
print(*[t['ErrorCode'] for t in b.ask('Metadata', 12, Topics=by_id, AllowAutoTopicCreation=True)['Topics']])"
    is "$(xargs <<<"$output")" "$NO_LEADER $NO_LEADER $UNKNOWN $UNKNOWN $UNKNOWN_ID"
    run -1 "$KAFKAFS" --cat "kafka://$(<.state/bootstrap)" config/topics/read
    is "$(topics)" 'v0 v3'
    is "$(creations | tail -n 1)" 'broker 1 auto-created topic v3 for a client'
}

@test "each topic of a request has its own result" {
    start
    topic old.name '{"0":[1]}'
    mkdir brokers/topics/unfinished
    store_config topics/a.b flush.ms=5
    settle
    is "$(ask 2 old.name 'bad name' old_name a.b a_b a.b unfinished last)" \
        "0 $INVALID_TOPIC $INVALID_TOPIC $NO_LEADER $INVALID_TOPIC $NO_LEADER $NO_LEADER"
    is "$(topics) $(field config/topics/a.b .config)" 'a.b last old.name unfinished {}'
    [ ! -e brokers/topics/unfinished/partitions/0 ]
}

@test "a topic comes back only after its deletion has ended" {
    start
    topic t '{"0":[1,3]}'
    kill_broker 3
    delete_topic t
    settle
    is "$(ask 1 t) $(size_of t) $(creations)" "$NO_LEADER 1x2 "
    start_broker 3
    gone t
    is "$(ask 1 t) $(size_of t)" "$NO_LEADER 1x1"
}

@test "internal topics have their own settings" {
    new_cluster offsets.topic.num.partitions=2 offsets.topic.segment.bytes=5000 transaction.state.log.num.partitions=3 \
        transaction.state.log.replication.factor=2 transaction.state.log.min.isr=1
    start
    is "$(ask 1 __consumer_offsets __transaction_state __cluster_metadata)" "$NO_LEADER $NO_LEADER $INVALID_REQUEST"
    is "$(size_of __consumer_offsets) $(size_of __transaction_state)" '2x3 3x2'
    is "$(field config/topics/__consumer_offsets '[.config[]]')" compact,producer,5000
    is "$(field config/topics/__transaction_state '[.config[]]')" compact,uncompressed,1,104857600,false
}

@test "clients that ask at the same time create each topic once" {
    start
    run -0 client 2 "
from concurrent.futures import ThreadPoolExecutor
names = [f't{i}' for i in range(10)]
with ThreadPoolExecutor(4) as pool:
    responses = pool.map(lambda b: ask(b, 12, names), [connect(f'c{i}') for i in range(4)])
print({code for codes in responses for code in codes} - {0})"
    is "$output" "{$NO_LEADER}"
    is "$(creations | cut -d' ' -f5 | sort | xargs)" "$(echo t{0..9})"
    is "$(cat .state/errors .state/tables/problems)" ''
}

@test "a creation that the store refuses is an error with a reason" {
    start
    rm "$C/metadata/data.mdb"
    is "$(ask 1 t) $(topics) $(creations)" '-1  '
    grep 'EIO /brokers/topics/t: broker 1 cannot create this topic for client "app"' .state/errors
}

@test "with -o adopt, a client creates no topic" {
    start -o adopt,listen=127.0.0.1
    is "$(ask 1 t) $(topics)" "$UNKNOWN "
}

@test "the option applies only to a cluster directory" {
    start
    mkdir "$W/second"
    refused 'applies only to a cluster directory' "$KAFKAFS" -o noautocreate "kafka://$(<.state/bootstrap)" "$W/second"
}

@test "a kafka:// mount creates no topic that it looks for" {
    start
    # shellcheck disable=SC2016 # The command expands its own variables.
    run -0 "$KAFKAFS" -o write --run "kafka://$(<.state/bootstrap)" -- bash -c 'for t in absent __consumer_offsets; do
        cat {brokers,config,.state}/topics/$t; mkdir admin/delete_topics/$t; echo flush.ms=5 >>config/topics/$t
    done; cat .state/{status,check,metrics} .state/tables/*; true'
    is "$(topics)$(creations)" ''
    is "$(ask 1 absent) $(topics)" "$NO_LEADER absent"
}
