# Kafka's Java client logs in at hosted brokers, and a real broker confirms the outcomes that e2e/server/logins.bats expects.
# shellcheck disable=SC2153 # jvm.bash sets JVM and Z.
load ../lib/mount
load ../lib/jvm
load ../lib/logins

setup() {
    new_cluster "${WITH_LOGINS[@]}" sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
    export R=$W JVMS=$W/jvms
}
teardown() {
    local result=0
    end_cluster || result=1
    end_jvms
    return $result
}

@test "the Java client logs in with each mechanism, and not with a wrong password" {
    local said result=0 mechanism
    start_kafkafs -o notify
    topic orders '{"0":[1,2]}'
    for mechanism in PLAIN SCRAM-SHA-{256,512}; do
        [ "$mechanism" = PLAIN ] || set_password app plain-secret "$mechanism"
        client_file "$mechanism" app plain-secret >"$W/$mechanism-good.login"
        client_file "$mechanism" app wrong >"$W/$mechanism-wrong.login"
    done
    said=$("$JVM" run "$BATS_TEST_DIRNAME/LogIn.java" "127.0.0.1:$(port_of SASL_PLAINTEXT)" "$W"/*.login) || result=$?
    [ "$result" != 77 ] || skip "${said#skipped: }"
    is "$(sed -n 's/^outcome //p' <<<"$said")" "$(printf '[orders]\nSaslAuthenticationException\n%.0s' 1 2 3)"
}

@test "a password in a broker's file has the characters that the Java client reads from the same bytes" {
    local said result=0
    sed -i 's/plain-secret/pässwort/' "$C"/*.properties
    start_kafkafs
    topic orders '{"0":[1,2]}'
    client_file PLAIN app pässwort >"$W/same.login"
    client_file PLAIN app 'p\u00e4sswort' >"$W/escaped.login"
    said=$("$JVM" run "$BATS_TEST_DIRNAME/LogIn.java" "127.0.0.1:$(port_of SASL_PLAINTEXT)" "$W"/{same,escaped}.login) || result=$?
    [ "$result" != 77 ] || skip "${said#skipped: }"
    is "$(sed -n 's/^outcome //p' <<<"$said")" $'[orders]\nSaslAuthenticationException'
    "$KAFKAFS" --command-config="$W/same.login" --cat "kafka://127.0.0.1:$(port_of SASL_PLAINTEXT)" .state/source
    refused 'rejected the login' "$KAFKAFS" --command-config="$W/escaped.login" --dump "kafka://127.0.0.1:$(port_of SASL_PLAINTEXT)"
}

# bats test_tags=slow
@test "Kafka 3.9 gives the outcomes of lib/sasl_outcomes.txt" {
    local plain sasl user
    read -r plain sasl < <(reserve_ports 2 | xargs)
    start_zookeeper 1
    broker_file 1 "${WITH_LOGINS[@]}" "zookeeper.connect=$Z" \
        "listeners=PLAINTEXT://127.0.0.1:$plain,SASL_PLAINTEXT://127.0.0.1:$sasl" >"$R/server-1.properties"
    start_kafka 1
    for user in app CN%3Da%20b%2CO%3Dc; do
        "$KAFKAFS" -o write --run "kafka://127.0.0.1:$plain" -- sh -c \
            "mkdir config/users/$user && echo 'SCRAM-SHA-512=[password=scram-secret]' >>config/users/$user/.data" </dev/null
    done
    until_says served "$SASL_CLIENT" "$sasl" SCRAM-SHA-512 'CN=a b,O=c' scram-secret
    "$SASL_CLIENT" "$sasl" | diff - "$BATS_TEST_DIRNAME/../lib/sasl_outcomes.txt"
}
