# What an operator does, on a real Kafka with an ensemble of three.
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/mount
load ../lib/jvm

setup_file() {
    export R=$BATS_FILE_TMPDIR JVMS=$BATS_FILE_TMPDIR/jvms
    start_zookeeper 3
    start_kafka 1
    start_kafka 2
}
teardown_file() {
    end_jvms
}
setup() {
    W=$BATS_TEST_TMPDIR M=$W/mnt C=zk://$Z/kafka DAEMON=
    mkdir -p "$M"
    start_kafkafs -o write
}

# create T ASSIGNMENT: and waits for its leaders.
create() {
    topic "$1" "$2"
    until_says '[12]' leader "$1" 0
}

@test "the mount lists what ZooKeeper's own client lists" {
    create listed '{"0":[1,2],"1":[2,1]}'
    "$JVM" run org.apache.zookeeper.ZooKeeperMain -server "$Z" ls -R /kafka 2>"$W/said" | grep ^/kafka/ | sort >"$W/theirs"
    settle
    (cd "$M" && find . -mindepth 1 ! -name .data | sed 's/^\./\/kafka/' | sort) >"$W/ours"
    diff "$W/theirs" "$W/ours"
    grep -q /kafka/brokers/topics/listed/partitions/1/state "$W/ours"
}

@test "a topic is created, configured and deleted" {
    mkdir -p "$M"/brokers/topics/t/partitions/{0..1}
    until_says '[12]' leader t 1
    until [ -d "$R/1/t-1" ] || [ -d "$R/2/t-1" ]; do sleep 0.05; done
    echo retention.ms=4321 >>"$M/config/topics/t"
    until_says '[1-9]*' grep -c "Processing override for entityPath: topics/t " "$R/server-1.properties.log"
    mkdir "$M/admin/delete_topics/t"
    settle
    [ ! -e "$M/brokers/topics/t" ]
    [ ! -e "$M/config/topics/t" ]
    [ ! -e "$M/admin/delete_topics/t" ]
}

@test "partitions are reassigned, and led by their preferred replica" {
    create moved '{"0":[1]}'
    echo '{"version":1,"partitions":[{"topic":"moved","partition":0,"replicas":[2,1]}]}' >"$M/admin/reassign_partitions"
    settle
    [ ! -e "$M/admin/reassign_partitions" ]
    is "$(assigned moved 0) $(in_sync moved 0) $(leader moved 0)" "2,1 1,2 1"
    echo '{"version":1,"partitions":[{"topic":"moved","partition":0}]}' >"$M/admin/preferred_replica_election"
    settle
    is "$(leader moved 0)" 2
}

@test "a deletion that is stuck says why, and goes on when the broker is back" {
    create stuck '{"0":[1,2]}'
    kill_kafka 2
    until_says 1 ls "$M/brokers/ids"
    mkdir "$M/admin/delete_topics/stuck"
    settle
    [[ $(cat "$M/.state/topics/stuck/deletion") == "ineligible: broker 2 is not running"* ]]
    start_kafka 2
    settle
    [ ! -e "$M/brokers/topics/stuck" ]
}

@test "another controller is elected" {
    epoch=$(cat "$M/controller_epoch")
    rm "$M/controller"
    until_says $((epoch + 1)) cat "$M/controller_epoch"
    jq -e .brokerid "$M/controller"
}
