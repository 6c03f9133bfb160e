# What the lines of held writes say: each warning, the result, and the counts.
# shellcheck disable=SC2016 # held evaluates its script
load ../../lib/mount
load ../../lib/held

F=kafka-acl/Topic/t
G=.state/groups/g

setup() {
    new_cluster "${AUTHORIZER[@]}"
    start_kafkafs
    cd "$M" || return
    topic t '{"0":[1,2],"1":[1,2]}'
    topic u '{"0":[1,3]}'
    topic __transaction_state '{"0":[1]}'
    at_once retention.ms=-1 min.insync.replicas=2 >>config/topics/t
    mkdir -p kafka-acl/{Topic,Group} $G
    at_once 'Allow Read * User:a' 'Allow Write * User:b' >>$F
    echo 'Allow Read * User:a' >>kafka-acl/Topic/u
    settle
    at_once 't 0 50' 't 1 60' >>$G/offsets
    settle
}

teardown() {
    cd / || return
    if mountpoint -q "$W/far"; then umount "$W/far"; fi
    end_cluster
}

remount() {
    cd /
    stop_kafkafs
    start_kafkafs "$@"
    cd "$M" || return
}
through_brokers() {
    mkdir "$W/far"
    "$KAFKAFS" "$@" "kafka://$(cat .state/bootstrap)" "$W/far"
    cd "$W/far" || return
}
# warnings_after N: the texts of the warnings after line N of .state/errors.
warnings_after() {
    tail -n "+$(($1 + 1))" .state/errors | grep -v ' /.state/settled: ' |
        sed -En 's/^\S+ WARN \S+: ([0-9a-f]{6} \(\S+\): |broker [0-9]+: )?//p'
}
# foretold SCRIPT: the write is held without a warning, and its line has once each warning that its confirmation gives.
foretold() {
    local seen line warning n=0
    cat .state/settled >/dev/null
    seen=$(wc -l <.state/errors)
    held '*' "$1"
    is "$(warnings_after "$seen")" '' "the warnings of the held write $1"
    line=$(<".state/held/$ID")
    confirm "$ID"
    cat .state/settled >/dev/null
    while read -r warning; do
        [[ $line == *"$warning"* && $line != *"$warning"*"$warning"* ]] || fail "'$line' must have once: $warning"
        n=$((n + 1))
    done < <(warnings_after "$seen")
    ((n > 0)) || fail "no warning for $1"
}
foretold_everywhere() {
    foretold 'echo "Deny Read * User:eve*" >>$F'
    foretold 'echo "Allow IdempotentWrite * User:c" >>$F'
    foretold 'echo "Allow Write * User:c" >>"kafka-acl/Topic/x*"'
    foretold 'echo "-Allow Read * User:a" >>kafka-acl/Topic/u'
    foretold 'echo 50 >.state/admin/throttle'
    foretold 'plan t 0 1 >admin/reassign_partitions'
    foretold 'mkdir brokers/topics/__transaction_state/partitions/1'
}

# bats test_tags=slow
@test "a held line has each warning of its write on a hosted cluster" {
    remount -o confirm=all
    foretold_everywhere
    foretold 'echo log.retention.mss=5 >>config/brokers/1'
    foretold 'echo segment.ms=5 >config/topics/t'
    foretold 'store_config topics/absent segment.ms=5'
    foretold 'put brokers/topics/absent "{\"partitions\":1,\"replication_factor\":1}"'
    foretold 'at_once retention.ms=5 message.timestamp.difference.max.ms=9 >>config/topics/u'
    foretold 'echo message.format.version=0.10.0 >>config/topics/t'
}

# bats test_tags=slow
@test "a held line has each warning of its write on kafka://" {
    through_brokers -o confirm=all
    foretold_everywhere
    kill_broker 3
    foretold 'mkdir admin/delete_topics/u'
}

@test "a held line escapes the characters that reverse the direction of text, also in its path" {
    local group=$'.state/groups/a\xe2\x80\xaeb'
    remount -o confirm=all
    mkdir "$group"
    held '.state/groups/a?xe2?x80?xaeb/offsets: *' 'echo "t 0 5" >>$group/offsets'
}

@test "a warning alone holds nothing" {
    remount -o confirm
    echo 'Allow Read * User:eve*' >>$F
    echo 50 >.state/admin/throttle
    holds
    is "$(warnings_after 0 | grep -c 'matches nobody\|hardly advance')" 2
}

@test "each way to remove the last ACL entry says that the resource opens" {
    local write
    remount -o confirm,noguard
    for write in 'echo "-Allow Read * User:a" >>' 'acls >'; do
        held '*afterwards no entry allows Read, and the file has no entries; would warn: * opens the resource *' \
            "$write kafka-acl/Topic/u"
    done
}

