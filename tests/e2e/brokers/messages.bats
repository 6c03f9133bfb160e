# Log dirs of a real cluster: nothing that kafkafs does may cost a message when Kafka starts again on them.
load ../../lib/mount

setup() {
    new_cluster
}

# messages LOG...: as Kafka leaves these logs (BROKER/TOPIC-PARTITION) when it is killed.
messages() {
    local log
    for log in "$@"; do
        echo "messages of $log" >"$D/$log/00000000000000000000.log"
        head -c 64 /dev/zero >"$D/$log/00000000000000000000.timeindex"
        printf '0\n1\n0 0\n' >"$D/$log/leader-epoch-checkpoint"
    done
}
# everything BROKER...: names, sizes, times and content of all that lies in their log dirs.
everything() {
    local b
    for b in "$@"; do
        (cd "$D/$b" && find . ! -name . -printf '%p %y %s %T@\n' | sort && find . -type f -print0 | sort -z | xargs -0 sha256sum)
    done
}
# stopped_with TOPIC ASSIGNMENT: the topic is made, and the cluster stopped.
stopped_with() {
    start_kafkafs
    topic "$1" "$2"
    settle
    stop_kafkafs
}
reassign() { # reassign T P REPLICAS
    put_line "$M/admin/reassign_partitions" \
        "{\"version\":1,\"partitions\":[{\"topic\":\"$1\",\"partition\":$2,\"replicas\":[$3]}]}"
}

@test "a log dir that holds messages is refused, and nothing takes the place of its broker" {
    stopped_with t '{"0":[2,1],"1":[1]}'
    messages 2/t-0
    before=$(everything 2)
    start_kafkafs
    [[ $(broker_state 2) == "failed: $D/2 holds messages (t-0)"*"-o adopt"* ]]
    is "$(broker_state 1) $(broker_state 3)" "running running"
    refused "$EPERM" touch "$M/brokers/ids/2"
    # it may have messages that the other one, in sync as it is, lacks
    is "$(leader t 0) $(isr t 0)" "2 2,1"
    rm "$M/controller"
    settle
    is "$(leader t 0) $(isr t 0)" "2 2,1"
    grep -q '1 partitions that hold messages (first: t-0) wait for leaders' "$M/.state/errors"
    is "$(leader t 1)" 1
    stop_kafkafs
    is "$(everything 2)" "$before"
}

@test "a log behind a link, and one that only an interrupted cleaner has, hold messages" {
    stopped_with t '{"0":[2,1],"1":[3,1]}'
    messages 2/t-0 3/t-1
    mv "$D/2/t-0" "$W/big"
    ln -s "$W/big" "$D/2/t-0"
    mv "$D/3/t-1/00000000000000000000.log"{,.swap}
    start_kafkafs
    [[ $(broker_state 2) == "failed: $D/2/t-0 is a symbolic link"* ]]
    [[ $(broker_state 3) == "failed: $D/3 holds messages (t-1)"* ]]
    rm "$M/controller"
    settle
    is "$(leader t 0) $(isr t 0)" "2 2,1"
    is "$(leader t 1) $(isr t 1)" "3 3,1"
}

