# A mount shows only addresses that its own brokers have bound.
# bats file_tags=asan,tsan
load ../../lib/mount

setup() {
    new_cluster
    mkdir "$W/other"
    local b port
    for b in 1 2 3; do
        port=$(reserve_ports 1)
        sed -i "/^listeners=/s/:0\$/:$port/" "$C/server-$b.properties"
    done
}

address() {
    field "$M/brokers/ids/$1" '"\(.host):\(.port)"'
}
# cluster_at ADDRESS: the id of the cluster that answers there.
cluster_at() {
    PYTHONPATH=$BATS_TEST_DIRNAME/../../lib python3 -B -c '
import sys
from kafka_wire import Broker
host, port = sys.argv[1].rsplit(":", 1)
print(Broker(int(port), host.strip("[]")).ask("Metadata", 12, Topics=[])["ClusterId"])' "$1"
}
is_ours() {
    is "$(cluster_at "$1")" "$(field "$M/cluster/id" .id)" "the cluster at $1"
}
# start_other ADDRESS: mounts a second cluster, whose broker is configured for this address.
start_other() {
    mkdir "$W/other-cluster"
    printf '%s\n' broker.id=1 log.dirs=logs "listeners=PLAINTEXT://$1" >"$W/other-cluster/server.properties"
    "$KAFKAFS" "$W/other-cluster" "$W/other" 2>"$W/other.stderr"
}

@test "a broker whose port is taken uses a free one, and says so" {
    start_kafkafs
    taken=$(address 2)
    start_other "$taken"
    is_ours "$taken"
    port=$(field "$W/other/brokers/ids/1" .port)
    is "$(cat "$W/other/.state/bootstrap")" "127.0.0.1:$port"
    is "$(cluster_at "127.0.0.1:$port")" "$(field "$W/other/cluster/id" .id)"
    said="broker 1 cannot listen on $taken (PLAINTEXT): Address already in use; it uses port $port instead"
    grep -F "$said" "$W/other/.state/errors"
    is "$(cat "$W/other.stderr")" "kafkafs: warning: $said"
}

@test "brokers with the same listeners get a port each; with -f the warning is printed once" {
    grep ^listeners= "$C/server-1.properties" >>"$C/server-2.properties"
    start_kafkafs
    is "$(broker_state 2)" running
    [ "$(address 1)" != "$(address 2)" ]
    is_ours "$(address 2)"
    stop_kafkafs
    is "$(grep -c 'broker 2 cannot listen' "$W/daemon.log")" 1
}

@test "--run prints each warning of the start once, also with -f or -o quiet" {
    local option
    start_kafkafs
    mkdir "$W/second"
    printf '%s\n' broker.id=1 log.dirs=logs "listeners=PLAINTEXT://$(address 2)" log.retention.hour=1 \
        >"$W/second/server.properties"
    for option in -f -oquiet; do
        run -0 "$KAFKAFS" "$option" --run "$W/second" -- true
        is "$(grep -c 'cannot listen' <<<"$output") $(grep -c 'not a broker setting' <<<"$output")" '1 1' "$option"
    done
}

@test "a broker that advertises another broker's address fails, as in Kafka" {
    echo advertised.listeners=PLAINTEXT://production.example:9092 | tee -a "$C"/server-[12].properties
    start_kafkafs
    is "$(broker_state 2)" "failed: its listeners are already used by broker 1"
    is "$(cat "$M/.state/bootstrap")" "$(address 1),$(address 3)"
}

@test "a chosen port survives restarts, and no other cluster gets it while its broker is down" {
    echo listeners=PLAINTEXT://127.0.0.1:0 >>"$C/server-2.properties"
    grep ^listeners= "$C/server-1.properties" >>"$C/server-3.properties"
    start_kafkafs
    before=$(cat "$M/.state/bootstrap")
    down=$(address 2)
    is_ours "$down" # leaves a connection in TIME_WAIT
    kill_broker 2
    stop_broker 3
    is "$(cat "$M/.state/bootstrap")" "$(address 1)"
    start_other "$down"
    refused "Connection refused" cluster_at "$down"
    start_broker 2
    start_broker 3
    is "$(cat "$M/.state/bootstrap")" "$before"
    is_ours "$down"
}

