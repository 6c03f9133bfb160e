# A broker with an unusable log dir keeps its replicas and rejoins the running cluster after the repair.
load ../../lib/mount

setup() {
    new_cluster
    start_kafkafs
    topic t '{"0":[2,1]}'
    settle
    echo keep >"$D/2/t-0/keep"
}

# stays_down TEXT: broker 2 has failed for this reason, and the other brokers have taken over.
stays_down() {
    settle
    [[ $(broker_state 2) == "failed: "*"$1"* ]] || fail "broker 2: $(broker_state 2), want $1"
    is "$(cd "$M/brokers/ids" && echo *)" "1 3"
    is "$(leader t 0)" 1
    is "$(cat "$D/2/t-0/keep")" keep
}
rejoins() {
    start_broker 2
    is "$(broker_state 2) $(in_sync t 0)" "running 1,2"
    is "$(cat "$D/2/t-0/keep")" keep
}
# with_lock FILE COMMAND...: holds a POSIX lock as Kafka does; flock(1) takes another kind.
with_lock() {
    python3 - "$@" <<'END'
import fcntl
import subprocess
import sys

with open(sys.argv[1], "a") as file:
    fcntl.lockf(file, fcntl.LOCK_EX)
    sys.exit(subprocess.call(sys.argv[2:]))
END
}

@test "lost+found prevents a restart until it is removed" {
    stop_broker 2
    mkdir "$D/2/lost+found"
    echo x >"$D/2/lost+found/f"
    refused "$EINVAL" touch "$M/brokers/ids/2"
    stays_down lost+found
    is "$(ls "$M/brokers/topics")" t
    is "$(cat "$D/2/lost+found/f")" x
    rm -r "$D/2/lost+found"
    rejoins
}

@test "a held lock prevents a restart until it is released" {
    kill_broker 2
    refused "$EBUSY" with_lock "$D/2/.lock" touch "$M/brokers/ids/2"
    stays_down lock
    rejoins
}

@test "a wrong meta.properties prevents a restart; a missing one is recreated" {
    meta=$D/2/meta.properties
    stop_broker 2
    cp "$meta" "$W/original"
    for line in broker.id=3 cluster.id=AAAAAAAAAAAAAAAAAAAAAA; do
        sed "s/^${line%=*}=.*/$line/" "$W/original" >"$meta"
        refused "$EINVAL" touch "$M/brokers/ids/2"
        stays_down " ${line#*=}"
        grep -qxF "$line" "$meta"
    done
    cp "$W/original" "$meta"
    rejoins
    stop_broker 2
    rm "$meta"
    rejoins
    grep -qxF broker.id=2 "$meta"
    grep -qxF "cluster.id=$(field "$M/cluster/id" .id)" "$meta"
}

@test "a replica that cannot be removed is not reported as deleted and blocks no other topic" {
    needs_root 'mount a disk'
    mount -t tmpfs -o size=1m none "$D/2/t-0"
    delete_topic t
    settle
    [[ $(replica_state t 0 2) =~ ^(OfflineReplica|ReplicaDeletionIneligible)$ ]]
    topic other '{"0":[1,3]}'
    settle
    is "$(leader other 0)" 1
    umount "$D/2/t-0"
    start_broker 2
    gone t
    is "$(broker_state 2)" running
}
