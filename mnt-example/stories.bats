# Tests that use kafkafs's bats library. After a build: bats --jobs 4 mnt-example

setup() {
    # These two lines select the checkout. With the package installed, a test does not need them.
    PATH=$BATS_TEST_DIRNAME/../build:$PATH
    BATS_LIB_PATH=$BATS_TEST_DIRNAME/../controller/program/bats:$BATS_LIB_PATH

    bats_load_library kafkafs
    kafkafs_start default.replication.factor=3
    cd "$KAFKAFS_MOUNT" || return
    mkdir -p brokers/topics/orders/partitions/0
}

teardown() {
    kafkafs_stop
}

@test "a deletion removes each replica from its disk, and waits for a broker that is down" {
    for broker in 1 2 3; do
        [ "$(cat .state/topics/orders/0/replicas/$broker)" = OnlineReplica ]
        [ -d "$KAFKAFS_CLUSTER/broker-$broker/orders-0" ]
    done

    rm brokers/ids/3
    mkdir admin/delete_topics/orders
    grep '^ineligible: broker 3 is not running' .state/topics/orders/deletion
    for broker in 1 2; do
        [ "$(cat .state/topics/orders/0/replicas/$broker)" = ReplicaDeletionSuccessful ]
        [ ! -e "$KAFKAFS_CLUSTER/broker-$broker/orders-0" ]
    done
    [ "$(cat .state/topics/orders/0/replicas/3)" = OfflineReplica ]
    [ -d "$KAFKAFS_CLUSTER/broker-3/orders-0" ]

    touch brokers/ids/3
    [ ! -e "$KAFKAFS_CLUSTER/broker-3/orders-0" ]
    [ ! -e brokers/topics/orders ]
    [ ! -e admin/delete_topics/orders ]
}

@test "brokers apply a stored config when config/changes announces it" {
    echo retention.ms=60000 >>config/topics/orders
    grep -x retention.ms=604800000 .state/brokers/1/config/topics/orders

    echo '{"version":2,"entity_path":"topics/orders"}' >config/changes/config_change_
    for broker in 1 2 3; do
        grep -x retention.ms=60000 .state/brokers/$broker/config/topics/orders
    done
}

# ---- testing a script ----

# True if the topic has no write in the last 30 days, no running consumer, and no unread message. A failed read and an
# unknown field both make it false.
is_unused() {
    local topic=$1 last_write=$2 ends groups group members commits
    [[ $topic != _* && $last_write == 2* && $last_write < $(date -ud '30 days ago' +%FT%TZ) ]] || return
    ends=$(cat ".state/topics/$topic/offsets") || return
    groups=$(cat ".state/topics/$topic/groups") || return
    [ -n "$groups" ] || return 0
    while IFS= read -r group; do
        members=$(cat ".state/groups/$group/members") || return
        [ -z "$members" ] || return
        # A group's lag leaves out the partitions without a commit, so each end is compared here.
        commits=$(cat ".state/groups/$group/offsets") || return
        awk -v topic="$topic" '
            NR == FNR { if ($1 "" == topic) committed[$2] = $3; next }
            $4 == "-" || ($3 != $4 && committed[$2] != $4) { exit 1 }' <(echo "$commits") <(echo "$ends") || return
    done <<<"$groups"
}

# The script under test.
retire_unused_topics() {
    local table topic last_write
    table=$(cat .state/tables/topics) || return
    while read -r topic _ _ last_write _; do
        if is_unused "$topic" "$last_write"; then
            # A deletion whose response is lost fails, although it may have happened.
            mkdir "admin/delete_topics/$topic" || { cat .state/settled && [ ! -e "brokers/topics/$topic" ]; } || return
        fi
    done <<<"$table"
}

# Runs it as in production, and leaves the names of the remaining topics in `topics`.
retire() {
    XDG_STATE_HOME=$BATS_TEST_TMPDIR kafkafs -o write --run "kafka://$KAFKAFS_BOOTSTRAP" -- \
        bash -c "$(declare -f is_unused retire_unused_topics); retire_unused_topics"
    topics=$(ls brokers/topics)
}

# retire_as USER: runs it with a login from kafkafs_start --user.
retire_as() {
    XDG_STATE_HOME=$BATS_TEST_TMPDIR kafkafs --command-config="$KAFKAFS_LOGINS/$1.properties" -o write --run kafka:// -- \
        bash -c "$(declare -f is_unused retire_unused_topics); retire_unused_topics"
}

# written AGE: gives orders two partitions with 500 messages each.
written() {
    mkdir -p brokers/topics/orders/partitions/{0,1}
    echo "orders * 0 500 $(date -ud "$1" +%FT%TZ)" >.state/topics/orders/offsets
}

@test "the script keeps a topic until its last write is 30 days old" {
    written '29 days ago'
    retire
    [ "$topics" = orders ]

    written '31 days ago'
    retire
    [ "$topics" = '' ]
}

@test "it spares a running consumer, even one that has read everything" {
    written 'last year'
    mkdir .state/groups/billing
    echo 'orders * latest' >>.state/groups/billing/offsets
    echo 'billing-1 billing 10.0.0.5 orders-*' >>.state/groups/billing/members
    retire
    [ "$topics" = orders ]

    echo none >.state/groups/billing/members
    retire
    [ "$topics" = '' ]
}

@test "it sees a partition without a commit, in a group whose id has a slash" {
    written 'last year'
    mkdir .state/groups/team%2Fbilling
    echo 'orders 0 latest' >>.state/groups/team%2Fbilling/offsets
    retire
    [ "$topics" = orders ]

    echo 'orders 1 latest' >>.state/groups/team%2Fbilling/offsets
    retire
    [ "$topics" = '' ]
}

@test "the readers of a deleted topic do not keep a new one of the same name" {
    written 'last year'
    mkdir .state/groups/billing
    echo 'orders * 100' >>.state/groups/billing/offsets
    retire
    [ "$topics" = orders ]

    mkdir admin/delete_topics/orders
    written 'last year'
    retire
    [ "$topics" = '' ]
}

@test "it survives a lost response to its deletion" {
    written 'last year'
    echo 'DeleteTopics drop applied count=1' >>.state/faults
    retire
    [ "$topics" = '' ]
    grep 'hits 1' .state/faults
}

@test "it deletes nothing while its user may not see the groups" {
    kafkafs_start --user=cleaner
    cd "$KAFKAFS_MOUNT"
    written 'last year'
    echo 'Allow All * User:cleaner' >>kafka-acl/Topic/orders
    run retire_as cleaner
    grep 'User:cleaner .* denied=Describe:' .state/requests
    [ -d brokers/topics/orders ]

    echo 'Allow Describe * User:cleaner' >>kafka-acl/Cluster/kafka-cluster
    echo 'Allow Describe * User:cleaner' >>'kafka-acl/Group/*'
    retire_as cleaner
    [ ! -e brokers/topics/orders ]
}
