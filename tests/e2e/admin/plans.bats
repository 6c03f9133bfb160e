# .state/plans/balance, replicas/T/N and preferred_leaders. tests/unit/admin/test_plans.c has the properties of the plans.
load ../../lib/mount
load ../../lib/proxy
load ../../lib/ensemble

setup() {
    new_cluster
    PLANS=$M/.state/plans
}

# apply PLAN [FILE]
apply() {
    cat "$PLANS/$1" >"$M/admin/${2:-reassign_partitions}"
    settle
}
planned() { field "$PLANS/$1" '[.partitions[] | "\(.topic)-\(.partition):\(.replicas // [] | map(tostring) | join(""))"]'; }
# counts T INDEX: for each broker that has any, its replicas (no INDEX) or its preferred leaders (0).
counts() { field "$M/brokers/topics/$1/.data" "[.partitions[][${2-}]] | group_by(.) | map(length)"; }

host() {
    start_hosted
    M=$H topic t '{"0":[1,2],"1":[1,2]}'
    M=$H settle
}

@test "balance and an election even out a cluster, and then have nothing to do" {
    start_kafkafs -o guard
    topic t '{"0":[1,2],"1":[1,2],"2":[1,2],"3":[1,2],"4":[1,2],"5":[1,2]}'
    settle
    is "$(stat -c %s "$PLANS/balance")" "$(wc -c < <(cat "$PLANS/balance"))"
    apply balance
    is "$(counts t) $(counts t 0)" '4,4,4 2,2,2'
    [ -n "$(planned preferred_leaders)" ]
    apply preferred_leaders preferred_replica_election
    is "$(cat "$M"/brokers/topics/t/partitions/*/state | grep -o '"leader":.' | sort | uniq -c | awk '{print $1}' | xargs)" '2 2 2'
    is "$(cat "$PLANS"/{balance,preferred_leaders,replicas/t/2} | uniq)" '{"version":1,"partitions":[]}'
    is "$(cat "$M/.state/errors")" ''
}

@test "an empty plan or election succeeds on each source, and leaves a running move alone" {
    start_kafkafs -o guard
    topic t '{"0":[1]}'
    local root file zxid
    echo '{"version":1,"partitions":[]}' >"$W/empty"
    mkdir "$W/live"
    "$KAFKAFS" -o write "kafka://$(<"$M/.state/bootstrap")" "$W/live" 3>&- 4>&-
    echo paused >"$M/.state/brokers/2/replication"
    for _ in idle moving; do
        zxid=$(<"$M/.state/settled")
        for root in "$M" "$W/live"; do
            for file in "$root"/admin/{reassign_partitions,preferred_replica_election}; do
                cat "$W/empty" >"$file"
                cp "$W/empty" "$file"
            done
            [ ! -e "$root/admin/preferred_replica_election" ]
            is "$(<"$root/.state/lost_writes")" ''
        done
        is "$(<"$M/.state/settled")" "$zxid" 'the last zxid'
        echo '{"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}' >"$M/admin/reassign_partitions"
    done
    refused "$EINVAL" cp "$W/empty" "$M/isr_change_notification/isr_change_"
    reason 'the list is empty'
}

@test "a new replication factor keeps the leaders, and drops what is out of sync" {
    start_kafkafs
    topic t '{"0":[1],"1":[2],"2":[3]}'
    settle
    apply replicas/t/3
    is "$(counts t) $(counts t 0)" '3,3,3 1,1,1'
    echo paused >"$M/.state/brokers/1/replication"
    stop_broker 1
    start_broker 1
    is "$(field "$PLANS/replicas/t/2" '[.partitions[].replicas | sort[]]')" 2,3,2,3,2,3
    is "$(planned replicas/t/1)" "t-0:$(leader t 0),t-1:2,t-2:3"
    is "$(planned preferred_leaders)" ''
    reason 'out of sync, such as t-0'
}

