# Batches that a cluster throttles or refuses, through a kafka:// mount and --apply. tests/live/evidence.py has a real quota.
# bats file_tags=slow
load ../../lib/mount
load ../../lib/proxy
load ../../lib/repository

setup() {
    start_repository
    local name
    for name in a b c; do
        topic $name '{"0":[1]}'
    done
    save
}
mark() { for name; do edit ".$name.delete = \"$(field "$H/brokers/topics/$name/.data" .topic_id)\""; done; }
topics() { settle && echo "$H"/brokers/topics/* | sed 's,[^ ]*/,,g'; }
quotas() { for name; do put "$QUOTAS/clients/$name" producer_byte_rate=500; done; }

@test "a failed batch prints its reason once, before its topics and paths" {
    fails() {
        run -1 review
        echo "$1" >"$H/.state/faults"
        run -2 apply
        echo none >"$H/.state/faults"
        is "${lines[0]}" "kafkafs: ${1%% *}Request failed with POLICY_VIOLATION (for $2)"
        says 'not applied (for *0 of 3 changes were applied'
        save
    }
    mark a b c
    fails 'DeleteTopics error=POLICY_VIOLATION' 'brokers/topics/a, brokers/topics/b, brokers/topics/c'
    edit 'del(.[].delete) | (.a, .b, .c).partitions = 2'
    fails 'CreatePartitions error=POLICY_VIOLATION after=1' 'a, b, c'
    quotas app x y
    fails 'AlterClientQuotas error=POLICY_VIOLATION after=1' 'config/clients/app, config/clients/x, config/clients/y'
}

# A hosted broker gives no throttle time. Kafka gives none either if the quota has recovered before it responds.
@test "the throttled topic of a batch is sent again alone, whichever it is" {
    # throttled REQUEST TOPIC VALIDATIONS COMMAND...
    throttled() {
        echo "$1 error=THROTTLING_QUOTA_EXCEEDED topic=$2 after=$3 count=2" >"$H/.state/faults"
        "${@:4}"
        grep -q 'hits 2$' "$H/.state/faults"
        is "$(grep " $1 " "$H/.state/requests" | tail -n 1 | cut -d' ' -f6-)" "ok topic=$2"
        echo none >"$H/.state/faults"
    }
    write() { "$KAFKAFS" -o write --run "$C" -- sh -c "echo '$2' >$1"; }
    sizes() { settle && for name in x y; do field "$H/brokers/topics/$name/.data" '.partitions | length'; done | paste -sd' '; }
    local name
    for name in x y; do
        throttled CreateTopics "$name" 1 write .state/admin/create_topics '{"topics":{"x":{"partitions":1},"y":{"partitions":1}}}'
        throttled CreatePartitions "$name" 1 write .state/admin/topics '{"topics":{"x":{"partitions":2},"y":{"partitions":2}}}'
        is "$(sizes)" '2 2'
        throttled DeleteTopics "$name" 0 write admin/delete_topics/.data '{"version":1,"topics":["x","y"]}'
        is "$(topics)" 'a b c orders'
        edit '(.x, .y) = {partitions: 1}'
        run -1 review
        throttled CreateTopics "$name" 1 apply
        edit '(.x, .y).partitions = 2'
        run -1 review
        throttled CreatePartitions "$name" 1 apply
        is "$(sizes)" '2 2'
        mark x y
        run -1 review
        throttled DeleteTopics "$name" 0 apply
        is "$(topics)" 'a b c orders'
    done
}

@test "an election is split after 10,000 partitions, and goes on after a refusal but not after an unknown outcome" {
    echo '{"partitions":10000,"replication_factor":1}' >"$H/brokers/topics/large"
    jq -nc '{version: 1, partitions: ([range(10000) | {topic: "large", partition: .}] + [{topic: "a", partition: 0}])}' >election
    # elect FAULT: sets `requests` to the topics of each new request.
    elect() {
        echo "$1" >"$H/.state/faults"
        local before
        before=$(grep -c ' ElectLeaders ' "$H/.state/requests" || true)
        run "$KAFKAFS" -o write --run "$C" -- sh -c "cat $W/election >admin/preferred_replica_election"
        requests=$(grep ' ElectLeaders ' "$H/.state/requests" | tail -n +$((before + 1)) | sed -E 's/[^=]*topic=//; s/ fault//' | paste -sd,)
    }
    elect none
    is "$status $requests" '0 large,a'
    elect 'ElectLeaders error=CLUSTER_AUTHORIZATION_FAILED count=1'
    is "$status $requests" '1 large,a'
    elect 'ElectLeaders drop'
    is "$status $requests" '1 large'
    says 'the outcome is unknown*later partitions that were not sent: 1'
}
