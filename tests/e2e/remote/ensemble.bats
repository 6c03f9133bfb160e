# A running cluster, zk://. The ensemble is tests/fixture/zookeeper.c; tests/live has a real one.
# bats file_tags=early,asan,tsan
load ../../lib/mount
load ../../lib/ensemble

setup() {
    W=$BATS_TEST_TMPDIR M=$W/mnt DAEMON= ENSEMBLE_PID=
    mkdir -p "$M"
    log_sanitizers
    start_ensemble
    zk create /brokers/ids/1 '{"version":4,"host":"h","port":9092,"timestamp":"1","jmx_port":-1,"endpoints":["PLAINTEXT://h:9092"],"listener_security_protocol_map":{"PLAINTEXT":"PLAINTEXT"}}'
    zk create /controller '{"version":1,"brokerid":1,"timestamp":"1"}'
    zk create /controller_epoch 7
    zk create /brokers/topics/orders '{"version":1,"partitions":{"0":[1,2]}}'
    zk create /brokers/topics/orders/partitions
    zk create /brokers/topics/orders/partitions/0
    zk create /brokers/topics/orders/partitions/0/state "$(state 1 1,2)"
}
teardown() {
    local status=0
    end_cluster || status=1
    [ -z "$ENSEMBLE_PID" ] || kill "$ENSEMBLE_PID"
    return $status
}

state() {
    echo "{\"controller_epoch\":7,\"leader\":$1,\"version\":1,\"leader_epoch\":0,\"isr\":[$2]}"
}
mount_ensemble() {
    C=zk://$Z
    start_kafkafs "$@"
}
S() { echo "$M/.state/$1"; }
# events N: the last lines of .state/events, without their times.
events() {
    tail -n "$1" "$(S events)" | cut -d' ' -f2-
}

@test "a running cluster is cloned, and notices nothing" {
    zk create /config/users/anna '{"version":1,"config":{"SCRAM-SHA-256":"salt=MTIz"}}'
    before=$("$KAFKAFS" --dump "zk://$Z")
    run -0 "$KAFKAFS" --clone "zk://$Z" "$W/clone"
    [[ $output == *"start with a mount: 1"*"stay dead"*": 2"* ]]
    is "$("$KAFKAFS" --dump "zk://$Z")" "$before"
    C=$W/clone
    use_free_ports "$C"
    start_kafkafs
    is "$(leader orders 0) $(assigned orders 0) $(ls "$M/brokers/ids")" "1 1,2 1"
    is "$(cat "$M/config/users/anna/.data" "$(S errors)" 2>&1)" '{"version":1,"config":{}}'
}

@test "the tree, its state, and what others change" {
    mount_ensemble
    [[ $(cat "$(S source)") == "connected $Z since "* ]]
    is "$(leader orders 0) $(cat "$(S topics/orders/deletion)") $(cat "$(S controller/epoch)")" "1 none 7"
    zk set /brokers/topics/orders/partitions/0/state "$(state 2 1,2)"
    settle
    is "$(leader orders 0)" 2
    is "$(events 1)" "orders-0: leader 1 -> 2, in sync 1,2"
    zk delete /brokers/ids/1
    zk create /admin/delete_topics/orders
    settle
    is "$(events 2 | xargs)" "broker 1 is gone orders: to be deleted"
    is "$(ls "$M/brokers/ids" 2>&1)" ""
    [[ $(cat "$(S topics/orders/deletion)") == "ineligible: broker 1 is not "* ]]
}

@test "settled: what others did before is shown, and no name of theirs is cached" {
    mount_ensemble
    for _ in $(seq $((LONG ? 500 : 100))); do
        zk create /config/topics/t
        read -r _ <"$M/.state/settled"
        [ -e "$M/config/topics/t" ]
        zk delete /config/topics/t
        read -r _ <"$M/.state/settled"
        [ ! -e "$M/config/topics/t" ]
    done
}

