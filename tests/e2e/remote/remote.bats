# The brokers of a running cluster are asked, over Kafka's protocol. They are those of another mount, H, whose tree an
# ensemble has, too.
# bats file_tags=asan,tsan
load ../../lib/mount
load ../../lib/ensemble

setup() {
    new_cluster
    H=$W/hosted ENSEMBLE_PID=
    mkdir "$H" "$D/3b"
    broker_file 3 "log.dirs=$D/3,$D/3b" log.retention.hours=7 >"$C/server-3.properties"
    "$KAFKAFS" "$C" "$H"
    M=$H topic orders '{"0":[1,2],"1":[3,1]}'
    cat "$H/.state/settled"
    start_ensemble
    local b
    for b in 1 2 3; do zk create "/brokers/ids/$b" "$(cat "$H/brokers/ids/$b")"; done
    zk create /controller "$(cat "$H/controller")"
    zk create /controller_epoch 1
    zk create /cluster
    zk create /cluster/id "$(cat "$H/cluster/id")"
    copy_topic orders
    C=zk://$Z
}
teardown() {
    local status=0
    end_cluster || status=1
    [ -z "$ENSEMBLE_PID" ] || kill "$ENSEMBLE_PID"
    return $status
}

# copy_topic T: from H to the ensemble.
copy_topic() {
    local p
    zk create "/brokers/topics/$1" "$(cat "$H/brokers/topics/$1/.data")"
    zk create "/brokers/topics/$1/partitions"
    for p in $(ls "$H/brokers/topics/$1/partitions"); do
        zk create "/brokers/topics/$1/partitions/$p"
        zk create "/brokers/topics/$1/partitions/$p/state" "$(cat "$H/brokers/topics/$1/partitions/$p/state")"
    done
}
# B PATH, HB PATH: below .state/brokers of the mount, and of the hosted cluster.
B() { echo "$M/.state/brokers/$1"; }
HB() { echo "$H/.state/brokers/$1"; }

@test "metadata caches are those of the brokers, while a topic is deleted" {
    start_kafkafs
    is "$(ls "$M/.state/brokers" | xargs) $(cat "$(B 1/state)") $(ls "$(B 2/metadata)")" "1 2 3 running orders"
    # the controller tells two epochs to brokers alone
    is "$(cat "$(B 1/metadata/orders/1)")" "$(jq -c 'del(.controller_epoch, .zk_version)' "$(HB 1/metadata/orders/1)")"
    refused "$ENOENT" cat "$(B 1/metadata/orders/7)"
    refused "$ENOENT" ls "$(B 1/metadata/missing)" # and asking does not make it
    is "$(ls "$H/brokers/topics")" orders
    mkdir "$H/admin/delete_topics/orders"
    cat "$H/.state/settled"
    [ -e "$M/brokers/topics/orders" ]
    is "$(ls "$(B 1/metadata)" "$(B 1/logs)" | xargs)" "$(B 1/logs): $(B 1/metadata):"
}

@test "settings in force, and where they come from" {
    echo retention.ms=4321 >>"$H/config/topics/orders"
    put_line "$H/config/changes/config_change_" '{"version":2,"entity_path":"topics/orders"}'
    cat "$H/.state/settled"
    start_kafkafs
    diff "$(B 1/config/topics/orders)" "$(HB 1/config/topics/orders)"
    diff "$(B 1/config_source/topics/orders)" "$(HB 1/config_source/topics/orders)"
    grep -qx log.dirs="$D/2" "$(B 2/config/brokers/2)"
    grep -qx log.dirs=STATIC_BROKER_CONFIG "$(B 2/config_source/brokers/2)"
    refused "$ENOENT" cat "$(B 2/config/brokers/1)"
}

@test "quotas and throttles, which brokers take from the tree" {
    zk create /config/users/anna '{"version":1,"config":{"producer_byte_rate":"1000"}}'
    zk create /config/topics/orders '{"version":1,"config":{"leader.replication.throttled.replicas":"1:3,0:1"}}'
    start_kafkafs
    is "$(cat "$(B 1/quotas/anna/app)")" producer_byte_rate=1000
    is "$(ls "$(B 1/config/users)") $(grep ^producer "$(B 1/config/users/anna)")" "anna producer_byte_rate=1000"
    is "$(cat "$(B 3/throttled/leader/orders)") $(ls "$(B 2/throttled/leader)" 2>&1)" "1 "
}

