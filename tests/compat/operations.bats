#!/usr/bin/env bats
# The released forms of offsets, plans, the throttle and records. writes.txt has the other writes. See README.md.
load ../lib/mount
load ../lib/proxy
load released

ERANGE='Numerical result out of range'

begin() {
    start_kafkafs -o guard
    topic t '{"0":[1,2],"1":[1,2],"2":[1,2]}'
    settle
    H=$M
    cd "$M" || return
}

begin_bootstrap() {
    begin
    cd "$W" || return # Otherwise the proxy would keep the hosted mount busy.
    proxy_cluster
    start_kafkafs -o write
    cd "$M" || return
}

committed() {
    is "$(cut -d' ' -f3 ".state/groups/$1/offsets" | xargs)" "$2" "offsets of $1"
}

# apply PLAN FILE
apply() {
    cat ".state/plans/$1" >"$W/plan"
    has_json "$W/plan" '.version == 1'
    cat "$W/plan" >"admin/$2"
    M=$H settle
    settle
}

plans() {
    apply balance reassign_partitions
    has_json brokers/topics/t/.data '[.partitions[][]] | sort == [1, 1, 2, 2, 3, 3]'
    apply replicas/t/3 reassign_partitions
    has_json brokers/topics/t/.data '[.partitions[] | length] == [3, 3, 3]'
    M=$H kill_broker 2
    M=$H start_broker 2
    apply preferred_leaders preferred_replica_election
    is "$(for p in 0 1 2; do leader t $p; done | sort | xargs)" '1 2 3'
    is "$(cat .state/plans/{balance,preferred_leaders,replicas/t/3} | uniq)" '{"version":1,"partitions":[]}'
    refused "$EINVAL" cat .state/plans/replicas/t/4
}

throttle() {
    local rate
    # With these keys, the files stay when the throttle is removed.
    echo log.cleaner.threads=2 >>config/brokers/1
    echo retention.ms=-1 >>config/topics/t
    echo paused >"$H/.state/brokers/3/replication"
    echo 50M >.state/admin/throttle
    has_line .state/admin/throttle 50M
    put_line admin/reassign_partitions '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,3]}]}'
    M=$H settle
    has_line .state/tables/moves 't 0 3 0 0'
    has_json "$H/config/topics/t" '.config["follower.replication.throttled.replicas"] == "0:3"'
    for rate in 1500=1500 2K=2000 3M=3000000 4G=4000000000 none=null 1K=1000; do
        echo "${rate%=*}" >.state/admin/throttle
        is "$(field "$H/config/brokers/1" '.config["leader.replication.throttled.rate"]')" "${rate#*=}"
    done
    echo running >"$H/.state/brokers/3/replication"
    M=$H settle
    settle
    has_json "$H/config/topics/t" '.config == {"retention.ms": "-1"}'
}

empty_directories() {
    mkdir brokers/topics/{a,b}
    settle
    put_line brokers/topics/a/.data '{"partitions":2}'
    put_line .state/admin/create_topics '{"topics":{"b":{"partitions":2}}}'
    M=$H settle
    ls "$H"/brokers/topics/{a,b}/partitions/1/state
}

@test "offsets: each form of a line, copies, errors and undo" {
    local line want file=.state/groups/g/offsets
    begin
    refused "$ENOENT" put_line $file 't 0 1'
    mkdir .state/groups/{g,copy}
    while IFS='|' read -r line want; do
        put_line $file "$line"
        committed g "$want"
    done <<'END'
t * 9|9 9 9
t 0 -|9 9 9
t 0 earliest|0 9 9
t 1 latest|0 0 9
t 2 2020-01-01T09:00:00+01:00|0 0 0
t,0,5|5 0 0
t 1 6 100 94|5 6 0
t 2 none|5 6
END
    has_line $file 't 0 5 0 -5'
    refused "$ERANGE" cat .state/groups/g/lag
    cp $file .state/groups/copy/offsets
    committed copy '5 6'
    refused "$EINVAL" put_line $file 't 0'
    refused "$ENOENT" put_line $file 't 3 1'
    refused "$ERANGE" put_line $file 't 0 -1'
    cd "$W"
    stop_kafkafs
    start_kafkafs -o guard
    cd "$M"
    rmdir .state/groups/g
    is "$(<.state/topics/t/groups)" copy
    cat .state/undo >"$W/undo"
    sh "$W/undo"
    committed g '5 6'
}

@test "offsets: a group with members takes only none, for topics that it does not read" {
    local file=.state/groups/g/offsets
    begin
    topic old '{"0":[1]}'
    settle
    mkdir .state/groups/g
    printf '%s\n' 'old 0 4' 't 0 5' >>$file
    echo 'app-1 app /10.0.0.5 t-0' >.state/groups/g/members
    refused "$EBUSY" put_line $file 'old 0 3'
    refused "$EBUSY" put_line $file 't * none'
    committed g '4 5'
    echo 'old * none' >>$file
    committed g 5
}

@test "delete_records takes lines and Kafka's JSON, and refuses unread messages" {
    local form file=.state/admin/delete_records
    begin
    mkdir .state/groups/g
    echo 't * 5' >>.state/groups/g/offsets
    for form in 't 0 N' 't * N' '{"version":1,"partitions":[{"topic":"t","partition":1,"offset":N}]}'; do
        put_line $file "${form/N/5}"
        refused "$EBUSY" put_line $file "${form/N/6}"
    done
    for form in earliest latest 2020-01-01T00:00:00Z; do put_line $file "t * $form"; done
    refused "$ERANGE" put_line $file 't 0 2999-01-01T00:00:00Z'
}

@test "plans of a hosted cluster" {
    begin
    plans
}

# bats test_tags=slow
@test "plans of kafka://" {
    begin_bootstrap
    plans
}

@test "the throttle of a hosted cluster" {
    begin
    throttle
}

# bats test_tags=slow
@test "the throttle of kafka://" {
    begin_bootstrap
    throttle
}

@test "an empty directory becomes a topic on a hosted cluster" {
    begin
    empty_directories
}

@test "an empty directory becomes a topic on kafka://" {
    begin_bootstrap
    empty_directories
}

@test "create_topics creates all or none, and .state/events tells the outcomes apart" {
    begin_bootstrap
    refused "$EEXIST" put_line .state/admin/create_topics '{"topics":{"a":{"partitions":1},"t":{"partitions":1}}}'
    is "$(ls "$H/brokers/topics")" t
    run -1 grep " user $EUID " .state/events
    echo segment.ms=900000 >>config/topics/t
    has_line .state/events "$TIME user $EUID changed /config/topics/t.*"
    touch "$P/hangup.DeleteTopics"
    run -1 delete_topic t
    has_line .state/events "$TIME user $EUID may have created /admin/delete_topics/t.*"
}

@test "the undo script gives status 1 if it cannot read a file that it checks" {
    needs_ptrace
    begin
    mkdir .state/groups/g
    echo 't 0 5' >.state/groups/g/offsets
    cat .state/undo >"$W/undo"
    run -1 strace -f -o "$W/trace" -P .state/groups/g/offsets -e inject=%file:error=EIO sh "$W/undo"
    grep -q INJECTED "$W/trace"
    committed g 5
    sh "$W/undo"
    [ ! -e .state/groups/g ]
}
