#!/usr/bin/env bats
# The released interface of kafka://, on hosted brokers behind a proxy. See README.md.
# bats file_tags=slow
load ../lib/mount
load ../lib/proxy
load released

small_cluster() {
    start_kafkafs -o notify
    topic orders '{"0":[1,2]}'
    put_line "$M/config/topics/orders" retention.ms=-1
    settle
    proxy_cluster
}

# stored FILE FILTER: the cluster itself has this.
stored() {
    cat "$H/.state/settled"
    has_json "$H/$1" "$2"
}

@test "a list of servers, with --dump, --check and --clone" {
    small_cluster
    exits 0 --dump "$C,${C#kafka://}"
    has_line out '/config/topics/orders .* data=\{"version":1,"config":\{"retention.ms":"-1"\}\}'
    exits 0 --check "$C"
    exits 0 --clone "$C" clone
    has_line clone/server-3.properties broker.id=3
    echo 31 >proxy/error.DescribeAcls
    exits 1 --dump "$C"
    exits 2 --check "$C"
    exits 1 --clone "$C" refused
}

@test "-o cluster_id and -o refresh" {
    small_cluster
    exits 1 -o cluster_id=other "$C" "$M"
    start_kafkafs -o "cluster_id=$(field "$H/cluster/id" .id),refresh=0"
    M=$H topic later '{"0":[1]}'
    cat "$H/.state/settled"
    is "$(ls "$M/brokers/topics")" orders
    stop_kafkafs
    start_kafkafs -o refresh=0.1
    M=$H topic polled '{"0":[1]}'
    until_says '*polled' ls "$M/brokers/topics"
}

@test "--command-config and --token-command, also as mount options" {
    local options
    small_cluster
    printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=OAUTHBEARER >client
    printf '%s\n' '#!/bin/sh' 'echo right' >token
    chmod +x token
    echo 'auth=Bearer right' >proxy/expect.SaslAuthenticate
    exits 1 --dump --command-config=client --token-command='echo wrong' "$C"
    for options in '--command-config=client --token-command=./token' '-o command_config=client,token_command=./token'; do
        # shellcheck disable=SC2086 # several words
        exits 0 --dump $options "$C"
        has_line out '/brokers/topics/orders .*'
    done
}

@test "client.id, and OAuth's client credentials in the spellings of Java, librdkafka and Strimzi" {
    local port url login jaas='sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required'
    unset {http,all}_proxy ALL_PROXY
    small_cluster
    mkdir endpoint
    mkfifo endpoint/port
    python3 -B "$BATS_TEST_DIRNAME/../lib/token_endpoint.py" endpoint >endpoint/port 3>&- 4>&- &
    # shellcheck disable=SC2034 # teardown ends it.
    ENDPOINT=$!
    read -r port <endpoint/port
    url=http://127.0.0.1:$port/token
    echo '200 {"access_token": "right", "expires_in": 3600}' >endpoint/response
    echo 'auth=Bearer right' >proxy/expect.SaslAuthenticate
    for login in "sasl.oauthbearer.token.endpoint.url=$url|$jaas clientId='id' clientSecret='secret';" \
        "$(printf 'sasl.oauthbearer.%s|' "token.endpoint.url=$url" client.credentials.client.{id=id,secret=secret})" \
        "$(printf 'sasl.oauthbearer.%s|' "token.endpoint.url=$url" method=oidc client.{id=id,secret=secret})" \
        "$jaas oauth.token.endpoint.uri='$url' oauth.client.id='id' oauth.client.secret='secret';"; do
        tr '|' '\n' <<<"security.protocol=SASL_PLAINTEXT|sasl.mechanism=OAUTHBEARER|client.id=my-tool|$login" >client
        exits 0 --cat --command-config=client "$C" brokers/topics
        has_json endpoint/requests '.credentials == "id:secret"'
        rm endpoint/requests
    done
    grep -q my-tool proxy/bytes.Metadata
}

@test "-o write: topics, partitions, configs, quotas, ACLs, moves, elections, undo and deletions" {
    small_cluster
    start_kafkafs
    refused "$EROFS" delete_topic orders
    stop_kafkafs
    start_kafkafs -o write
    cd "$M"
    put_line brokers/topics/a '{"partitions":2,"replication_factor":2,"config":{"retention.ms":"5"}}'
    mkdir brokers/topics/a/partitions/2
    stored brokers/topics/a/.data '[.partitions[] | length] == [2, 2, 2]'
    stored config/topics/a '.config == {"retention.ms": "5"}'
    mkdir -p brokers/topics/b/partitions/0
    topic c '{"0":[3,1]}'
    stored brokers/topics/c/.data '.partitions == {"0": [3, 1]}'

    echo log.cleaner.threads=2 >>config/brokers/1
    stored config/brokers/1 '.config == {"log.cleaner.threads": "2"}'
    echo producer_byte_rate=5 >>config/users/anna
    stored config/users/anna/.data '.config == {"producer_byte_rate": "5"}'
    mkdir -p kafka-acl/Topic
    put_line kafka-acl/Topic/a '{"version":1,"acls":[{"principal":"User:anna","permissionType":"Allow","operation":"Read","host":"*"}]}'
    stored kafka-acl/Topic/a '[.acls[].principal] == ["User:anna"]'

    put_line admin/reassign_partitions '{"version":1,"partitions":[{"topic":"c","partition":0,"replicas":[1,3]}]}'
    settle
    put_line admin/preferred_replica_election '{"version":1,"partitions":[{"topic":"c","partition":0}]}'
    stored brokers/topics/c/partitions/0/state '.leader == 1'
    echo paused >"$H/.state/brokers/3/replication"
    cat .state/plans/drain/2 >"$W/plan"
    cat "$W/plan" >admin/reassign_partitions
    stored brokers/topics/orders/.data '.adding_replicas == {"0": [3]}'
    rm admin/reassign_partitions
    stored brokers/topics/orders/.data '.partitions == {"0": [1, 2]}'

    mkdir admin/delete_topics/a
    put_line admin/delete_topics/.data '{"version":1,"topics":["b","c"]}'
    cat "$H/.state/settled"
    is "$(ls "$H/brokers/topics")" orders
}

@test "guards, -o noguard and .state/undo" {
    small_cluster
    start_kafkafs -o write
    refused "$EPERM" rm "$M/config/topics/orders"
    echo segment.ms=900000 >>"$M/config/topics/orders"
    stored config/topics/orders '.config["segment.ms"] == "900000"'
    cat "$M/.state/undo" >undo
    (cd "$M" && sh "$W/undo")
    stored config/topics/orders '.config == {"retention.ms": "-1"}'
    stop_kafkafs
    start_kafkafs -o write,noguard
    rm "$M/config/topics/orders"
    stored config/topics/orders '.config == {}'
}

@test ".state and metrics" {
    busy_cluster
    proxy_cluster
    start_kafkafs -o write
    refused "$EINVAL" put_line "$M/config/topics/orders" invalid
    check_state state.txt k
    check_metrics k
}

@test "groups and topic sizes in .state" {
    small_cluster
    invent_group
    start_kafkafs
    check_state state.txt g
    # control: the table notices another answer
    echo '{"Offset": 18}' >proxy/set.ListOffsets
    stop_kafkafs
    start_kafkafs
    refused 'groups/team%2Fbilling/lag' check_state state.txt g
}
