# A KRaft cluster with two dead brokers is treated as KRaft. tests/kraft/README says how its log came about.
# bats file_tags=asan
load ../../lib/mount

setup() {
    new_cluster
    C=$W/disk/__cluster_metadata-0
    mkdir "$W/disk"
    cp -r "$BATS_TEST_DIRNAME/../../kraft/4.4-outage" "$C"
    printf '%s\n' version=1 node.id=3 cluster.id=AAAAAAAAQACAAAAAAAAAAA | tee "$D/3/meta.properties" >"$W/disk/meta.properties"
}
append() { echo "$2" >>"$M/$1"; }
mount_clone() {
    "$KAFKAFS" --clone "$C" "$W/clone" >"$W/report"
    "$KAFKAFS" --check "$W/clone"
    C=$W/clone
    start_kafkafs -o guard
}
# replica DIRECTORY TOPIC_ID, on broker 3
replica() {
    mkdir "$D/3/$1"
    printf 'version: 0\ntopic_id: %s' "$2" >"$D/3/$1/partition.metadata"
}

@test "an empty ISR is an offline partition, and fenced brokers stay" {
    start_kafkafs
    is "$(cat "$M"/.state/topics/{sole,orders}/0/state | xargs)" 'OfflinePartition OnlinePartition'
    is "$(xargs <"$M/.state/partitions/unavailable")" 'pair-0 sole-0'
    grep 'offlinepartitionscount 2$' "$M/.state/metrics"
    is "$(cat "$M"/.state/brokers/*/state | xargs)" 'running fenced fenced'
}

@test "the log of a killed controller is stale, but a copy is not" {
    start_kafkafs
    grep ', confirmed$' "$M/.state/source"
    stop_kafkafs
    touch "$W/disk/.lock"
    start_kafkafs
    grep ', unconfirmed; stale: no controller' "$M/.state/source"
}

@test "--check speaks of KRaft, and knows its ACL operations" {
    "$KAFKAFS" --dump "$C" | grep TwoPhaseCommit
    run -1 "$KAFKAFS" --check "$C"
    [[ $output == *'sole/partitions/0/state: the partition is offline, and recovers'* ]]
    run -1 grep -iE 'migrat|-o raw|znode|zookeeper|/kafka-acl' <<<"$output"
}

@test "--check -b finds stray and leftover directories, and no others" {
    start_kafkafs
    replica orders-0 "$(field "$M/brokers/topics/orders/.data" .topic_id)"
    replica left-0 "$(field "$M/brokers/topics/left/.data" .topic_id)"
    for name in again-0 gone-0 old-0.0123456789abcdef0123456789abcdef-stray; do replica $name Rk3Jd7gWSxKJ1mR0yv0q9A; done
    printf '%s\n' process.roles=broker node.id=3 "log.dirs=$D/3" >"$W/3.properties"
    run -1 "$KAFKAFS" --check -b "$W/3.properties" "$C"
    is "$(sed -nE 's,^note log-dir-(\w+) /brokers/topics/(\w+).*,\1:\2,p' <<<"$output" | sort | xargs)" \
        'leftover:again leftover:gone leftover:left stray:old'
    [[ $output != *topic-id-changed* ]]
}

@test "the clone stands as the original, and recovers as it would" {
    mkdir "$W/original"
    "$KAFKAFS" "$C" "$W/original" 3>&- 4>&-
    mount_clone
    grep 'ZooKeeper-mode rules' "$W/report"
    for p in config/{topics,groups,ips} kafka-acl .state/partitions/{unavailable,reassigning}; do diff -r "$W/original/$p" "$M/$p"; done
    start_broker 3
    is "$(leader sole 0) $(leader pair 0) $(assigned moving 0)" '3 -1 3'
}

@test "a Kafka 4 clone validates by Kafka 4's definitions, also after a remount" {
    mount_clone
    stop_kafkafs
    start_kafkafs -o guard
    append config/topics/orders remote.copy.lag.ms=5
    refused "$EINVAL" append config/topics/orders segment.bytes=1000
    refused "$EINVAL" append config/topics/orders message.format.version=2.8
    refused "$EINVAL" append config/brokers/1 log.segment.bytes=1000
    sed -i s/User:a/User:b/ "$M"/kafka-acl/TransactionalId/*
}

@test "control: a Kafka 3.9 clone keeps the older definitions" {
    rm -r "$C"
    cp -r "$BATS_TEST_DIRNAME/../../kraft/3.9" "$C"
    mount_clone
    refused "$EINVAL" append config/topics/orders remote.copy.lag.ms=5
    append config/topics/orders segment.bytes=1000
}
