# Real ZooKeeper servers and Kafka brokers for a file of tests (jvm.py); loaded after mount.bash. They are started in
# setup_file, or in a test, and ended by end_jvms. Without Java the test is skipped, with the reason.
JVM=$(realpath "${BASH_SOURCE[0]%/*}/jvm.py")

# start_jvm KIND ARGUMENT...: SAID is what jvm.py says.
start_jvm() {
    local status=0
    SAID=$("$JVM" "$@") || status=$?
    [ "$status" != 77 ] || skip "${SAID#skipped: }"
    [ "$status" = 0 ] || fail "$* ended with $status: $SAID"
    tr ' ' '\n' <<<"$SAID" | grep -v : >>"$JVMS"
}
end_jvms() {
    [ ! -e "$JVMS" ] || xargs -r kill -9 <"$JVMS" || true # some tests kill them
}
# start_zookeeper SERVERS [KEY=VALUE...]: Z is where it answers.
start_zookeeper() {
    start_jvm zookeeper "$R/zookeeper" "$@"
    export Z=${SAID%% *}
}
# start_kafka ID: a broker of that ensemble, with its log dir in $R/ID; again after kill_kafka.
start_kafka() {
    local file=$R/server-$1.properties
    [ -e "$file" ] || printf '%s\n' "broker.id=$1" listeners=PLAINTEXT://127.0.0.1:0 "log.dirs=$R/$1" "zookeeper.connect=$Z/kafka" \
        zookeeper.session.timeout.ms=6000 log.segment.delete.delay.ms=1 auto.leader.rebalance.enable=false \
        offsets.topic.replication.factor=1 >"$file"
    start_jvm kafka "$file"
    echo "$SAID" >"$R/$1.pid"
}
kill_kafka() {
    kill -9 "$(cat "$R/$1.pid")"
}

# zookeeper_shell: ZooKeeper's own, with commands from stdin; what it says lies in $W/shell. shell LINE...: likewise.
zookeeper_shell() {
    LC_ALL=C.UTF-8 "$JVM" run org.apache.zookeeper.ZooKeeperMain -server "$Z" >"$W/shell" 2>&1 || fail "$(cat "$W/shell")"
}
shell() {
    printf '%s\n' "$@" quit | zookeeper_shell
}