@test "every number is a file of a topic, but none is listed" {
    local name
    start_kafkafs
    topic t '{"0":[1]}'
    settle
    is "$(cd "$PLANS" && find balance replicas)" $'balance\nreplicas\nreplicas/t'
    for name in t/two t/02 t/-1 t/4294967297 u/1; do refused "$ENOENT" cat "$PLANS/replicas/$name"; done
    refused "$EINVAL" cat "$PLANS/replicas/t/0"
    reason 'at least one replica'
    refused "$EINVAL" cat "$PLANS/replicas/t/2147483647"
    reason 'and there are 3'
    [ -s "$PLANS/replicas/t/4" ]
    delete_topic t
    topic u '{"0":[1]}'
    settle
    is "$(ls "$PLANS/replicas") $(planned replicas/u/2)" 'u u-0:12'
    refused "$ENOENT" ls "$PLANS/replicas/t"
}

@test "a plan names no broker that is down, and is never silently partial" {
    start_kafkafs
    topic t '{"0":[1,3]}'
    topic solo '{"0":[3]}'
    settle
    kill_broker 3
    refused "$EBUSY" cat "$PLANS/balance"
    reason '.state/plans/drain/3'
    for plan in drain/3 replicas/solo/2; do
        refused "$EBUSY" cat "$PLANS/$plan"
        reason 'solo-0 has no leader'
    done
    delete_topic solo
    settle
    refused "$EBUSY" cat "$PLANS/replicas/solo/2"
    reason 'being deleted'
    refused "$EBUSY" cat "$PLANS/balance"
    echo '{"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}' >"$M/admin/reassign_partitions"
    settle
    is "$(planned balance)" ''
    reason 'leaves out the topics that are being deleted, such as solo'
    echo paused >"$M/.state/brokers/2/replication"
    echo '{"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}' >"$M/admin/reassign_partitions"
    settle
    for plan in balance replicas/t/1; do
        refused "$EBUSY" cat "$PLANS/$plan"
        reason 't-0 is moving'
    done
}

# bats test_tags=slow
@test "kafka:// reads the cluster anew, and needs to know that no topic is hidden" {
    host
    start_proxy
    start_kafkafs -o refresh=0
    is "$(planned preferred_leaders) $(planned replicas/t/1)" ' t-0:1,t-1:1'
    M=$H kill_broker 1
    M=$H start_broker 1
    is "$(planned preferred_leaders)" t-0:,t-1:
    echo 31 >"$W/proxy/error.DescribeLogDirs"
    refused 'Operation not supported' cat "$PLANS/balance"
    echo '{"ClusterAuthorizedOperations":0}' >"$W/proxy/set.DescribeCluster"
    refused "$EACCES" cat "$PLANS/balance"
    refused "$EACCES" cat "$PLANS/preferred_leaders"
    is "$(planned replicas/t/1)" t-0:2,t-1:2
}

@test "kafka:// has the plans of a broker and a topic that are newer than its last poll" {
    host
    start_proxy
    start_kafkafs -o refresh=0
    M=$H topic late '{"0":[1,2]}'
    M=$H settle
    is "$(planned replicas/late/1)" late-0:1
    M=$H start_broker 4
    [ ! -e "$M/brokers/ids/4" ]
    is "$(<"$PLANS/drain/4")" '{"version":1,"partitions":[]}'
    refused "$ENOENT" cat "$PLANS/drain/4,5"
    refused "$ENOENT" cat "$PLANS/replicas/never/1"
}

@test "zk:// drops no replica in favour of a crashed broker, and a dump has the plans too" {
    local path
    host
    start_ensemble
    for path in cluster cluster/id brokers/ids/{1,2,3} brokers/topics/t{,/partitions{,/{0,1}{,/state}}}; do
        zk create "/$path" "$(cat "$H/$path" 2>/dev/null || cat "$H/$path/.data" 2>/dev/null)"
    done
    C=zk://$Z
    "$KAFKAFS" --dump "$C" >"$W/dump"
    start_kafkafs
    is "$(planned replicas/t/1)" t-0:1,t-1:1
    M=$H kill_broker 1
    refused 'timed out' cat "$PLANS/replicas/t/1"
    reason 'broker 1, which does not respond'
    stop_kafkafs
    begin_command
    C=$W/dump start_kafkafs
    is "$(planned replicas/t/3) $(field "$PLANS/balance" '[.partitions[].replicas[] | select(. == 3)]')" 't-0:123,t-1:123 3'
    reason 'the size of some copies (1) is unknown: this source has no brokers to ask'
    refused 'No data available' cat "$PLANS/balance_bytes"
    reason 'this source has no brokers to ask'
}
