# A real KRaft cluster of three, each broker and controller, whose metadata log is mounted while it runs.
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/mount
load ../lib/jvm

setup_file() {
    export R=$BATS_FILE_TMPDIR JVMS=$BATS_FILE_TMPDIR/jvms
    local n id status=0 nodes=() ports
    read -ra ports < <(reserve_ports 6) # three controllers, then three brokers
    export BOOTSTRAP=127.0.0.1:${ports[3]}
    id=$("$JVM" run kafka.tools.StorageTool random-uuid) || status=$?
    [ "$status" != 77 ] || skip "${id#skipped: }"
    is "$status" 0 "exit status of StorageTool"
    for n in 1 2 3; do
        mkdir "$R/$n"
        printf '%s\n' version=1 "cluster.id=$id" "node.id=$n" >"$R/$n/meta.properties"
        printf '%s\n' process.roles=broker,controller "node.id=$n" "log.dirs=$R/$n" \
            "controller.quorum.voters=1@127.0.0.1:${ports[0]},2@127.0.0.1:${ports[1]},3@127.0.0.1:${ports[2]}" \
            "listeners=PLAINTEXT://127.0.0.1:${ports[n + 2]},CONTROLLER://127.0.0.1:${ports[n - 1]}" \
            controller.listener.names=CONTROLLER listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT \
            >"$R/$n.properties"
        (start_jvm kafka "$R/$n.properties"; echo "$SAID" >"$R/$n.pid") &
        nodes+=($!)
    done
    for n in "${nodes[@]}"; do wait "$n"; done # they wait for each other
}
teardown_file() {
    end_jvms
}
setup() {
    W=$BATS_TEST_TMPDIR M=$W/mnt DAEMON=
    mkdir -p "$M"
}
# mount_log NODE
mount_log() {
    C=$R/$1/__cluster_metadata-0
    start_kafkafs
    until_says '*, confirmed' cat "$M/.state/source"
}
signal() { # SIGNAL NODE...
    local n
    for n in "${@:2}"; do kill "-$1" "$(cat "$R/$n.pid")"; done
}

@test "the mount says what Kafka's own tool says" {
    local tool=("$JVM" run org.apache.kafka.tools.TopicCommand --bootstrap-server "$BOOTSTRAP")
    mount_log 1
    "${tool[@]}" --create --topic orders --partitions 3 --replication-factor 3 --config retention.ms=60000
    until_says '[123]' leader orders 2
    is "$(field "$M/config/topics/orders" '.config["retention.ms"]')" 60000
    "${tool[@]}" --describe --topic orders | sed -nE 's/.*Partition: ([0-9]+).*Leader: ([0-9]+).*Replicas: ([0-9,]+).*Isr: ([0-9,]+).*/\1 \2 \3 \4/p' >"$W/theirs"
    for p in 0 1 2; do echo "$p $(leader orders $p) $(assigned orders $p) $(isr orders $p)"; done >"$W/ours"
    diff "$W/theirs" "$W/ours"
    for n in 1 2 3; do # what only brokers know
        until_says '*"leader":[123]*' cat "$M/.state/brokers/$n/metadata/orders/2"
        until_says '127.0.0.1:*' cat "$M/.state/brokers/$n/logs/orders-2"
        is "$(cat "$M/.state/brokers/$n/log_dirs/0" "$M/.state/brokers/$n/logs/orders-2" | xargs)" "127.0.0.1:$R/$n 127.0.0.1:$R/$n/orders-2"
        grep -qx retention.ms=60000 "$M/.state/brokers/$n/config/topics/orders"
    done
    is "$(cat "$M/.state/errors" 2>&1)" ""
}

@test "what a leader writes that is cut off from the others is never shown" {
    mount_log 1
    local first others log size before
    first=$(field "$M/controller" .brokerid)
    read -ra others <<<"$(tr -d "$first" <<<"1 2 3")"
    stop_kafkafs
    mount_log "$first"
    log=$C/00000000000000000000.log
    signal STOP "${others[@]}"
    for _ in 1 2 3; do # what it had sent before may still be confirmed
        size=$(stat -c %s "$log")
        before=$(cat "$M/.state/source")
        until [ "$(stat -c %s "$log")" -gt "$size" ]; do :; done
    done
    is "$(cat "$M/.state/source")" "$before"
    signal CONT "${others[@]}"
    until [ "$(cat "$M/.state/source")" != "$before" ]; do sleep 0.05; done
    until_says '*, confirmed' cat "$M/.state/source"
    run -1 grep withdrawn "$M/.state/events"
}

@test "the high watermark of a new leader does not confirm what the deposed one wrote" {
    mount_log 1
    local first others log size before now
    first=$(field "$M/controller" .brokerid)
    read -ra others <<<"$(tr -d "$first" <<<"1 2 3")"
    stop_kafkafs
    mount_log "$first"
    log=$C/00000000000000000000.log
    signal STOP "${others[@]}"
    for _ in 1 2 3; do
        size=$(stat -c %s "$log")
        until [ "$(stat -c %s "$log")" -gt "$size" ]; do :; done
    done
    signal KILL "$first"
    before=$(cat "$M/.state/source")
    signal CONT "${others[@]}"
    until now=$(cat "$M/.state/source") && [ "${now%% of *}" != "${before%% of *}" ]; do sleep 0.05; done
    [[ $now == *unconfirmed* ]] || fail "$before, then $now"
}
