# Whole commands on services other than Kafka. tests/unit/remote/services has the single reads and writes.
# bats file_tags=slow
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster
    start_hosted
    M=$H topic t '{"0":[1,2,3]}'
    M=$H settle
    start_proxy
    cd "$W" || return
}

as_redpanda() {
    echo '{"ClusterId":"redpanda.1"}' | tee "$P/set.Metadata" >"$P/set.DescribeCluster"
}
# The recipe, with stand-ins that end it at the first restart or the first wait.
restart_recipe() {
    # shellcheck disable=SC2016 # The recipe's shell expands it.
    echo 'ssh() { echo "restarts $1"; exit; }; sleep() { echo waits; exit; }'
    sed -n '/^for b in /,/^done$/{p;/^done$/q}' "$BATS_TEST_DIRNAME/../../../docs/guide/recipes.md"
}

@test "--check, --dump and --clone leave out what is refused in spite of the permission" {
    echo 31 | tee "$P/error.DescribeClientQuotas" >"$P/error.ListPartitionReassignments"
    run -0 "$KAFKAFS" --check "$C"
    [[ $output == *'left out /config/users: the cluster does not offer DescribeClientQuotas'* ]]
    "$KAFKAFS" --dump "$C" | grep '^/brokers/topics/t '
    "$KAFKAFS" --clone "$C" clone
    lack_cluster_permissions
    run -2 "$KAFKAFS" --check "$C"
    refused CLUSTER_AUTHORIZATION_FAILED "$KAFKAFS" --dump "$C"
}

@test "the restart recipe stops on Redpanda, and says why" {
    restart_recipe >recipe
    run -0 "$KAFKAFS" --run "$C" -- bash "$W/recipe"
    [[ $output == *'restarts kafka1'* ]]
    as_redpanda
    run -0 "$KAFKAFS" --run "$C" -- bash "$W/recipe"
    [[ $output == *'no: the cluster does not tell which replicas are in sync'* && $output != *restarts* && $output != *waits* ]]
}

@test "a dump of Redpanda has no empty list of under-replicated partitions either" {
    as_redpanda
    "$KAFKAFS" --dump "$C" >dump
    refused 'Operation not supported' "$KAFKAFS" --cat dump .state/partitions/under_replicated
    is "$("$KAFKAFS" --cat dump .state/partitions/unavailable)" ''
}

@test "Redpanda's words for a wrong broker id are understood" {
    field "$H/brokers/ids/1" .port >"$P/cross.Port"
    echo '{"ErrorMessage":"Unexpected broker id 2 expected 1"}' >"$P/set.DescribeConfigs"
    start_kafkafs
    refused 'timed out' ls "$M/.state/groups"
    reason 'broker 1 answers at the address of broker 2'
}

@test "lines that leave no config node are no empty value" {
    start_kafkafs -o write
    echo -leader.replication.throttled.rate >>"$M/config/brokers/1"
    : >>"$M/config/brokers/2"
    until_says '*/config/brokers/2: this node cannot be empty*' cat "$M/.state/errors"
    run -1 grep /config/brokers/1 "$M/.state/errors"
}

@test "a proxy that closes the connection at one request fails only what needs it, and the request is named" {
    local request lost path
    echo producer_byte_rate=5 >"$H/config/clients/app"
    while read -r request lost; do
        touch "$P/forbid.$request"
        start_kafkafs -o write,refresh=0
        for path in config/{topics,brokers,clients,ips,users}; do
            if [[ " $lost " == *" $path "* ]]; then refused 'timed out' ls "$M/$path"; else grep -r '' "$M/$path" || [ $? = 1 ]; fi
        done
        grep "cannot read .*closed the connection at ${request}Request" "$M/.state/errors"
        is "$(grep 'closed the connection' "$M/.state/errors" | grep -vc "${request}Request")" 0
        echo "flush.ms=${#request}" >>"$M/config/topics/t"
        grep "\"${#request}\"" "$H/config/topics/t"
        stop_kafkafs
        rm "$P/forbid.$request"
    done <<'END'
DescribeAcls
DescribeClientQuotas config/clients config/ips config/users
DescribeUserScramCredentials config/users
END
}

@test "a server that creates the topics that a read names: that is said once, and no other topic is named" {
    touch "$P/create.Metadata"
    start_kafkafs -o write,refresh=0
    settle
    is "$(grep -c 'WARN .*creates\? every topic that a read names' "$M/.state/errors")" 1
    rm "$P/named"
    echo flush.ms=7 >>"$M/config/topics/t"
    is "$(wc -l <"$M/.state/topics/t/offsets")" 1
    refused "$ENOENT" put_line "$M/config/topics/typo" flush.ms=7
    delete_topic t
    M=$H settle
    settle
    cat "$M"/.state/{status,tables/topics}
    "$KAFKAFS" --check "$C" 2>&1 | grep 'every topic that a read names'
    [ ! -e "$P/named" ]
    is "$(ls "$H/brokers/topics") $(ls "$M/brokers/topics")" '_kafkafs-access-probe _kafkafs-access-probe'
}

@test "on such a server, --cat creates no topic of a mistyped path, whether the probe exists or not" {
    touch "$P/create.Metadata"
    for path in brokers/topics/typo/.data config/topics/typo .state/topics/typo/offsets; do
        for attempt in first second; do
            run -1 "$KAFKAFS" --cat "$C" "$path"
            M=$H settle
            is "$(cd "$H/brokers/topics" && echo *)" '_kafkafs-access-probe t' "the $attempt --cat of $path"
        done
        M=$H delete_topic _kafkafs-access-probe
        M=$H settle
    done
    "$KAFKAFS" --cat "$C" brokers/topics/t/.data | grep partitions
}

@test "a Kafka that is too old for a change points to zk://" {
    echo ApiVersions Metadata DescribeConfigs >"$P/only.ApiVersions"
    start_kafkafs -o write,refresh=0
    refused 'not supported' put_line "$M/config/topics/t" flush.ms=7
    reason 'before Kafka 2.3, only zk:// can change configs'
    refused 'not supported' put_line "$M/config/clients/app" producer_byte_rate=7
    reason 'before Kafka 2.6, only zk:// can change quotas'
    refused 'not supported' cat "$M/.state/plans/balance"
    reason 'does not report which partitions are being reassigned; before Kafka 2.4, use zk://'
}

@test "before Kafka 2.4, only the plan shows a running move" {
    printf '%s\n' / /admin /brokers /brokers/ids /brokers/topics /config /config/topics \
        '/brokers/topics/t data={"version":1,"partitions":{"0":[1,2],"1":[1]}}' \
        '/config/topics/t data={"version":1,"config":{"leader.replication.throttled.replicas":"0:1"}}' >idle
    cp idle moving
    echo '/admin/reassign_partitions data={"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}' >>moving
    is "$("$KAFKAFS" --cat moving .state/partitions/reassigning)" t-0
    "$KAFKAFS" --cat moving .state/metrics | grep -x '.*reassigningpartitionscount 1'
    is "$("$KAFKAFS" --check moving | grep -c throttle-left)" 0
    is "$("$KAFKAFS" --cat idle .state/partitions/reassigning)" ''
    is "$("$KAFKAFS" --check idle | grep -c throttle-left)" 1
}