@test "tail -f shows what happens next" {
    mount_ensemble
    # shellcheck disable=SC2046
    timeout 50 tail $(tail_options) -f "$(S events)" >"$W/seen" 3>&- &
    until [ -s "$W/seen" ]; do sleep 0.02; done
    zk create /brokers/ids/3 '{}'
    until_says "*broker 3 is there*" cat "$W/seen"
    kill $!
    wait $! || true
}

@test "without -o write nothing can be changed, and no broker is hosted" {
    mount_ensemble
    refused "$EROFS" touch "$M/admin/delete_topics/orders"
    refused "$EROFS" rm "$M/brokers/ids/1"
    refused "$EROFS" put_line "$M/config/topics/orders" a=b
    stop_kafkafs
    refused "--brokers needs a cluster directory" "$KAFKAFS" -f --brokers=1 "zk://$Z" "$M"
}

@test "-o write: a change is bound to what was seen, told to the brokers, and recorded" {
    zk create /config/topics/orders '{"version":1,"config":{"retention.ms":"1"}}'
    mount_ensemble -o write
    echo cleanup.policy=compact >>"$M/config/topics/orders"
    is "$(jq -cS .config "$M/config/topics/orders")" '{"cleanup.policy":"compact","retention.ms":"1"}'
    is "$(jq -r .entity_path "$M"/config/changes/*)" topics/orders
    grep -q 'WARN /config/topics/orders: validated locally only' "$(S errors)"
    zk set /config/topics/orders '{"version":1,"config":{}}'
    echo retention.ms=2 >>"$M/config/topics/orders"
    is "$(jq -cS .config "$M/config/topics/orders")" '{"retention.ms":"2"}'
    grep -qF "user $(id -u) changed /config/topics/orders; what undoes it: echo -retention.ms >> config/topics/orders" "$(S events)"
    grep -qF "notice: user $(id -u) changed /config/topics/orders" "$W/daemon.log"
    put_line "$M/brokers/topics/new" '{"version":1,"partitions":{"0":[1]}}'
    [ -d "$M/brokers/topics/new" ]
}

@test "-o write: settled waits for the cluster's controller, unless it cannot go on" {
    mount_ensemble -o write,wait=none
    mkdir "$M/admin/delete_topics/orders"
    settle # broker 2 is not there
    zk create /brokers/ids/2 '{}'
    until_says "*broker 2 is there*" cat "$(S events)"
    read_settled
    zk delete /admin/delete_topics/orders
    settled_was_last
}

@test "settled does not wait for what another client has asked the controller for" {
    zk create /brokers/ids/2 '{}'
    mount_ensemble
    for _ in {1..20}; do
        zk late /admin/delete_topics/orders # while settled is being read
        settle
        [ -e "$M/admin/delete_topics/orders" ]
        settle
        zk delete /admin/delete_topics/orders
    done
}

@test "-o write: what would harm is refused, with the right way" {
    mount_ensemble -o write
    refused "$EPERM" rm "$M/brokers/ids/1"
    refused "$EPERM" touch "$M/brokers/ids/5"
    reason "cannot start or stop"
    refused "$EPERM" put_line "$M/brokers/topics/orders/partitions/0/state" "$(state 2 2)"
    reason admin/preferred_replica_election
    mkdir "$M/brokers/topics/new"
    is "$(jq -c .partitions "$M/brokers/topics/new/.data")" '{}' "a topic without data would end the next controller"
    refused "$EPERM" rm -r "$M/brokers/topics/orders"
    reason 'mkdir admin/delete_topics/orders'
    is "$(jq -c .partitions "$M/brokers/topics/orders/.data")" '{"0":[1,2]}' "what rm -r takes away first"
    zk create /config/users/anna '{"version":1,"config":{"producer_byte_rate":"5"}}'
    settle
    refused "$EPERM" rm -r "$M/config/users/anna"
    grep -q config "$M/config/users/anna/.data"
    refused "$EPERM" rm "$M/brokers/topics/orders/partitions/0/state"
    zk set /controller '{"version":2,"brokerid":3000,"timestamp":"1","kraftControllerEpoch":4}'
    zk create /migration '{"version":0,"kraft_metadata_offset":17}'
    settle
    refused "$EROFS" mkdir "$M/admin/delete_topics/orders"
    reason "migrating to KRaft"
    [[ $(cat "$(S source)") == "migrating, connected "* ]]
}

