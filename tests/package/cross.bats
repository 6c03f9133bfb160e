# Runs CROSS_FILE, the static file for the other architecture, under qemu-user.
load ../lib/mount
load ../lib/proxy

setup_file() {
    local file=${CROSS_FILE:?run this with: tests/run release --only=cross}
    local cpu=${file##*-}
    export KAFKAFS=$BATS_FILE_TMPDIR/kafkafs
    printf '#!/bin/sh\nexec qemu-%s "%s" "$@"\n' "$cpu" "$file" >"$KAFKAFS"
    chmod +x "$KAFKAFS"
}

setup() {
    new_cluster
}

@test "it creates and deletes a topic, and reads its store again after kill -9" {
    start_kafkafs
    topic t '{"0":[1,2,3]}'
    settle
    kill_kafkafs
    start_kafkafs
    is "$(replicas_on_disk t)" "1/t-0 2/t-0 3/t-0"
    delete_topic t
    settle
    gone t
}

@test "it looks up a broker, logs in and mounts it" {
    start_hosted -o listen=127.0.0.1 # qemu-user has no sock_diag, so it cannot tell whose a connection is.
    start_proxy
    echo secret >"$P/expect.SaslAuthenticate"
    printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN sasl.username=anna sasl.password=secret >"$W/login"
    C=${C/127.0.0.1/localhost}
    start_kafkafs --command-config="$W/login"
    [[ $(cat "$M/.state/source") == *"; logged in as anna" ]]
}
