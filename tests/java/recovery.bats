# Runs the command blocks of docs/recovery.md on a real Kafka with two brokers. Kafka's own tools judge the result.
# bats file_tags=early
# shellcheck disable=SC2030,SC2031 # a subshell stands for another machine
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/mount
load ../lib/jvm

PAGE=$BATS_TEST_DIRNAME/../../docs/recovery.md
KEPT='clicks-1|orders' # the directories of clicks-1 begin like those of the deleted topic

setup_file() {
    export R=$BATS_FILE_TMPDIR JVMS=$BATS_FILE_TMPDIR/jvms
    start_zookeeper 1
    for b in 1 2; do
        printf '%s\n' "broker.id=$b" listeners=PLAINTEXT://127.0.0.1:0 "log.dirs=$R/$b/a,$R/$b/b" "zookeeper.connect=$Z/kafka" \
            zookeeper.session.timeout.ms=6000 auto.create.topics.enable=false num.partitions=2 default.replication.factor=2 \
            offsets.topic.num.partitions=2 offsets.topic.replication.factor=2 group.initial.rebalance.delay.ms=0 \
            >"$R/server-$b.properties"
    done
    start_brokers
    for name in clicks clicks-1 orders; do
        topics --create --topic "$name"
        produce "$name" 1 200
    done
    consume --topic orders --group readers --max-messages 200 >/dev/null
    offsets >"$R/offsets"
    is "$(awk '{ sum += $3 } END { print sum }' "$R/offsets")" 200 "committed offsets"
}
teardown_file() {
    end_jvms
}
setup() {
    W=$BATS_TEST_TMPDIR
    export TMPDIR=$W DAEMON='' ZK=zk://$Z/kafka TOPIC=clicks CONFIG=$R/server-1.properties
}

# ---- the page ----

kafkafs() {
    "$KAFKAFS" "$@"
}
# step START: runs the last command block of the step or section whose first line begins with START.
step() {
    local block
    block=$(awk -v start="$1" '/^([0-9]+\.|#+) / { inside = index($0, start) == 1 }
        /^ *```$/ { code = 0 }
        inside && code { text = text $0 "\n" }
        inside && /^ *```sh$/ { code = 1; text = "" }
        END { printf "%s", text }' "$PAGE")
    [ -n "$block" ] || fail "the page has no commands under '$1'"
    eval "$block"
}
# on_machine ID: the steps for one broker, in a working directory of its own.
on_machine() (
    export CONFIG=$R/server-$1.properties
    step 1.
    is "$(step 5.)" running "state of broker $1"
    step 6.
    fusermount3 -u zk
)

# ---- Kafka ----

start_brokers() {
    start_kafka 2 # it stopped last
    start_kafka 1
    "$KAFKAFS" --dump "zk://$Z/kafka" | sed -n 's|^/brokers/ids/.*PLAINTEXT://\([0-9.:]*\).*|\1|p' | paste -sd, >"$R/bootstrap"
}
# Broker 1 shuts down cleanly, and broker 2 crashes.
stop_brokers() {
    kill "$(cat "$R/1.pid")"
    until_says '[!0]*' grep -c 'shut down completed' "$R/server-1.properties.log"
    kill_kafka 2
    for b in 1 2; do : >"$R/server-$b.properties.log"; done
}
tool() {
    # shellcheck disable=SC2153 # jvm.bash sets it
    "$JVM" run "$1" --bootstrap-server "$(cat "$R/bootstrap")" "${@:2}"
}
topics() {
    tool org.apache.kafka.tools.TopicCommand "$@"
}
# produce TOPIC FIRST LAST: the keys spread the messages over the partitions.
produce() {
    seq -f "%g:$1" "$2" "$3" | tool kafka.tools.ConsoleProducer --topic "$1" --property parse.key=true --property key.separator=:
}
consume() {
    tool org.apache.kafka.tools.consumer.ConsoleConsumer --from-beginning --timeout-ms 10000 --property print.key=true \
        --property key.separator=: "$@" | grep -E '^[0-9]+:' | sort
}
offsets() {
    tool org.apache.kafka.tools.consumer.group.ConsumerGroupCommand --describe --group readers |
        awk '$1 == "readers" { print $2, $3, $4 }' | sort
}

# ---- checks ----

kept_files() {
    find "$R"/[12] -regextype egrep -type f -regex ".*/($KEPT|__consumer_offsets)-[0-9]+/.*" -exec sha256sum {} + | sort
}
replicas() {
    find "$R"/[12] -regextype egrep -type d -regex '.*/clicks-[0-9]+' -printf '%H\n' | sed 's|.*/||' | sort -u | xargs
}
topic_is_gone() {
    is "$(topics --list | xargs)" "__consumer_offsets clicks-1 orders" topics
}
messages_are_kept() {
    diff <({ seq -f %g:clicks-1 200; seq -f %g:orders 200; } | sort) <(consume --include "$KEPT" --max-messages 400)
}
# Ends with a new topic of the old name, which the next test deletes.
cluster_is_healthy() {
    topic_is_gone
    until_says '' replicas
    messages_are_kept
    diff "$R/offsets" <(offsets)
    topics --create --topic clicks
    produce clicks 1001 1020
    diff <(seq -f %g:clicks 1001 1020) <(consume --topic clicks --max-messages 20)
    until_says '' topics --describe --under-replicated-partitions
    is "$(grep -E ' (ERROR|FATAL) ' "$R"/server-[12].properties.log)" "" "errors in the logs"
}

@test "the steps delete the topic and keep all other messages and offsets" {
    step 1.
    stop_brokers
    step 2.
    kept=$(kept_files)
    step 3.
    step 4.
    is "$(replicas)" "1 2"
    on_machine 1
    is "$(replicas)" 2
    on_machine 2
    is "$(replicas)" ""
    is "$(kept_files)" "$kept"
    run -1 step 7.
    is "$(awk '/^[<>]/ { print $1 $2 }' <<<"$output" | xargs)" \
        "</admin/delete_topics >/admin/delete_topics >/admin/delete_topics/clicks"
    start_brokers
    step 8.
    cluster_is_healthy
}

# bats test_tags=slow
@test "Kafka deletes the replicas of a broker that was left out" {
    step 1.
    stop_brokers
    step 2.
    step 4.
    on_machine 2
    is "$(replicas)" 1
    start_brokers
    step 8.
    cluster_is_healthy
}

# bats test_tags=slow
@test "the topic can be removed from ZooKeeper before Kafka starts" {
    step 1.
    stop_brokers
    step 2.
    step 4.
    on_machine 1
    on_machine 2
    step '## Removing'
    kafkafs --dump "$ZK" >after.txt
    run -1 grep '/clicks[/ ]' after.txt
    start_brokers
    step 8.
    cluster_is_healthy
}

@test "control: the checks notice a skipped step 4 and a lost segment" {
    step 1.
    stop_brokers
    step 2.
    TOPIC=click run ! step 4.
    is "$(step 5.)" running
    run step 6.
    is "$(replicas)" "1 2" "brokers with replicas of a topic that is not marked"
    rm "$R"/[12]/[ab]/orders-0/*.log
    start_brokers
    refused "got '__consumer_offsets clicks clicks-1 orders'" topic_is_gone
    run -1 messages_are_kept
    [[ $output == *"< "*:orders* && $output != *:clicks-1* ]]
}