# bats test_tags=slow
@test "-o write: while the ensemble is away a change waits, then fails" {
    short_sessions
    mount_ensemble -o write
    zk away
    zk disconnect
    refused "timed out" mkdir "$M/admin/delete_topics/orders" # test_out_of_reach checks how long it waits
    ensemble_returns
    until_says "connected *" cat "$(S source)"
    mkdir "$M/admin/delete_topics/orders"
}

@test "--dump and --check read a running cluster" {
    "$KAFKAFS" --dump "zk://$Z" >"$W/dump"
    grep -q "^/brokers/topics/orders czxid=.* data={\"version\":1,\"partitions\":{\"0\":\[1,2\]}}$" "$W/dump"
    "$KAFKAFS" --check "zk://$Z" >"$W/check" || [ $? = 1 ]
    "$KAFKAFS" --check "$W/dump" >"$W/check.dump" || [ $? = 1 ]
    diff -I '^not checked' "$W/check" "$W/check.dump"
    zk deny /config/users
    refused "this user may not read 1 znodes" "$KAFKAFS" --dump "zk://$Z"
}

@test "the ensemble goes away: the tree is still shown while the session lasts" {
    zk timeout 600000
    mount_ensemble
    zk away
    zk disconnect
    until_says "disconnected *" cat "$(S source)"
    is "$(cat "$M/controller_epoch")" 7
}

# bats test_tags=slow
@test "the ensemble stays away: errors after the session's timeout, then all is back" {
    short_sessions
    mount_ensemble
    cat "$M/controller"
    zk away
    zk disconnect
    until_says "*timed out" cat "$M/controller_epoch"
    for path in "$M/brokers" "$M/brokers/topics/orders/.data" "$(S topics/orders/deletion)" "$(S settled)"; do
        refused "timed out" timeout 30 cat "$path"
    done
    reason "ETIMEDOUT /.state/settled: the cluster is unreachable"
    is "$(stat -c %s "$(S partitions/unavailable)" "$(S topics/orders/deletion)" | xargs)" "4096 4096"
    is "$(stat -c %s "$(S last)")" "$(dd if="$(S last)" status=none | wc -c)"
    refused "timed out" stat "$(S topics/absent)"
    refused "timed out" ls "$(S topics)"
    refused "timed out" ls "$M/brokers/topics"
    refused "timed out" ls "$M"
    [[ $(cat "$(S source)") == "disconnected since "*": $Z: "* ]]
    cat "$(S errors)" "$(S metrics)" >"$W/out"
    grep -q "^/controller_epoch .* data=7$" "$(S last)"
    is "$(stat -c %a "$(S last)")" 400
    grep -q " disconnected: " "$(S events)"
    zk set /controller_epoch 8
    zk delete /controller
    ensemble_returns
    until_says 8 cat "$M/controller_epoch"
    refused "$ENOENT" cat "$M/controller"
    [[ $(cat "$(S source)") == "connected "* ]]
}

@test "what an ACL hides is refused, not absent" {
    zk create /config/users/anna '{"version":1,"config":{"SCRAM-SHA-256":"secret"}}'
    zk deny /config/users
    zk create /config/topics/orders '{"version":1,"config":{}}'
    zk deny /config/topics/orders
    mount_ensemble
    refused "$EACCES" cat "$M/config/topics/orders"
    refused "$EACCES" ls "$M/config/users"
    refused "$EACCES" dd if="$M/config/users" count=0 # This only opens it.
    refused "$EACCES" cat "$M/config/users/anna"
    is "$(stat -c %A "$M/config/users" "$M/config/topics/orders" | xargs)" "d--------- ----------"
    is "$(ls "$M/config" | xargs)" "changes topics users"
}

@test "a change of an ACL shows, though no event announces it" {
    zk create /config/users/anna '{"version":1,"config":{}}'
    mount_ensemble
    ls "$M/config/users"
    cat "$M/config/users/anna/.data"
    zk deny /config/users/anna
    zk deny /config/users
    settle
    refused "$EACCES" ls "$M/config/users"
    refused "$EACCES" cat "$M/config/users/anna/.data"
    zk create /config/users/bob
    zk allow /config/users/anna
    zk allow /config/users
    until_says "anna?bob" ls "$M/config/users"
}