@test "adopt: what is no topic's that is deleted keeps name, bytes and times" {
    start_kafkafs
    topic t '{"0":[1,2],"1":[2,1]}'
    topic gone '{"0":[1]}'
    topic doomed '{"0":[1,2],"1":[1]}'
    topic empty '{"0":[1]}'
    settle
    rm -r "$M/brokers/topics/gone"
    stop_kafkafs
    messages {1,2}/t-{0,1} 1/gone-0 {1,2}/doomed-0 1/doomed-1
    mv "$D/1/empty-0/"{00000000000000000000,00000000000000000042}.log # retention has removed all of it
    mkdir "$D/1/"{t-0.0a-future,t-7.0b-delete,t-8.0c-stray,torn-0}
    messages 1/t-0.0a-future 1/t-7.0b-delete 1/t-8.0c-stray
    printf '0\n4\nt 0 17\ngone 0 0\ndoomed 0 5\nelsewhere 3 -1\n' >"$D/1/recovery-point-offset-checkpoint"
    cp "$D/1/"{recovery-point,replication}-offset-checkpoint
    printf '0\n1\nt 1 9\n' >"$D/1/log-start-offset-checkpoint"
    sed -i 's/^version=.*/&\ndirectory.id=QUJDREVGR0hJSktMTU5PUA/' "$D/1/meta.properties"
    : >"$D/2/.kafka_cleanshutdown"
    before=$(everything 1 2 | grep -v -e doomed -e ' d ')
    start_kafkafs -o adopt
    is "$(broker_state 1) $(broker_state 2)" "running running"
    is "$(leader t 0) $(leader t 1) $(isr t 0) $(isr t 1)" "1 2 1,2 2,1"
    # users at work
    topic new '{"0":[1,2,3]}'
    kill_broker 2
    start_broker 2
    stop_broker 1
    start_broker 1
    rm "$M/controller"
    settle
    is "$(replicas_on_disk new)" "1/new-0 2/new-0 3/new-0"
    delete_topic new
    delete_topic doomed
    settle
    gone new
    gone doomed
    stop_kafkafs
    [ ! -e "$D/1/.kafka_cleanshutdown" ]
    is "$(cat "$D/1/replication-offset-checkpoint" | xargs)" "0 3 t 0 17 gone 0 0 elsewhere 3 -1"
    diff <(grep -v -e 're.*-offset-checkpoint' <<<"$before") \
        <(everything 1 2 | grep -v -e 're.*-offset-checkpoint' -e ' d ')
}

@test "root leaves no file in another user's log dir that Kafka could not write, and takes none over" {
    [ "$(id -u)" = 0 ] || skip "needs root"
    stopped_with t '{"0":[1,2]}'
    messages {1,2}/t-0
    printf '0\n1\nt 0 17\n' >"$D/1/replication-offset-checkpoint"
    rm "$D/1/.lock"
    chown -R 1234:2345 "$D/1" "$D/2"
    : >"$W/secret"
    ln -f "$W/secret" "$D/2/.lock"
    start_kafkafs # it locks the log dir before it refuses it
    stop_kafkafs
    is "$(find "$D/1" ! -uid 1234 -o ! -gid 2345)" ""
    start_kafkafs -o adopt
    topic new '{"0":[1]}'
    delete_topic t
    settle
    is "$(replicas_on_disk new) $(xargs <"$D/1/replication-offset-checkpoint")" "1/new-0 0 0"
    is "$(find "$D/1" ! -uid 1234 -o ! -gid 2345)" ""
    is "$(stat -c %u "$W/secret")" 0
}

@test "adopt: the in-sync set never grows, whatever the brokers' protocol" {
    for ibp in 3.9 2.6; do
        for b in 1 2 3; do echo "inter.broker.protocol.version=$ibp" >>"$C/server-$b.properties"; done
        start_kafkafs
        topic "t$ibp" '{"0":[1,2,3]}'
        settle
        kill_broker 2
        is "$(isr "t$ibp" 0)" 1,3
        stop_kafkafs
        messages {1,2,3}/"t$ibp"-0
        start_kafkafs -o adopt
        is "$(isr "t$ibp" 0)" 1,3
        kill_broker 3
        start_broker 3
        stop_broker 2
        start_broker 2
        rm "$M/controller"
        settle
        is "$(leader "t$ibp" 0) $(isr "t$ibp" 0)" "1 1"
        # a clean election is Kafka's; what is left out stays out
        kill_broker 1
        is "$(leader "t$ibp" 0) $(isr "t$ibp" 0)" "-1 1"
        start_broker 1
        is "$(leader "t$ibp" 0)" 1
        delete_topic "t$ibp"
        settle
        gone "t$ibp"
        stop_kafkafs
    done
}

@test "adopt: no unclean election, and none of a replica without messages" {
    echo unclean.leader.election.enable=true | tee -a "$C"/server-{1,2,3}.properties
    stopped_with t '{"0":[1,2],"1":[1,2],"2":[1,2]}'
    messages {1,2}/t-0 1/t-1 {1,2}/t-2
    start_kafkafs -o adopt
    kill_broker 1
    is "$(leader t 0) $(isr t 0)" "2 2" # in sync, with messages
    is "$(leader t 1) $(isr t 1)" "-1 1" # the other one was in sync by its name only
    kill_broker 2
    start_broker 1
    is "$(leader t 2)" -1
    reason "EPERM /brokers/topics/t/partitions/"
    start_broker 2
    is "$(leader t 2)" 2
}