@test "the line at which a writer stops says what the file is afterwards" {
    remount -o confirm=all
    held '*; afterwards no entry allows Read, and the file has 1 entry: Allow Write ? User:b; covers 1 line' \
        'printf "%s\n" "-Allow Read * User:a" "Allow Read * User:new" >>$F'
    held '*; afterwards the file has 2 entries: Allow Read ? User:new, Allow Write ? User:b; covers 2 lines' \
        'at_once "-Allow Read * User:a" "Allow Read * User:new" >>$F'
    held '*; afterwards the file has 1 key: segment.ms=1' \
        'printf "%s\n" segment.ms=1 flush.ms=2 >config/topics/u'
    held '*t-0 50 -> 70; afterwards the file still has t-1 at 60' \
        'printf "%s\n" "t 0 70" "t 1 70" >$G/offsets'
}

@test "confirm=all says what a write does where the values do not show it" {
    echo 'Allow All * User:a' >>kafka-acl/Group/g
    remount -o confirm=all
    settle
    held '*; afterwards no entry allows anything, *' 'echo "-Allow All * User:a" >>kafka-acl/Group/g'
    held '*t-0 50 -> 50; sets the metadata string of 1 offset' 'echo "t 0 50 metadata=x" >>$G/offsets'
    held '*removes controller; the brokers then elect a controller again' 'rm controller'
}

@test "a line is whole in .state/errors, unless it is too long for that file" {
    local lines=() i
    remount -o confirm
    for i in {1..60}; do lines+=("Allow Read * User:reader$i"); done
    held '*' 'at_once "${lines[@]}" "Deny Read * User:eve*" >>$F'
    reason 'User:eve* is denied Read'
    reason 'matches nobody'
    reason "covers 61 lines. To apply it: echo $ID"
    printf 'Deny Read * User:%0200d\n' {1..200} >"$W/entries"
    held '*; covers 200 lines' 'cat "$W/entries" >>$F'
    reason "... The rest is in .state/held/$ID. To apply it: echo $ID"
}

@test "messages that get too old while the write waits are counted" {
    remount -o confirm
    echo "t * 0 100 $(date -ud '50 minutes ago' +%FT%TZ)" >.state/topics/t/offsets
    held '*up to 200 of 200 messages expire; *' 'echo retention.ms=3600000 >>config/topics/t'
    held '*up to 0 of 200 messages expire within 15 minutes; *' 'echo retention.ms=4200000 >>config/topics/t'
}

@test "a rewind says how many messages are read again" {
    remount -o confirm=all
    held '*: g reads up to 40 messages again; t-0 50 -> 10' 'echo "t 0 10" >>$G/offsets'
    echo 't * 5 65 -' >.state/topics/t/offsets || confirm "$(grep -l stages .state/held/* | xargs basename)"
    held '*: g reads up to 100 messages again; *' 'echo "t * earliest" >>$G/offsets'
    held '*: g can skip up to 3 messages; g reads up to 10 messages again; *' 'at_once "t 0 53" "t 1 50" >>$G/offsets'
    held '*; g reads up to 45 messages again; t-0 50 -> *' 'echo "t 0 none" >>$G/offsets'
    held '*; g reads up to 100 messages again' 'rmdir $G'
}

# There is no broker 9, so moves to it keep running.
@test "a cancel says which moves end, and a plan that is written again what it takes over" {
    local both='{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,9]},{"topic":"t","partition":1,"replicas":[1,9]}]}'
    echo 5M >.state/admin/throttle
    plan t 0 1,9 >admin/reassign_partitions
    settle
    remount -o confirm=all
    settle
    held '*: takes over the running moves of t-0; would warn: this mount takes over the throttle * rate 5*' \
        'plan t 0 1,9 >admin/reassign_partitions'
    rm ".state/held/$ID"
    held '*would warn: a broker has one rate, * the throttled moves that this mount did not start: t-0*' \
        'echo 6M >.state/admin/throttle'
    rm ".state/held/$ID"
    foretold 'plan t 0 1,9 >admin/reassign_partitions'
    plan t 0 1,9 >admin/reassign_partitions
    held '*; ends the running move of t-0*' 'plan t 0 1,2 >admin/reassign_partitions'
    held '*' 'echo 1 >.state/admin/max_moves'
    confirm "$ID"
    held '*' "echo '$both' >admin/reassign_partitions"
    confirm "$ID"
    held '*: cancels the reassignment; t-0 *; ends the running move of t-0; drops the waiting moves of t-1' \
        'rm admin/reassign_partitions'
}

# plan_for TOPIC PARTITIONS JQ: a plan whose targets are what the filter makes of each partition's number.
plan_for() {
    jq -cn --arg t "$1" "{version: 1, partitions: [range($2) | {topic: \$t, partition: ., replicas: ($3)}]}"
}
wide_topic() {
    topic w "$(jq -cn '[range(12) | {(tostring): [1, 2]}] | add')"
    echo min.insync.replicas=2 >>config/topics/w
    settle
}
# The partitions that the held line names.
named() { grep -oE '\bw-[0-9]+' ".state/held/$ID" | awk '!seen[$0]++' | xargs; }

@test "a plan's line begins with its totals, and names five partitions, first those that lose replicas" {
    wide_topic
    remount -o confirm=all
    plan_for w 12 'if . > 9 then [1] else [1, 3] end' >"$W/plan"
    held '*: reassigns 12 partitions, 2 with a lower replication factor; copies 10 replicas *; w-10 *; and 7 more; would warn: 2 partitions will have fewer replicas*' \
        'cat "$W/plan" >admin/reassign_partitions'
    is "$(named)" 'w-10 w-11 w-0 w-1 w-2'
    confirm "$ID"
    settle
    is "$(assigned w 9) $(assigned w 11)" '1,3 1'
}

