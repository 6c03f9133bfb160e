# Files that Kafka's own programs read or print, and a finding of --check whose harm only a real controller shows.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2153 # literal ${...}; variables of the loaded libraries
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/mount
load ../lib/jvm

providers() {
    local package=org.apache.kafka.common.config.provider
    printf '%s\n' 'config.providers=env,file,dir' "config.providers.env.class=$package.EnvVarConfigProvider" \
        "config.providers.file.class=$package.FileConfigProvider" \
        "config.providers.dir.class=$package.DirectoryConfigProvider"
}

# Each kind of variable, and three that Kafka leaves as they are.
rack() {
    echo 'broker.rack=${env:ZONE}-${env::ZONE}-${file:'"$R"'/secrets/all:row}-${dir:'"$R"'/secrets:shelf}'\
'-${env:NESTED}-${env:NONE}-${other:a}'
}

setup_file() {
    local b module=org.apache.kafka.common.security.plain.PlainLoginModule
    export R=$BATS_FILE_TMPDIR JVMS=$BATS_FILE_TMPDIR/jvms ZONE=north NESTED='${env:ZONE}'
    mkdir "$R/secrets"
    printf 'row = 7\npassword=sesame\n' >"$R/secrets/all"
    printf top >"$R/secrets/shelf"
    start_zookeeper 1
    for b in 1 2; do
        { providers && rack && printf '%s\n' "broker.id=$b" "log.dirs=$R/$b" "zookeeper.connect=$Z/kafka" \
            zookeeper.session.timeout.ms=6000 listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0 \
            sasl.enabled.mechanisms=PLAIN auto.leader.rebalance.enable=false \
            "listener.name.sasl_plaintext.plain.sasl.jaas.config=$module required user_anna=\"sesame\";"; } \
            >"$R/server-$b.properties"
        start_kafka "$b"
    done
}
teardown_file() {
    end_jvms
}
setup() {
    W=$BATS_TEST_TMPDIR M=$W/mnt C=zk://$Z/kafka DAEMON=
    mkdir -p "$M"
    start_kafkafs -o write
}

# address PROTOCOL: of broker 1.
address() {
    jq -r --arg p "$1://" '.endpoints[] | select(startswith($p)) | ltrimstr($p)' "$M/brokers/ids/1"
}

@test "config providers give a hosted broker the value that they give a real one" {
    real=$(jq -r .rack "$M/brokers/ids/1")
    [[ $real == north-north-7-top-* ]]
    stop_kafkafs
    C=$W/hosted
    mkdir "$C"
    { providers && rack && printf '%s\n' broker.id=1 log.dirs=logs listeners=PLAINTEXT://127.0.0.1:0; } >"$C/1.properties"
    start_kafkafs
    is "$(jq -r .rack "$M/brokers/ids/1")" "$real"
}

@test "a client's password comes from a config provider, in a file saved on Windows" {
    client() {
        { providers && printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN \
            "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\" \
            "  username=\"anna\" password=\"\${file:$R/secrets/all:$1}\";"; } |
            sed 's/$/\r/' | iconv -f UTF-8 -t UTF-16 >"$W/client.properties"
        "$KAFKAFS" --dump --command-config="$W/client.properties" "kafka://$(address SASL_PLAINTEXT)"
    }
    run -0 client password
    [[ $output == *"/brokers/ids/2 "* ]]
    refused 'sasl.jaas.config: cannot resolve' client pasword
}

@test "the whole output of --generate moves nothing, and its last line moves the partition" {
    topic moved '{"0":[1]}'
    until_says 1 leader moved 0
    echo '{"version":1,"topics":[{"topic":"moved"}]}' >"$W/topics.json"
    "$JVM" run org.apache.kafka.tools.reassign.ReassignPartitionsCommand --bootstrap-server "$(address PLAINTEXT)" \
        --generate --topics-to-move-json-file "$W/topics.json" --broker-list 2 >"$W/generated"
    refused "$EINVAL" cp "$W/generated" "$M/admin/reassign_partitions"
    reason 'contains two plans'
    tail -n 1 "$W/generated" | sed 's/^/\xef\xbb\xbf/; s/$/\r/' >"$M/admin/reassign_partitions"
    until_says 2 assigned moved 0
}

@test "a list in brackets reaches the brokers as a list" {
    topic listed '{"0":[1]}'
    until_says 1 leader listed 0
    echo 'leader.replication.throttled.replicas=[0:1,0:2]' >>"$M/config/topics/listed"
    until_says '*leader.replication.throttled.replicas=0:1,0:2*' cat "$M/.state/brokers/1/config/topics/listed"
}

@test "a partition with a controller epoch from the future keeps its dead leader, until the cure is applied" {
    doomed=$((3 - $(jq .brokerid "$M/controller"))) && survivor=$((3 - doomed))
    topic future "{\"0\":[$doomed,$survivor],\"1\":[$doomed,$survivor]}"
    until_says "$doomed" leader future 1
    stop_kafkafs
    start_kafkafs -o write,raw
    state=$(jq -c '.controller_epoch += 7' "$M/brokers/topics/future/partitions/0/state")
    printf %s "$state" >"$M/brokers/topics/future/partitions/0/state"
    run -1 "$KAFKAFS" --check --json "$C"
    jq -r '(.findings[] | select(.rule == "state-controller-epoch-high") | .cure[]), .steps[]' <<<"$output" >"$W/cure"
    kill_kafka "$doomed"
    until_says "$survivor" leader future 1
    is "$(leader future 0)" "$doomed"
    (cd "$M" && bash -e "$W/cure")
    until_says "$survivor" leader future 0
}
