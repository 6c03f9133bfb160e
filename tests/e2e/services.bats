# Whole commands on services other than Kafka. tests/unit/services has the single reads and writes.
load ../lib/mount
load ../lib/proxy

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
    sed -n '/^for b in /,/^done$/{p;/^done$/q}' "$BATS_TEST_DIRNAME/../../docs/guide/recipes.md"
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
    echo num.io.threads= >>"$M/config/brokers/1"
    : >>"$M/config/brokers/2"
    until_says '*/config/brokers/2: this node cannot be empty*' cat "$M/.state/errors"
    run -1 grep /config/brokers/1 "$M/.state/errors"
}