@test "a cancel names the moves of other clients first, and counts them apart" {
    wide_topic
    echo paused >.state/brokers/3/replication
    plan_for w 12 '[1, 3]' | jq -c '.partitions |= .[5:]' >admin/reassign_partitions
    settle
    through_brokers -o confirm=all
    plan_for w 5 '[1, 3]' >"$W/plan"
    held '*reassigns 5 partitions*' 'cat "$W/plan" >admin/reassign_partitions'
    confirm "$ID"
    held "*: cancels the reassignment of 12 partitions; *another client's move*; and 7 more, of which other clients are moving 2; *" \
        'rm admin/reassign_partitions'
    [[ $(named) != *w-[0-4]\ * ]]
    is "$(named | wc -w)" 5
}

@test "offsets, records and elections name five partitions, first those that lose the most" {
    wide_topic
    at_once 'w * 0 10 -' 'w 11 0 500 -' >.state/topics/w/offsets
    remount -o confirm=all,noguard
    held '*: g can skip up to 610 messages; w-11 none -> 500, * and 7 more partitions' "echo 'w * latest' >>$G/offsets"
    is "$(named)" 'w-11 w-0 w-1 w-2 w-3'
    held '*; afterwards the file still has 2 other offsets' "echo 'w * latest' >$G/offsets"
    held '*: deletes up to 610 messages *; start w-11 0 -> 500, * and 7 more partitions' "echo 'w * latest' >.state/admin/delete_records"
    held '*: elects the preferred leaders of 12 partitions: w-0, * and 7 more' 'plan_for w 12 "[1, 2]" >admin/preferred_replica_election'
}

@test "keys, values, ACL entries and deleted topics are never cut" {
    local n list
    for n in {1..30}; do topic "d$n" '{"0":[1]}'; done
    remount -o confirm=all
    list=$(seq -f '%g:1' -s, 100)
    held "* -> $list" "echo leader.replication.throttled.replicas=$list >>config/topics/u"
    held '*: removes 0 and adds 30 entries; *has 32 entries: *' "printf 'Allow Read * User:n%s\\n' {1..30} | cat >>$F"
    is "$(reasons . | grep -o 'User:n[0-9]*' | wc -l)" 60
    jq -cn '{version: 1, topics: ([range(1; 31) | "d\(.)"])}' >"$W/list"
    held '*: deletes 30 topics with *' 'cat "$W/list" >admin/delete_topics/.data'
    is "$(reasons . | grep -oE 'deletes d[0-9]+ ' | wc -l)" 30
}

@test "values have units and defaults, and only some lines say what the file has afterwards" {
    remount -o confirm=all
    held '*: compression.type producer (default) -> zstd' 'echo compression.type=zstd >>config/topics/u'
    held '*: segment.bytes 1073741824 (1 GiB, default) -> 50000000 (50 MB)' 'echo segment.bytes=50000000 >>config/topics/u'
    held '*: producer_byte_rate unset -> 1048576 (1 MiB/s)' 'echo producer_byte_rate=1048576 >>config/clients/app'
    held '*: none -> 50M (50 MB/s)' 'echo 50M >.state/admin/throttle'
    held '* (15 minutes); afterwards the file has 1 key: segment.ms=900000' 'echo segment.ms=900000 >config/topics/u'
    held '*; afterwards the file has 2 keys: *; covers 2 lines' 'at_once flush.ms=1 flush.messages=2 >>config/topics/u'
}

@test "a topic's default is shown only if its brokers agree" {
    echo compression.type=lz4 >>config/brokers/3
    remount -o confirm=all
    held '*: compression.type unset -> zstd' 'echo compression.type=zstd >>config/topics/u'
    held '*: compression.type producer (default) -> zstd' 'echo compression.type=zstd >>config/topics/t'
}

@test "a deletion says that an empty topic once had messages, and is stale if an idle topic is written again" {
    echo 'u 0 70 70 -' >.state/topics/u/offsets
    echo 'u 0 70' >>$G/offsets
    echo "t * 0 5 $(date -ud '23 days ago' +%FT%TZ)" >.state/topics/t/offsets
    remount -o confirm
    held '*deletes u with 0 messages (it once had up to 70)*' 'mkdir admin/delete_topics/u'
    held '*deletes t with up to 10 messages*(23 days ago)*' 'mkdir admin/delete_topics/t'
    echo "t 1 0 505 $(date -u +%FT%TZ)" >.state/topics/t/offsets
    refused "$EBUSY" confirm "$ID"
    reason 'the end offsets of topic t'
    # Whoever deletes a topic that is being written knows that more can come.
    held '*deletes t with up to 510 messages*' 'mkdir admin/delete_topics/t'
    echo "t 1 0 600 $(date -u +%FT%TZ)" >.state/topics/t/offsets
    confirm "$ID"
    settle
    gone t
}
