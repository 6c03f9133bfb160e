# --apply sends deletions and quotas in batches. tests/live/repository.py does so on real brokers.
# bats file_tags=asan
load ../../lib/mount
load ../../lib/proxy
load ../../lib/repository

setup() {
    start_repository
    local name
    for name in a b c; do
        topic $name '{"0":[1]}'
        messages $name 0
    done
    save
}
messages() { echo "$1 * 0 $2 -" >"$H/.state/topics/$1/offsets"; }
mark() { for name; do edit ".$name.delete = \"$(field "$H/brokers/topics/$name/.data" .topic_id)\""; done; }
topics() { settle && echo "$H"/brokers/topics/* | sed 's,[^ ]*/,,g'; }
quotas() { for name; do put "$QUOTAS/clients/$name" producer_byte_rate=500; done; }
rates() { for name; do field "$H/config/clients/$name" .config.producer_byte_rate; done | paste -sd' '; }
count() { grep -c " $1 " "$H/.state/requests"; }
undo() { "$KAFKAFS" -o write --run "$C" -- sh "$W"/state/kafkafs/undo-*; }

# Its removal is a later step than any deletion or quota.
remove_acls() { rm "$ACLS/Topic/orders"; }
acls_stay() { grep -q eve "$H/kafka-acl/Topic/orders"; }

@test "deletions share a request, and so do quotas, but each has its own record and undo step" {
    mark a b c
    quotas app x y
    run -1 review
    is "$(count AlterClientQuotas)" 1 validations
    run -0 apply -f
    is "$(count AlterClientQuotas) $(count DeleteTopics)" '3 1' requests
    is "$(grep -c "user $UID created /admin/delete_topics/[abc].*; what undoes it: " <<<"$output")" 3
    is "$(grep -c "user $UID changed /config/clients/.*; what undoes it: " <<<"$output")" 3
    is "$(topics); $(rates app x y); $(wc -l <applied)" 'orders; 500 500 500; 6'
    echo producer_byte_rate=600 >>"$H/config/clients/y"
    run -1 undo
    is "$(rates app x y)" '9000 null 600'
}

@test "a refusal leaves the rest of its batch applied, and stops the later ones" {
    mark a b c
    remove_acls
    run -1 review
    echo 'DeleteTopics error=POLICY_VIOLATION topic=b' >"$H/.state/faults"
    run -2 apply
    says 'brokers/topics/b: *POLICY_VIOLATION*2 of 4 changes'
    is "$(kinds applied); $(topics)" 'risky brokers/topics/a,risky brokers/topics/c; b orders'
    acls_stay
}

@test "the result of a quota is found by its entity, and not by its place in the response" {
    start_proxy
    quotas app x y
    echo 42 >"$P/reverse.AlterClientQuotas"
    run -2 review
    says 'config/clients/app: *INVALID_REQUEST'
    [[ $output != *clients/[xy]* ]]
    rm "$P/reverse.AlterClientQuotas"
    run -1 review
    echo 'reverse 42' >"$P/then.AlterClientQuotas"
    run -2 apply
    says 'config/clients/app: *INVALID_REQUEST*2 of 3 changes'
    is "$(kinds applied)" 'change config/clients/x,change config/clients/y'
}

@test "after a lost response, the outcome of the whole batch is unknown, and its quotas can be undone" {
    quotas app x
    mark a b
    run -1 review
    echo 'AlterClientQuotas drop applied after=1' >"$H/.state/faults"
    run -2 apply
    says 'the outcome is unknown* (for config/clients/app, config/clients/x)*of 2 of 4 changes is unknown; 0 are known'
    is "$(topics); $(rates app x)" 'a b c orders; 500 500'
    echo 'DeleteTopics drop applied' >"$H/.state/faults"
    undo
    is "$(rates app x)" '9000 null'
    run -1 review
    run -2 apply
    says 'the outcome is unknown* (for brokers/topics/a, brokers/topics/b)*of 2 of 4 changes is unknown; 2 are known'
    is "$(topics) $(count DeleteTopics)" 'c orders 1'
}

# A batch ends with the topic that gives it 2,000 partitions, so b and c are in the second one.
hold_first_batch() {
    echo '{"partitions":2000}' >"$H/brokers/topics/ab"
    save
    mark a ab b c
    remove_acls
    run -1 review
    echo 'DeleteTopics hold applied count=1' >"$H/.state/faults"
    "$KAFKAFS" --apply --expect=changes "$C" "$R" >applied 2>errors 3>&- 4>&- &
    APPLY=$!
    until_says '* # hits 1' cat "$H/.state/faults"
}

# bats test_tags=slow
@test "a topic that gets messages during an earlier batch stays" {
    hold_first_batch
    messages b 1
    echo none >"$H/.state/faults"
    status=0
    wait "$APPLY" || status=$?
    output=$(<errors) says 'brokers/topics/b: not deleted*has messages*3 of 5 changes'
    is "$status $(topics) $(count DeleteTopics)" '2 b orders 2'
    acls_stay
}

# bats test_tags=slow
@test "after a kill in the middle of a batch, a new review shows the rest" {
    hold_first_batch
    kill -9 "$APPLY"
    wait "$APPLY" || true
    echo none >"$H/.state/faults"
    is "$(topics)" 'b c orders'
    acls_stay
    run -1 apply
    run -1 review
    is "$(kinds)" 'risky brokers/topics/b,risky brokers/topics/c,risky kafka-acl/Topic/orders'
    apply
    is "$(topics)" orders
}

@test "the last reading covers the changed topics, and no other configs" {
    edit '.a.config["flush.ms"] = 9 | .b.config["flush.ms"] = 9'
    run -1 review
    apply
    tac "$H/.state/requests" | awk '/ IncrementalAlterConfigs / { past = 1 } !past' >later
    is "$(grep ' DescribeConfigs ' later | cut -d' ' -f7- | sort -u)" 'topic=a topic=b'
}

@test "too many partitions are refused before Kafka is asked" {
    edit '. + ([range(21) | {key: "huge\(.)", value: {partitions: 50000}}] | from_entries)'
    run -2 review
    says 'at most 1000000 partitions'
    is "$(count CreateTopics)" 0
}
