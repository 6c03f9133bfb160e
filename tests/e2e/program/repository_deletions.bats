# "delete" in topics.json. tests/live/repository.py lets real clients judge.
load ../../lib/mount
load ../../lib/proxy
load ../../lib/repository

setup() {
    start_repository
    topic spare '{"0":[1]}'
    messages orders 50
    messages spare 0
    save
}
messages() { echo "$1 * 0 $2 -" >"$H/.state/topics/$1/offsets"; }
id_of() { field "$H/brokers/topics/$1/.data" .topic_id; }
mark() { for name; do edit ".$name.delete = \"$(id_of "$name")\""; done; }
topics() { settle && echo "$H"/brokers/topics/* | sed 's,[^ ]*/,,g'; }
recreate() { delete_topic "$1" && topic "$1" '{"0":[1]}'; }

@test "an entry deletes only the topic with its id, and can stay" {
    mkdir "$H/.state/groups/billing" && echo 'orders 0 0' >>"$H/.state/groups/billing/offsets"
    mark orders spare
    edit '.orders.partitions = 1 | .orders.config = {nonsense: 1}'
    unchanged run -1 review
    is "$(kinds)" 'risky brokers/topics/orders,risky brokers/topics/spare'
    output=$(<changes) says 'deletes orders with up to 100 messages*read by billing*deletes spare with 0 messages'
    run -0 apply -f
    says "user $UID created /admin/delete_topics/orders"
    is "$(cut -d: -f1 applied)" "$(cut -d: -f1 changes)"
    is "$(topics)" '*'
    apply
    cp changes reviewed
    review

    topic orders '{"0":[1]}'
    run -1 review
    output=$(<changes) says "manual - brokers/topics/orders: *\"delete\":\"$(id_of orders)\""
    unchanged apply
    unchanged on_repository --apply --expect=reviewed
    save
    is "$(field "$R/topics.json" .topics)" '{"orders":{"config":{},"partitions":1,"replication_factor":1}}'
}

@test "an entry without an id, an internal topic, a cluster without ids and a mount are refused" {
    local value
    for value in true null 7 '""' '"yes"'; do
        edit ".orders.delete = $value"
        unchanged run -2 review
        says "topic orders*\"delete\":\"$(id_of orders)\""
    done
    save
    edit '.absent.delete = true'
    run -2 review
    says 'topic absent*no such topic'
    save
    topic __consumer_offsets '{"0":[1]}'
    mark __consumer_offsets
    unchanged run -2 review -o noguard
    says 'internal topic'
    save
    mark spare
    unchanged run -1 cp "$R/topics.json" "$H/.state/admin/topics"
    reason '"delete" is not supported here: only --apply'
    start_proxy
    echo '{"Metadata":9}' >"$P/max.ApiVersions"
    run -2 review
    says 'no topic ids'
}

@test "a review holds only for the same topic, and an empty one must still be empty" {
    mark orders spare
    run -1 review
    messages spare 1
    unchanged run -1 apply
    says 'not expected: risky * brokers/topics/spare'
    run -1 review
    cp changes with-messages
    messages spare 0
    start_proxy
    echo 31 >"$P/error.ListOffsets"
    run -1 review
    grep 'spare with an unknown number' changes
    is "$(cut -d: -f1 changes)" "$(cut -d: -f1 with-messages)"
    rm "$P/error.ListOffsets"
    run -1 review
    messages orders 60
    recreate spare
    unchanged run -1 apply
    mark spare
    messages spare 0
    unchanged run -1 apply
    sed -i /spare/d changes
    edit 'del(.spare)'
    apply
    is "$(topics)" spare
}

@test "a message, a reader or a new topic that appears during the run stops the deletion and all later steps" {
    local event rate=100
    start_proxy
    reader() { mkdir "$H/.state/groups/late" && echo 'spare 0 0' >>"$H/.state/groups/late/offsets"; }
    rm "$ACLS/Topic/orders"
    for event in 'messages spare 1' reader 'recreate spare'; do
        messages spare 0
        mark spare
        put "$QUOTAS/clients/app" producer_byte_rate=$((rate += 100))
        run -1 review
        # shellcheck disable=SC2086 # These are the words of a command.
        during AlterClientQuotas $event
        says 'brokers/topics/spare: *has changed*1 of 3 changes'
        is "$status $(topics)" '2 orders spare'
        [ -e "$H/kafka-acl/Topic/orders" ]
    done
}

@test "a topic that a client creates again during the run gets a warning, and stays" {
    start_proxy
    mark orders
    rm "$ACLS/Topic/orders"
    run -1 review
    create_again() {
        settle # A hosted cluster answers a deletion before it has removed the topic's nodes.
        topic orders '{"0":[1]}'
    }
    during DeleteAcls create_again
    says 'warning: brokers/topics/orders: *created it again'
    is "$status $(topics)" '0 orders spare'
}

@test "deletions come after the quotas and before the removed ACLs, and wait for the mutation quota" {
    start_proxy
    mark orders spare
    edit '.new.partitions = 1'
    acl "$ACLS/Topic/orders" Allow:bert
    put "$QUOTAS/clients/app" producer_byte_rate=7000
    run -1 review
    touch "$P/hangup.DeleteTopics"
    run -2 apply
    says 'the outcome is unknown* (for brokers/topics/orders, brokers/topics/spare)'
    is "$(kinds applied)" 'change brokers/topics/new,change config/clients/app'
    grep eve "$H/kafka-acl/Topic/orders"
    mv "$P"/{hangup,throttle}.DeleteTopics
    settle
    topic spare '{"0":[1]}'
    mark spare
    run -1 review
    apply
    is "$(kinds applied)" 'risky brokers/topics/spare,risky kafka-acl/Topic/orders'
    is "$(topics) $(grep -c DeleteTopics "$P/requests")" 'new 3'
}

# bats test_tags=slow
@test "a Deny stays while a broker still serves the deleted topic" {
    start_proxy
    mark orders
    rm "$ACLS/Topic/orders"
    run -1 review
    # From now on, the broker lists the other topic under the id of the deleted one.
    list_id() { echo "{\"TopicId\":\"$(id_of orders | sed 's/$/==/' | basenc -d --base64url | basenc --base16)\"}" >"$P/set.Metadata"; }
    during DeleteTopics list_id
    says 'may still serve a deleted topic*still lists the topic'
    is "$status $(topics)" '2 spare'
    grep eve "$H/kafka-acl/Topic/orders"
}

@test "a user without the Delete permission can review, but applies nothing" {
    start_proxy
    mark spare
    put "$QUOTAS/clients/app" producer_byte_rate=7000
    echo '{"TopicAuthorizedOperations":256}' >"$P/set.Metadata"
    run -1 review
    says 'topic spare*could not validate'
    unchanged run -2 apply
    says 'Delete permission'
}

@test "creating a topic that the base has deleted is risky" {
    mark spare
    run -1 review
    apply
    cp -r "$R" base
    review --base=base
    edit 'del(.spare.delete) | .new.partitions = 1'
    run -1 review --base=base
    is "$(kinds)" 'risky brokers/topics/spare,change brokers/topics/new'
    grep 'messages do not come back; creates topic spare' changes
}