@test "adopt: messages are not moved, and no reassignment holds their deletion up" {
    start_kafkafs
    topic t '{"0":[1]}'
    topic u '{"0":[1]}'
    topic v '{"0":[1]}'
    settle
    kill_broker 2
    reassign t 0 2 # waits for the broker
    settle
    is "$(cat "$M/.state/topics/t/0/adding")" 2
    stop_kafkafs
    messages 1/t-0 1/u-0
    start_kafkafs -o adopt
    is "$(assigned t 0) $(leader t 0) $(isr t 0)" "2,1 1 1"
    is "$(cat "$M/.state/topics/t/0/adding")" 2
    grep -q '1 reassignments (first: t-0) are paused' "$M/.state/errors"
    is "$(grep move-stuck "$M/.state/tables/problems" | cut -d: -f1)" 'warning move-stuck t 1 move waits for the real cluster'
    is "$(jq -c '.partitions[0].replicas' "$M/admin/reassign_partitions")" "[2]" # the real cluster's
    refused "$EINVAL" rm "$M/admin/reassign_partitions" # Nor can it be moved back.
    refused "$EINVAL" reassign u 0 2
    [ ! -e "$M/admin/reassign_partitions" ]
    reason "u-0 was skipped: its logs hold messages"
    is "$(replicas_on_disk u)" 1/u-0
    reassign v 0 2 # there are none
    settle
    is "$(replicas_on_disk v)" 2/v-0
    delete_topic t
    delete_topic u
    settle
    gone t
    gone u
}

@test "adopt: the disk of a broker is not mounted: what may lie there is not given up" {
    stopped_with t '{"0":[1,2]}'
    start_kafkafs
    topic u '{"0":[1]}'
    topic v '{"0":[1]}'
    settle
    stop_kafkafs
    messages {1,2}/t-0 1/u-0
    mv "$D/1" "$W/disk"
    mkdir "$D/1"
    start_kafkafs -o adopt
    grep -q 'ENOENT /brokers/ids/1: .* is a disk not mounted' "$M/.state/errors"
    refused "$EINVAL" reassign u 0 3
    reason "u-0 was skipped: its logs hold messages"
    kill_broker 2
    start_broker 2
    is "$(leader t 0) $(isr t 0) $(leader u 0) $(isr u 0)" "1 1,2 1 1"
    is "$(ls "$D/1" 2>&1)" ""
    # mounted, after all: u has messages there, v has none
    kill_broker 1
    rm -r "$D/1"
    mv "$W/disk" "$D/1"
    start_broker 1
    is "$(leader u 0) $(leader v 0)" "1 1"
    # a deletion is one all the same, and the name is free again
    delete_topic u
    settle
    topic u '{"0":[3]}'
    settle
    is "$(leader u 0)" 3
}

@test "adopt: a leader whose broker is not hosted keeps its place" {
    stopped_with t '{"0":[3,1],"1":[1,3]}'
    messages {1,3}/t-{0,1}
    rm "$C/server-3.properties"
    start_kafkafs -o adopt
    is "$(leader t 0) $(isr t 0)" "3 3,1"
    is "$(leader t 1) $(isr t 1)" "1 1,3"
    delete_topic t
    settle
    is "$(cat "$M/.state/topics/t/deletion")" "ineligible: broker 3 is not running (replicas t-0, t-1)"
}

@test "adopt: a topic of an old name does not begin over the messages of the former one" {
    stopped_with t '{"0":[1,2]}'
    messages {1,2}/t-0
    start_kafkafs -o adopt
    before=$(everything 1 2)
    rm -r "$M/brokers/topics/t" "$M/controller"
    refused "$EINVAL" topic t '{"0":[1,2]}'
    [ ! -e "$M/brokers/topics/t/partitions/0/state" ]
    reason "log dirs already hold messages for a partition of this name"
    delete_topic t
    settle
    [ ! -e "$M/brokers/topics/t" ]
    is "$(everything 1 2)" "$before"
}

@test "dump warns once that a cluster has adopted log dirs" {
    stopped_with t '{"0":[1]}'
    run -0 --separate-stderr "$KAFKAFS" --dump "$C"
    is "$stderr" ""
    messages 1/t-0
    for hint in 1 0; do
        start_kafkafs -o adopt
        stop_kafkafs
        run -0 --separate-stderr "$KAFKAFS" --dump "$C"
        is "$(grep -c 'log dirs were adopted' <<<"$stderr")" "$hint"
    done
}
