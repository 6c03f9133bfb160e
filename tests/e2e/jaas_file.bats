# The JAAS file that KAFKA_OPTS names. tests/live/logins_as_java.py compares it with Java's client on a real Kafka.
load ../lib/mount
load ../lib/proxy

OPTION=-Djava.security.auth.login.config
MODULE='org.apache.kafka.common.security.plain.PlainLoginModule required'

setup() {
    new_cluster
    start_hosted
    start_proxy
    cd "$W" || return
    echo secret >"$P/expect.SaslAuthenticate"
    printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN >client
    { echo "// für Zoë, 张伟" && section KafkaServer broker; } >broker.conf
    { section Client zookeeper && section KafkaClient anna; } | cat broker.conf - >all.conf
}
section() { printf '%s {\n  %s\n  username="%s"\n  password="secret";\n};\n' "$1" "$MODULE" "$2"; }
log_in() { KAFKA_OPTS=$1 "$KAFKAFS" --command-config=client --cat "$C" .state/source; }
logs_in_as() { [[ $(log_in "$2") == *"logged in as $1" ]] || fail "$(log_in "$2" 2>&1)"; }

@test "the section KafkaClient of the last file counts" {
    logs_in_as anna "$OPTION=all.conf"
    logs_in_as anna $'-Xmx1g\n'"$OPTION=missing  $OPTION==$W/all.conf -Dx=y"
    logs_in_as anna "$OPTION=file:$W/all.conf"
    refused 'needs sasl.jaas.config' log_in -Xmx1g
}

@test "credentials in the properties come first" {
    printf '%s\n' sasl.username=ben sasl.password=secret >>client
    logs_in_as ben "$OPTION=all.conf"
    echo "sasl.jaas.config=$MODULE username=cleo password=secret;" >>client
    logs_in_as cleo "$OPTION=missing"
}

@test "a file that cannot be used is named, with the cause" {
    refused 'missing: No such file' log_in "$OPTION=missing"
    refused 'broker.conf: the file is not used, because it has no section KafkaClient' log_in "$OPTION=broker.conf"
    section KafkaClient anna | sed 's/secret";/secret"/' >bad.conf
    refused 'KAFKA_OPTS: bad.conf: line 5: expected ;' log_in "$OPTION=bad.conf"
    section KafkaClient anna | sed /username/d >bad.conf
    refused 'needs username and password in the section KafkaClient' log_in "$OPTION=bad.conf"
}