@test "log dirs and replicas are named with their machine" {
    start_kafkafs
    is "$(cat "$(B 3/log_dirs/0)" "$(B 3/log_dirs/1)" | xargs)" "127.0.0.1:$D/3 127.0.0.1:$D/3b"
    local b log
    for b in 1 2 3; do
        is "$(ls "$(B $b/logs)")" "$(ls "$(HB $b/logs)")"
        [ -n "$(ls "$(B $b/logs)")" ]
        for log in $(ls "$(B $b/logs)"); do
            is "$(cat "$(B "$b/logs/$log")")" "127.0.0.1:$(readlink "$(HB "$b/logs/$log")")"
        done
    done
    is "$(ls "$(B 1/offline_log_dirs)" 2>&1)" ""
}

# bats test_tags=slow
@test "a broker that is gone, one that hangs, and one that comes back" {
    start_kafkafs -o write
    M=$H kill_broker 2
    refused "timed out" ls "$(B 2/metadata)"
    reason "cannot query broker 2: 127.0.0.1:"
    M=$H start_broker 2
    is "$(ls "$(B 2/metadata)")" orders
    refused "$EPERM" put_line "$(B 2/state)" stopped
    reason "cannot start or stop a broker"
    local begun
    # shellcheck disable=SC2046
    pause $(pgrep -f "$H\$")
    refused "timed out" ls "$(B 1/metadata)"
    begun=${EPOCHREALTIME/./}
    for _ in {1..50}; do refused "timed out" ls "$(B 1/metadata)"; done
    begun=$((${EPOCHREALTIME/./} - begun))
    resume
    [ $begun -lt 30000000 ] # they would take 150 seconds if each waited
    until_says orders ls "$(B 1/metadata)"
}

@test "a deletion names what only brokers know: replicas on their disks, log dirs that have failed" {
    start_kafkafs
    deletion() { cat "$M/.state/topics/orders/deletion"; }
    is "$(deletion)" none
    zk create /admin/delete_topics/orders
    settle
    is "$(deletion)" "queued: still on disk: broker 1 has orders-0, orders-1; broker 2 has orders-0; broker 3 has orders-1"
    is "$(readlink "$(HB 3/logs/orders-1)")" "$D/3/orders-1"
    mv "$D/3" "$W/away"
    cat "$H/.state/settled"
    is "$(deletion)" "ineligible: broker 3 has a failed log dir: $D/3 (it may hold orders-1), fix that and restart the broker"
}

@test "--clone and --check ask for what no tree holds" {
    "$KAFKAFS" --clone "$C" "$W/clone"
    grep -qx log.retention.hours=7 "$W/clone/server-3.properties"
    grep -qx log.dirs=broker-3,broker-3-2 "$W/clone/server-3.properties"
    "$KAFKAFS" --check "$C" >"$W/check" || [ $? = 1 ]
    grep -q "^not checked: log dirs of the brokers" "$W/check"
    M=$H kill_broker 1
    run -0 "$KAFKAFS" --clone "$C" "$W/clone2"
    [[ $output == *"could not read the settings of: broker 1 (127.0.0.1:"*")"*"assumed for broker 1: "* ]]
}

@test "another cluster at the address of a broker is no answer" {
    zk set /cluster/id '{"version":"1","id":"AAAAAAAAAAAAAAAAAAAAAA"}'
    start_kafkafs
    refused "timed out" ls "$(B 1/metadata)"
    reason "the broker belongs to another cluster"
}

@test "--command-config and -o listener choose where, and say what is wrong" {
    echo security.protocol=SSL >"$W/client.properties"
    start_kafkafs --command-config="$W/client.properties"
    refused "not supported" ls "$(B 1/metadata)"
    reason "the broker has no listener for SSL, only PLAINTEXT (PLAINTEXT)"
    stop_kafkafs
    echo security.protocol=TLS >"$W/client.properties"
    refused "expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL" "$KAFKAFS" --command-config="$W/client.properties" "$C" "$M"
    start_kafkafs -o listener=plaintext
    is "$(ls "$(B 1/metadata)")" orders
}

@test "-o write: a new partition has as many replicas as the brokers say" {
    sed -i 's/^broker.id=.*/&\ndefault.replication.factor=2/' "$W"/cluster/*.properties
    for b in 1 2 3; do M=$H kill_broker $b; done
    start_kafkafs -o write
    refused "temporarily unavailable" mkdir -p "$M/brokers/topics/new/partitions/0"
    reason "default.replication.factor is not known yet"
    for b in 1 2 3; do touch "$H/brokers/ids/$b"; done
    until mkdir -p "$M/brokers/topics/new/partitions/0" 2>/dev/null; do sleep 0.05; done
    is "$(jq -c '.partitions["0"] | length' "$M/brokers/topics/new/.data")" 2
}
