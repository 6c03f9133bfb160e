# Options and commands on zk://, without Java. tests/java/login.bats has TLS with a real ZooKeeper.
load ../../lib/mount
load ../../lib/ensemble
load ../../lib/held

setup() {
    new_cluster
    start_ensemble
    zk create /brokers/topics/orders '{"version":1,"partitions":{"0":[1]}}'
    C=zk://$Z
    cd "$W" || return
}
teardown() {
    local result=0
    end_cluster || result=1
    kill "$ENSEMBLE_PID" ${PROXY:+"$PROXY"}
    return $result
}

@test "--zk-tls-config-file connects with TLS, and only to a server that it trusts" {
    local name port
    for name in server other; do
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name \
            -addext subjectAltName=IP:127.0.0.1 -keyout $name.key -out $name.pem
        printf 'zookeeper.ssl.%s\n' client.enable=true "truststore.location=$W/$name.pem" truststore.type=PEM >$name.properties
    done
    cat server.{key,pem} >1.pem
    mkfifo ready
    python3 -B "$BATS_TEST_DIRNAME/../../lib/tls_proxy.py" . "${Z##*:}" >ready 3>&- 4>&- &
    PROXY=$!
    read -r port <ready
    "$KAFKAFS" --dump --zk-tls-config-file=server.properties "zk://127.0.0.1:$port" >dump
    grep '^/brokers/topics/orders ' dump
    refused certificate "$KAFKAFS" --dump --zk-tls-config-file=other.properties "zk://127.0.0.1:$port"
}

@test "a source is a list of servers and a chroot" {
    local path
    for path in /kafka{,/brokers{,/ids,/topics{,/inside}}}; do zk create "$path"; done
    "$KAFKAFS" --dump "zk://$Z,$Z/kafka" >dump
    is "$(grep -o '^/brokers/topics/[^ ]*' dump)" /brokers/topics/inside
}

@test "--status is critical without a controller" {
    run -2 "$KAFKAFS" --status "$C"
    "$KAFKAFS" --cat "$C" .state/tables/problems | grep '^critical no-controller - '
}

@test "--check --json counts the nodes that it may not read" {
    zk deny /config/users
    run -2 --separate-stderr "$KAFKAFS" --check --json "$C"
    is "$(jq -c '[.unreadable, .incomplete, (.looked_at, .not_checked, .findings[0].words | type)]' <<<"$output")" \
        '[1,true,"string","string","string"]'
}

@test "-o confirm passes a new ACL entry, and holds its removal until it is confirmed" {
    local path
    for path in /kafka-acl{,/Topic,-changes}; do zk create "$path"; done
    zk create /kafka-acl/Topic/orders "$(acls 'User:a Allow')"
    start_kafkafs -o confirm
    cd "$M"
    echo 'Allow Read * User:b' >>kafka-acl/Topic/orders
    held 'kafka-acl/Topic/orders: *' "echo '-Allow Read * User:a' >>kafka-acl/Topic/orders"
    is "$(field kafka-acl/Topic/orders '[.acls[].principal] | sort')" User:a,User:b
    confirm "$ID"
    is "$(field kafka-acl/Topic/orders '[.acls[].principal]')" User:b
}