@test "a server in read-only mode is mounted with a warning, and passes no check" {
    local stale="read-only mode, so its data may be stale"
    zk read-only
    refused "mount it without -o write" "$KAFKAFS" -o write "zk://$Z" "$M"
    run -2 "$KAFKAFS" --check "zk://$Z"
    [[ $output == *"$stale"* ]]
    run -1 "$KAFKAFS" --dump "zk://$Z"
    [[ $output == *"/controller_epoch "*"$stale"* ]] || [[ $output == *"$stale"*"/controller_epoch "* ]]
    mount_ensemble
    is "$(cat "$M/controller_epoch")" 7
    [[ $(cat "$(S source)") == "connected $Z since "*"$stale" ]]
    grep -q "$stale" "$(S errors)"
    zk back
    zk disconnect
    until_says "connected $Z since *Z" cat "$(S source)"
}

# bats test_tags=slow
@test "a start that fails says why in one line" {
    refused "Connection refused" "$KAFKAFS" zk://127.0.0.1:1 "$M"
    refused "/kafka does not exist" "$KAFKAFS" "zk://$Z/kafka" "$M"
    refused "invalid server 'a:b'" "$KAFKAFS" zk://a:b "$M"
    echo 'KafkaClient { x required username="a" password="b"; }; Client {' >"$W/jaas"
    refused "the section is not closed" "$KAFKAFS" --zk-auth-file="$W/jaas" "zk://$Z" "$M"
    echo 'KafkaClient { x required username="a" password="b"; };' >"$W/jaas"
    refused "there is no section Client" "$KAFKAFS" --zk-auth-file="$W/jaas" "zk://$Z" "$M"
    echo digest anna >"$W/who"
    refused "line 1: expected \`digest USER:PASSWORD\`" "$KAFKAFS" --zk-auth-file="$W/who" "zk://$Z" "$M"
    zk silent
    refused "is it a Kafka listener?" "$KAFKAFS" "zk://$Z" "$M"
    is "$(findmnt -n "$M")" ""
}

@test ".state does not answer from nodes that an ACL hides, and recovers" {
    mount_ensemble
    while read -r node tool file; do
        before=$("$tool" "$(S "$file")")
        zk deny "$node"
        settle
        refused "$EACCES" "$tool" "$(S "$file")"
        zk allow "$node"
        settle
        is "$("$tool" "$(S "$file")")" "$before" "$file after $node"
    done <<LIST
/controller cat controller/broker
/controller_epoch cat controller/epoch
/admin/delete_topics cat topics/orders/deletion
/brokers/ids/1 cat topics/orders/0/state
/brokers/ids/1 cat partitions/unavailable
/brokers/ids cat topics/orders/0/replicas/1
/brokers/topics ls topics
/brokers/topics/orders ls topics/orders
/brokers/topics/orders/partitions/0/state cat topics/orders/0/state
LIST
    grep -q ^kafka.*topicstodeletecount "$(S metrics)"
    zk deny /admin/delete_topics
    settle
    run -1 grep topicstodeletecount "$(S metrics)"
}

@test "emptying a file with -o raw does not stop the mount while ZooKeeper is silent" {
    zk create /config/topics/x x
    mount_ensemble -o write,raw
    zk silent
    python3 -c 'import os, sys; os.close(os.open(sys.argv[1], os.O_WRONLY | os.O_TRUNC))' "$M/config/topics/x"
    cat "$M/.state/source"
    is "$(grep -c config/topics/x "$M/.state/errors")" 0 'failures that the read has waited for'
    zk back # or the unmount waits for the write's timeout
}

@test "a notification for a missing topic is refused" {
    mount_ensemble -o write
    refused "$ENOENT" put_line "$M/config/changes/config_change_" '{"version":2,"entity_path":"topics/ordres"}'
    reason 'did you mean orders?'
}
