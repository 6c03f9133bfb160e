# The brokers of a real Kafka are asked, at each kind of listener.
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/mount
load ../lib/jvm

setup_file() {
    local b jaas=org.apache.kafka.common.security
    export R=$BATS_FILE_TMPDIR JVMS=$BATS_FILE_TMPDIR/jvms
    start_zookeeper 1
    openssl req -x509 -newkey rsa:2048 -nodes -keyout "$R/key" -out "$R/cert.pem" -days 2 -subj /CN=kafka \
        -addext subjectAltName=IP:127.0.0.1 2>/dev/null
    cat "$R/key" "$R/cert.pem" >"$R/server.pem"
    for b in 1 2; do
        mkdir "$R/$b" "$R/${b}b"
        printf '%s\n' "broker.id=$b" "log.dirs=$R/$b,$R/${b}b" "zookeeper.connect=$Z/kafka" zookeeper.session.timeout.ms=6000 \
            listeners=PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0,SASL_SSL://127.0.0.1:0 \
            ssl.keystore.type=PEM "ssl.keystore.location=$R/server.pem" \
            listener.name.sasl_plaintext.sasl.enabled.mechanisms=PLAIN \
            listener.name.sasl_ssl.sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512 \
            "listener.name.sasl_plaintext.plain.sasl.jaas.config=$jaas.plain.PlainLoginModule required user_anna=\"two words\";" \
            "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=$jaas.scram.ScramLoginModule required;" \
            "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=$jaas.scram.ScramLoginModule required;" \
            auto.create.topics.enable=true log.segment.delete.delay.ms=1 >"$R/server-$b.properties"
        start_kafka "$b"
    done
}
teardown_file() {
    end_jvms
}
setup() {
    W=$BATS_TEST_TMPDIR M=$W/mnt C=zk://$Z/kafka DAEMON=
    mkdir -p "$M"
}
B() { echo "$M/.state/brokers/$1"; }

@test "metadata caches, settings and disks, while a topic is deleted" {
    start_kafkafs -o write
    topic orders '{"0":[1,2],"1":[2,1]}'
    until_says '[12]' leader orders 1
    for b in 1 2; do until_says '*"leader":[12]*' cat "$(B $b/metadata/orders/1)"; done
    is "$(jq -c '[.topic,.partition,.replicas,(.isr|sort),.offline_replicas]' "$(B 1/metadata/orders/1)")" '["orders",1,[2,1],[1,2],[]]'
    is "$(jq -r .topic_id "$(B 1/metadata/orders/0)")" "$(jq -r .topic_id "$M/brokers/topics/orders/.data")"
    refused "$ENOENT" cat "$(B 1/metadata/never/0)"
    [ ! -e "$M/brokers/topics/never" ] # a broker that creates what is asked for was not asked so
    is "$(cat "$(B 1/log_dirs/0)" "$(B 1/log_dirs/1)" | xargs)" "127.0.0.1:$R/1 127.0.0.1:$R/1b"
    local log
    log=$(cat "$(B 2/logs/orders-0)")
    [ -d "${log#127.0.0.1:}" ]
    echo retention.ms=4321 >>"$M/config/topics/orders"
    grep -qx retention.ms=4321 "$(B 1/config/topics/orders)"
    grep -qx retention.ms=DYNAMIC_TOPIC_CONFIG "$(B 1/config_source/topics/orders)"
    grep -qx "log.dirs=$R/2,$R/2b" "$(B 2/config/brokers/2)"
    mkdir "$M/admin/delete_topics/orders"
    until_says '' ls "$(B 1/metadata)"
    settle
    ls "$(B 1/logs)" "$(B 2/logs)" "$(B 2/metadata)" >"$W/left"
    run -1 grep orders "$W/left"
}

@test "TLS, and a login by PLAIN and SCRAM" {
    local jaas=org.apache.kafka.common.security protocol mechanism
    start_kafkafs
    local port
    port=$(jq -r '.endpoints[] | select(startswith("PLAINTEXT:"))' "$M/brokers/ids/1")
    "$JVM" run kafka.admin.ConfigCommand --bootstrap-server "${port##*/}" --alter --entity-type users --entity-name anna \
        --add-config 'SCRAM-SHA-256=[password=secret],SCRAM-SHA-512=[password=secret]'
    stop_kafkafs
    while read -r protocol mechanism; do
        printf '%s\n' "security.protocol=$protocol" "ssl.truststore.type=PEM" "ssl.truststore.location=$R/cert.pem" \
            "sasl.mechanism=$mechanism" >"$W/client.properties"
        case $mechanism in
        PLAIN) echo "sasl.jaas.config=$jaas.plain.PlainLoginModule required username=anna password=\"two words\";" ;;
        SCRAM*) printf 'sasl.jaas.config=%s.scram.ScramLoginModule required \\\n  username="anna" \\\n  password="secret";\n' "$jaas" ;;
        esac >>"$W/client.properties"
        start_kafkafs --command-config="$W/client.properties"
        is "$(ls "$(B 1/log_dirs)" | xargs)" "0 1" "$protocol $mechanism"
        stop_kafkafs
    done <<<"SSL
SASL_PLAINTEXT PLAIN
SASL_SSL SCRAM-SHA-256
SASL_SSL SCRAM-SHA-512"
    sed -i 's/secret/wrong/' "$W/client.properties"
    start_kafkafs --command-config="$W/client.properties"
    refused "$EACCES" ls "$(B 1/log_dirs)"
    reason "the broker rejected the login: Authentication failed"
}

@test "static settings come with a clone" {
    "$KAFKAFS" --clone "$C" "$W/clone"
    grep -qx log.dirs=broker-1,broker-1-2 "$W/clone/server-1.properties"
    grep -qx auto.create.topics.enable=true "$W/clone/server-2.properties"
}

@test "a deletion that waits for a log dir, and a broker that hangs" {
    start_kafkafs -o write
    topic stuck '{"0":[1],"1":[1]}'
    until_says '127.0.0.1:*' cat "$(B 1/logs/stuck-0)" # the znode has a leader before the broker has the log
    until_says '127.0.0.1:*' cat "$(B 1/logs/stuck-1)"
    local dir
    dir=$(dirname "$(cat "$(B 1/logs/stuck-0)")")
    dir=${dir#127.0.0.1:}
    offline() { cat "$(B 1/offline_log_dirs)"/*; }
    mv "$dir" "$W/away" # the broker notices when it makes the next log there
    mkdir -p "$M"/brokers/topics/stuck/partitions/{2..5}
    until_says "127.0.0.1:$dir" offline
    mkdir "$M/admin/delete_topics/stuck"
    until_says "ineligible: broker 1 has a failed log dir: $dir (it may hold stuck-*" cat "$M/.state/topics/stuck/deletion"
    pause "$(cat "$R/1.pid")"
    refused "timed out" ls "$(B 1/metadata)"
    local begun=$SECONDS
    # Few enough to end before the session of the paused broker expires, also on a busy machine.
    for _ in {1..5}; do refused "timed out" ls "$(B 1/log_dirs)"; done
    [ $((SECONDS - begun)) -lt 12 ] # they would take 15 seconds if each waited
    resume
    until_says '[01]' ls "$(B 1/log_dirs)"
}