@test "a port that is no longer configured is released" {
    start_kafkafs
    old=$(address 2)
    kill_broker 2
    echo listeners=PLAINTEXT://127.0.0.1:0 >>"$C/server-2.properties"
    start_broker 2
    start_other "$old"
    is "$(cat "$W/other/.state/bootstrap")" "$old"
}

@test "production's addresses are not registered, whether from the file or from a dynamic config" {
    printf '%s\n' listeners=PLAINTEXT://production.example:0,EXTERNAL://:0 \
        listener.security.protocol.map=PLAINTEXT:PLAINTEXT,EXTERNAL:SASL_SSL \
        advertised.listeners=PLAINTEXT://production.example:9092,EXTERNAL://balancer.example:443 >>"$C/server-1.properties"
    start_kafkafs -o listen=127.0.0.2,notify
    before=$(field "$M/brokers/ids/1" .endpoints)
    [[ $before =~ ^PLAINTEXT://(127.0.0.2:[0-9]+),EXTERNAL://(127.0.0.2:[0-9]+)$ ]]
    is_ours "${BASH_REMATCH[1]}"
    is_ours "${BASH_REMATCH[2]}"
    put_line "$M/config/brokers/1" '{"version":1,"config":{"advertised.listeners":"PLAINTEXT://moved.example:9092"}}'
    settle
    is "$(field "$M/brokers/ids/1" .endpoints)" "${before%,*}"
}

@test "-o listen with a wildcard address shows loopback" {
    # a network of its own, so that the brokers are not opened to this machine's
    needs_network_namespace
    for pair in '0.0.0.0 127.0.0.1' ':: [::1]'; do
        # shellcheck disable=SC2034 # read by start_kafkafs
        KAFKAFS_WRAPPER=(unshare -n)
        start_kafkafs -o "listen=${pair% *}"
        is "$(cut -d, -f1 "$M/.state/bootstrap")" "${pair#* }:$(field "$M/brokers/ids/1" .port)"
        stop_kafkafs
    done
}

@test "an address that cannot be bound is not shown, and the brokers run without clients" {
    start_kafkafs -o listen=192.0.2.1
    reason "Cannot assign requested address; no client can reach this listener"
    is "$(field "$M/brokers/ids/1" '[.host, .port, .endpoints[]]')" null,-1
    refused "timed out" cat "$M/.state/bootstrap"
    topic t '{"0":[1,2]}'
    settle
    is "$(replicas_on_disk t)" "1/t-0 2/t-0"
}

@test ".state/bootstrap is an error, not empty, when no broker runs" {
    start_kafkafs
    rm "$M"/brokers/ids/*
    settle
    refused "timed out" cat "$M/.state/bootstrap"
    reason "no broker is running"
}

# How many of the daemon's sockets are TCP sockets.
tcp_sockets() { getfattr --absolute-names -n system.sockprotoname "/proc/$DAEMON"/fd/* 2>/dev/null | grep -ac '"TCP' || true; }

@test "with -o listen=none the cluster works, and no broker opens a port, even after a restart" {
    start_kafkafs -o listen=none
    topic t '{"0":[1,2,3]}'
    kill_broker 1
    start_broker 1
    is "$(in_sync t 0)" 1,2,3
    delete_topic t
    gone t
    is "$(tcp_sockets)" 0
    is "$(cat "$M/.state/errors")" ''
    run -1 cat "$M/.state/bootstrap"
    stop_kafkafs
    start_kafkafs
    [ "$(tcp_sockets)" -gt 0 ]
}
