# What --run says about its changes at its end, and what its undo script does with ACLs.
# shellcheck disable=SC2016 # The commands expand their own variables.
load ../../lib/mount
load ../../lib/run

ACLS=kafka-acl/Topic/orders

# told OPTIONS SCRIPT: prints what --run says on stderr, without warnings and the line about the undo script.
told() {
    { "$KAFKAFS" -o "$1" --run "$LIVE" -- bash -c "$2" >/dev/null; } 2>&1 | sed -n 's/^kafkafs: //p' | grep -v '^WARN\|^the cluster was'
}
# authorize [SETTING]: restarts the brokers with an authorizer.
authorize() {
    stop_kafkafs
    printf '%s\n' "${AUTHORIZER[@]}" "$@" | tee -a "$C"/*.properties >/dev/null
    start_kafkafs -o guard,listen=127.0.0.1
    settle
    mkdir -p "$M/kafka-acl/Topic"
    LIVE=kafka://$(<"$M/.state/bootstrap")
}
grant() { "$KAFKAFS" -o write --run "$LIVE" -- bash -c 'for user; do echo "Allow Read * User:$user" >>$0; done' $ACLS "$@"; }
undo() { "$KAFKAFS" -o write --run "$LIVE" -- sh "$XDG_STATE_HOME"/kafkafs/undo-*; }
principals() { awk '{ print $5 }' "$M/.state/tables/acls" | xargs; }

@test "each change has a line with its old and new value" {
    authorize
    told write 'for line in segment.ms=900000 flush.ms=5; do echo $line >>config/topics/orders; done
        echo segment.ms=800000 >config/topics/orders
        echo segment.ms=800000 >>config/topics/orders
        echo flush.ms=soon >>config/topics/orders
        echo "Allow Read * User:anna" >>kafka-acl/Topic/orders
        echo "{\"partitions\":2,\"config\":{\"flush.ms\":\"7\"}}" >brokers/topics/new
        echo "{\"topics\":{\"new\":{\"partitions\":3,\"config\":{\"flush.ms\":\"8\"}}}}" >.state/admin/topics
        echo "{\"partitions\":[{\"topic\":\"orders\",\"partition\":0,\"replicas\":[2,1]}]}" >admin/reassign_partitions
        mkdir .state/groups/g; echo orders 0 0 >>.state/groups/g/offsets
        mkdir admin/delete_topics/new' | grep -v ^EINVAL >summary
    diff - summary <<'END'
changed config/topics/orders: segment.ms unset -> 900000
changed config/topics/orders: flush.ms unset -> 5
changed config/topics/orders: dropped flush.ms (was 5), segment.ms 900000 -> 800000
changed kafka-acl/Topic/orders: added Allow Read * User:anna
created brokers/topics/new: new topic with 2 partitions
created brokers/topics/new: flush.ms unset -> 7
changed .state/admin/topics: new: partitions 2 -> 3
changed .state/admin/topics: new: flush.ms 7 -> 8
created admin/reassign_partitions: orders-0 [1,2] -> [2,1]
changed .state/groups/g/offsets: orders-0 none -> 0
deleted topic new
END
}

@test "a list of deletions names its topics" {
    topic other '{"0":[1]}'
    is "$(told write 'echo "{\"topics\":[\"other\",\"orders\"]}" >admin/delete_topics/.data')" 'deleted topics: orders, other'
}

@test "no line shows a secret" {
    run -0 told write 'mkdir config/users/u
        for n in 1 2; do echo "SCRAM-SHA-512=[password=hunter$n]" >>config/users/u/.data; done
        echo -SCRAM-SHA-512 >>config/users/u/.data'
    is "$(cut -d' ' -f3- <<<"$output")" $'SCRAM-SHA-512 (secret) set\nSCRAM-SHA-512 (secret) replaced\ndropped SCRAM-SHA-512 (secret)'
}

@test "after 20 lines, the other changes are counted" {
    run -0 told write 'for n in {1..20}; do echo flush.ms=$n >>config/topics/orders; done'
    is "${#lines[@]} ${lines[-1]}" '20 changed config/topics/orders: flush.ms 19 -> 20'
    run -0 told write 'for n in {21..43}; do echo flush.ms=$n >>config/topics/orders; done'
    is "${#lines[@]} ${lines[-1]}" '21 and 3 more changes'
}

@test "a held write and a hosted cluster get no such line" {
    run -0 told confirm=all 'echo flush.ms=1 >>config/topics/orders'
    [[ $output == *'held and not applied'* && $output != *'changed config'* ]]
    run -0 "$KAFKAFS" -o guard --brokers=1 --run "$W/hosted" -- sh -c 'echo x >note'
    [[ $output == *'the cluster was changed'* && $output != *note* ]]
}

@test "the undo script takes back a first grant" {
    authorize
    grant zoe anna
    run -0 undo
    is "$(principals)" ''
}

@test "the undo script keeps a first grant, and exits with 1, if brokers allow everyone" {
    authorize allow.everyone.if.no.acl.found=true
    grant zoe anna
    run -1 undo
    is "$(principals)" User:zoe
}

@test "the undo script takes back a grant beside another client's entry" {
    authorize
    grant zoe
    echo 'Allow Read * User:other' >>"$M/$ACLS"
    run -0 undo
    is "$(principals)" User:other
}

@test "an undo script of kafka:// takes back ACLs in the hosted mount, which orders them differently" {
    authorize
    grant zoe anna bert
    is "$(principals)" 'User:zoe User:anna User:bert'
    (cd "$M" && dash -eu "$XDG_STATE_HOME"/kafkafs/undo-*)
    is "$(principals)" ''
}
