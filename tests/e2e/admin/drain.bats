# .state/plans/drain/B,B,...
# bats file_tags=asan
load ../../lib/mount

setup() {
    new_cluster
    broker_file 4 listeners=PLAINTEXT://127.0.0.1:0 >"$C/server-4.properties"
    PLANS=$M/.state/plans/drain
}

drain() {
    cat "$PLANS/$1" >"$M/admin/reassign_partitions"
    settle
}
replicas() {
    jq -c "[.partitions[][]] | $2" "$M/brokers/topics/$1/.data"
}

@test "only that broker's replicas move, evenly, and each keeps its position" {
    start_kafkafs
    echo '{"partitions":12,"replication_factor":2}' >"$M/brokers/topics/t"
    settle
    before=$(replicas t .)
    drain 4
    is "$(replicas t 'group_by(.) | map(length)')" '[8,8,8]'
    is "$(replicas t "[$before, .] | transpose | map(select(.[0] != .[1])[0]) | unique")" '[4]'
    is "$(jq -c .partitions "$PLANS/4")" '[]'
}

@test "another rack counts more than load, and a dead broker can be drained" {
    for b in 1 2 3 4; do echo "broker.rack=r$((b % 2))" >>"$C/server-$b.properties"; done
    start_kafkafs
    topic t '{"0":[4,1],"1":[2],"2":[2]}'
    settle
    kill_broker 4
    is "$(cd "$PLANS" && echo *)" "1 2 3 4"
    drain 4
    is "$(assigned t 0)" 2,1
    refused "$ENOENT" cat "$PLANS/4"
}

@test "a plan is never partial" {
    start_kafkafs
    topic t '{"0":[1],"1":[2],"2":[3]}'
    settle
    cat "$PLANS"/{1,2,3}
    echo '{"partitions":[{"topic":"t","partition":1,"replicas":[9]}]}' >"$M/admin/reassign_partitions"
    topic wide '{"0":[1,2,4]}'
    kill_broker 3
    refused "$EINVAL" cat "$PLANS/1"
    reason "wide-0 has no spare broker"
    refused "$EBUSY" cat "$PLANS/2"
    reason "t-1 is moving"
    refused "$EBUSY" cat "$PLANS/3"
    reason "t-2 has no leader"
}

@test "a plan and new partitions avoid a cordoned broker" {
    start_kafkafs
    topic t '{"0":[1]}'
    echo 'cordoned.log.dirs=*' | tee -a "$M"/config/brokers/{2,3} >/dev/null
    settle
    is "$(jq -c '.partitions[0].replicas' "$PLANS/1")" '[4]'
    mkdir -p "$M"/brokers/topics/t/partitions/{1,2,3}
    settle
    is "$(replicas t unique)" '[1,4]'
    echo 'cordoned.log.dirs=*' >>"$M/config/brokers/4"
    refused "$EINVAL" cat "$PLANS/1"
    reason cordoned
    echo '{"partitions":1,"replication_factor":2}' >"$M/brokers/topics/two" # too few others: placed all the same
    mkdir -p "$M/brokers/topics/two/partitions/1"
    is "$(replicas two length)" 4
}

@test "a drain moves a replica on a cordoned broker too, and a written plan must not keep it" {
    start_kafkafs
    topic t '{"0":[1,2],"1":[1,3]}'
    echo 'cordoned.log.dirs=*' >>"$M/config/brokers/2"
    settle
    refused "$EINVAL" dd status=none of="$M/admin/reassign_partitions" \
        <<<'{"partitions":[{"topic":"t","partition":1,"replicas":[4,3]},{"topic":"t","partition":0,"replicas":[4,2]}]}'
    reason 't-0: broker 2 is cordoned'
    is "$(replicas t .)" '[1,2,1,3]'
    drain 1
    is "$(replicas t unique)" '[3,4]'
}

@test "a plan lists its topics by name" {
    start_kafkafs
    for name in m z a; do topic $name '{"0":[1]}'; done
    settle
    is "$(jq -r '[.partitions[].topic] | join(" ")' "$PLANS/1")" 'a m z'
}

@test "a replica list that is longer than any cluster is refused" {
    start_kafkafs
    topic t '{"0":[1]}'
    long() { jq -nc "{partitions: [{topic: \"t\", partition: 0, replicas: [range($1)]}]}" >"$M/admin/reassign_partitions"; }
    refused "$EINVAL" long 1001
    reason 'at most 1000 replicas'
    long 1000
}

@test "several brokers are drained together, and a drain to an empty broker names that form" {
    start_kafkafs
    topic t '{"0":[1,4],"1":[2,3],"2":[3,4],"3":[2,1]}'
    settle
    drain 4
    cat "$PLANS/3"
    reason 'broker 4, which is empty. If you have drained it, name all brokers that must stay empty, as in .state/plans/drain/3,4'
    drain 4,3
    is "$(replicas t 'group_by(.) | map([.[0], length])')" '[[1,4],[2,4]]'
    is "$(jq -c .partitions "$PLANS/3,4") $(cd "$PLANS" && echo *)" '[] 1 2 3 4'
    refused "$EINVAL" cat "$PLANS/2,3,4"
    reason 'cannot drain brokers 2,3,4: t-0 has no spare broker'
    for name in 3,9 3,3 '3,' ,3 3,,4 3,04 '3, 4' ',' 3,4/5; do [ ! -e "$PLANS/$name" ]; done
}
