# Servers that stand in for Kafka in tests: librdkafka's mock cluster, and the ways of kfake, played by the proxy.
load ../../lib/mount
load ../../lib/proxy

setup() { new_cluster; }

# shellcheck disable=SC2034 # the libraries read C and PROXY
@test "librdkafka's mock cluster shows its topics, and nothing else looks empty" {
    local line address file version
    mkfifo "$W/log"
    # The mock of librdkafka 2.8 creates a topic only if the client allows it. Without the topic, this consumer would
    # exit, and end the cluster that it hosts.
    kcat -b 127.0.0.1:9092 -X test.mock.num.brokers=3 -X allow.auto.create.topics=true -C -t orders \
        >/dev/null 2>"$W/log" 3>&- 4>&- &
    PROXY=$!
    exec 5<"$W/log"
    read -r line <&5
    address=${line##* }
    echo message | kcat -b "$address" -P -t orders
    C=kafka://$address
    start_kafkafs -o write
    cd "$M"
    is "$(echo brokers/ids/*)" 'brokers/ids/1 brokers/ids/2 brokers/ids/3'
    is "$(jq -cS .partitions brokers/topics/orders/.data)" \
        "$(kcat -b "$address" -L -J | jq -cS '.topics[0].partitions | map({"\(.partition)": [.replicas[].id]}) | add')"
    for file in config/topics/orders .state/partitions/reassigning .state/topics/orders/{size,groups}; do
        refused 'not supported' cat "$file"
    done
    # Looking for hidden topics needs Metadata 4. The mock of librdkafka 2.8 has it, and that of 2.0 does not.
    version=$(kcat -b "$address" -L -d feature 2>&1 | sed -n 's/.*ApiKey Metadata (3) Versions 0\.\.//p' | sort -u)
    if [ "${version:?}" -ge 4 ]; then
        run -0 cat .state/partitions/under_replicated
        is "$output" ''
    else
        refused 'not supported' cat .state/partitions/under_replicated
    fi
    refused 'not supported' mkdir admin/delete_topics/orders
}

@test "a server that looks like KRaft but forwards nothing gets a write at its controller" {
    start_hosted
    rm "$H/brokers/ids/1"
    M=$H settle
    touch "$H/brokers/ids/1"
    M=$H settle
    start_proxy
    echo '{"FinalizedFeaturesEpoch":1,"FinalizedFeatures":[{"Name":"metadata.version"}]}' >"$P/add.ApiVersions"
    echo 0 >"$P/error.ListPartitionReassignments"
    start_kafkafs -o write,refresh=0
    [ -d "$M/kraft" ]
    [ "$(field "$H/controller" .brokerid)" != 1 ]
    mkdir -p "$M/brokers/topics/orders/partitions/0"
    [ -d "$H/brokers/topics/orders" ]
}

@test "OffsetFetch may call a new group unknown, but any other error stops a reset" {
    start_hosted
    M=$H topic orders '{"0":[1]}'
    start_proxy
    start_kafkafs -o write,refresh=0
    mkdir "$M/.state/groups/billing"
    reset() { echo 'orders 0 0' >>"$M/.state/groups/billing/offsets"; }
    echo 30 >"$P/error.OffsetFetch"
    refused "$EACCES" reset
    [ ! -e "$H/consumers/billing" ]
    echo 69 >"$P/error.OffsetFetch"
    reset
    is "$(cat "$H/consumers/billing/offsets/orders/0")" 0
}
