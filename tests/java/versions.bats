# What old and new ZooKeepers hold, and do: each kind of node, odd names, a value that just fits, and changes from both sides.
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/mount
load ../lib/jvm

setup() {
    W=$BATS_TEST_TMPDIR R=$BATS_TEST_TMPDIR M=$W/mnt DAEMON= JVMS=$W/jvms
    mkdir -p "$M"
}
teardown() {
    local status=0
    end_cluster || status=1
    end_jvms
    return $status
}

works_with() {
    export ZOOKEEPER=$1
    JVM_OPTIONS=-Dzookeeper.extendedTypesEnabled=true start_zookeeper 1
    shell "create /brokers" "create /brokers/ids" "create /brokers/topics" "create /config" "create /config/changes" \
        "create /config/topics" "create /consumers" "create -c /consumers/container" "create /consumers/container/x inside" \
        "create -t 86400000 /consumers/ttl passing" "create '/consumers/a b' space" "create /consumers/.data dot" \
        "create /consumers/ü umlaut" "create /consumers/* star" "create /consumers/big $(head -c 1000000 /dev/zero | tr '\0' x)"
    C=zk://$Z
    start_kafkafs -o write
    cd "$M/consumers"
    is "$(ls -x -w 0)" '%2Edata  *  a b  big  container  ttl  ü'
    is "$(cat container/x ttl/.data 'a b/.data' %2Edata/.data ü/.data '*/.data')" insidepassingspacedotumlautstar
    is "$(wc -c <big/.data)" 1000000
    # from there
    shell "set /consumers/ttl later" "delete /consumers/container/x"
    settle
    is "$(cat ttl/.data)$(ls container)" later
    {
        echo "create -e /brokers/ids/7 {}"
        until_says "*broker 7 is there*" cat "$M/.state/events"
        echo quit
    } | zookeeper_shell
    grep -q "broker 7 is there" "$M/.state/events"
    until_says "*broker 7 is gone*" cat "$M/.state/events"
    # from here
    echo '{"version":1,"config":{"retention.ms":"5"}}' >"$M/config/topics/t"
    echo '{"version":1,"config":{"retention.ms":"6"}}' >"$M/config/topics/t"
    rm "$M/config/changes/config_change_0000000000"
    shell "get /config/topics/t" "ls /config/changes"
    grep -qF '{"version":1,"config":{"retention.ms":"6"}}' "$W/shell"
    grep -qF '[config_change_0000000001]' "$W/shell"
}

@test "ZooKeeper 3.5, which knows no recursive watches" {
    works_with 3.5.10
}

@test "ZooKeeper 3.8" {
    works_with 3.8.4
}

@test "ZooKeeper 3.9, which tells when a node was deleted" {
    works_with 3.9.4
}
