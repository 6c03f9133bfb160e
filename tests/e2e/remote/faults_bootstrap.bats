# kafkafs's own client meets the lines of .state/faults. H is the hosted cluster, and M mounts it with kafka://.
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster authorizer.class.name=kafka.security.authorizer.AclAuthorizer super.users=User:ANONYMOUS
    start_hosted -o notify
    C=kafka://$(cat "$H/.state/bootstrap")
    start_kafkafs -o write,refresh=0
    cd "$M" || return
}

fault() { echo "$*" >"$H/.state/faults"; }
is_met() { until_says '* # hits 1' cat "$H/.state/faults"; }
# results REQUEST: BROKER:RESULT of each that was no validation.
results() { awk -v name="$1" '$5 == name && !/validate-only/ { print $2 ":" $6 }' "$H/.state/requests" | xargs; }
create() { echo '{"partitions":1,"replication_factor":3}' >"brokers/topics/$1"; }

# write REQUEST TOPIC
write() {
    case $1 in
    CreateTopics) create "$2" ;;
    IncrementalAlterConfigs) echo flush.ms=5 >>"config/topics/$2" ;;
    CreateAcls) echo 'Allow Read * User:a' >>"kafka-acl/Topic/$2" ;;
    DeleteAcls) printf '%s\n' '-Allow Read * User:a' >>"kafka-acl/Topic/$2" ;;
    DeleteTopics) delete_topic "$2" ;;
    esac
}
# stored TOPIC: what the hosted cluster has of it.
stored() { M=$H settle && cat "$H"/{config/topics,kafka-acl/Topic}/"$1" 2>&1 | cksum; }

@test "a write fails with the broker's error, and has an unknown outcome if its response is lost" {
    local request before
    for request in CreateTopics IncrementalAlterConfigs CreateAcls DeleteAcls DeleteTopics; do
        before=$(stored t)
        fault "$request error=POLICY_VIOLATION"
        refused "$EINVAL" write $request t
        reason POLICY_VIOLATION
        fault "$request drop"
        refused 'timed out' write $request t
        reason 'the outcome is unknown'
        is "$(stored t)" "$before"
        fault "$request drop applied"
        refused 'timed out' write $request t
        reason 'the outcome is unknown'
        [ "$(stored t)" != "$before" ]
        is "$(results $request | sed 's/[0-9]://g')" 'POLICY_VIOLATION dropped dropped'
        fault none
        settle
    done
}

@test "--run says that the cluster may have changed after a lost response, and waits for a delayed one" {
    create t
    fault DeleteTopics drop applied
    run -1 "$KAFKAFS" -o write --run "$C" -- mkdir admin/delete_topics/t
    [[ $output == *'the cluster may have been changed'* ]]
    create u
    fault DeleteTopics delay=50ms
    "$KAFKAFS" -o write --run "$C" -- mkdir admin/delete_topics/u
    is_met
    M=$H gone u
}

@test "a write meets NOT_CONTROLLER after an election, and goes to the new controller" {
    create t
    fault DeleteTopics hold
    delete_topic t 3>&- &
    is_met
    rm "$H/controller"
    fault none
    wait $!
    is "$(results DeleteTopics)" '1:NOT_CONTROLLER 2:ok'
    M=$H gone t
}

@test "a held request delays neither the hosted mount nor the end of its broker, and is then not carried out" {
    create t
    fault DeleteTopics hold
    delete_topic t 3>&- &
    is_met
    M=$H topic u '{"0":[1]}'
    M=$H settle
    kill -0 $!
    rm "$H/brokers/ids/1"
    if wait $!; then fail 'the deletion succeeded'; fi
    grep 'the outcome is unknown' .state/errors
    fault none
    M=$H settle
    is "$(results DeleteTopics) $(ls "$H/admin/delete_topics")" '1:dropped '
}

@test "the hosted cluster can be unmounted while it holds a response" {
    create t
    fault DeleteTopics hold applied
    delete_topic t 3>&- &
    until_says '' ls "$H/brokers/topics"
    fusermount3 -u "$H"
    if wait $!; then fail 'the deletion succeeded'; fi
    grep 'the outcome is unknown' .state/errors
}
