# What the lines of held writes say: each warning, the result, and the counts.
# shellcheck disable=SC2016 # held evaluates its script
load ../lib/mount
load ../lib/held

F=kafka-acl/Topic/t
G=.state/groups/g

setup() {
    new_cluster authorizer.class.name=kafka.security.authorizer.AclAuthorizer
    start_kafkafs
    cd "$M" || return
    topic t '{"0":[1,2],"1":[1,2]}'
    topic u '{"0":[1,3]}'
    topic __transaction_state '{"0":[1]}'
    at_once retention.ms=-1 min.insync.replicas=2 >>config/topics/t
    mkdir -p kafka-acl/{Topic,Group} $G
    at_once 'Allow Read * User:a' 'Allow Write * User:b' >>$F
    echo 'Allow Read * User:a' >>kafka-acl/Topic/u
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
    tail -n "+$(($1 + 1))" .state/errors | sed -En 's/^\S+ WARN \S+: ([0-9a-f]{6} \(\S+\): |broker [0-9]+: )?//p'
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
    foretold 'echo "Deny Read * user:eve" >>$F'
    foretold 'echo "Allow Read example.org User:c" >>$F'
    foretold 'echo "Allow Write * User:c" >>"kafka-acl/Topic/x*"'
    foretold 'echo "-Allow Read * User:a" >>kafka-acl/Topic/u'
    foretold 'echo 50 >.state/admin/throttle'
    foretold 'plan t 0 1 >admin/reassign_partitions'
    foretold 'plan t 1 2,1 | jq -c ".throttle = 5" >admin/reassign_partitions'
    foretold 'mkdir brokers/topics/__transaction_state/partitions/1'
}

@test "a held line has each warning of its write on a hosted cluster" {
    remount -o confirm=all
    foretold_everywhere
    foretold 'echo log.retention.mss=5 >>config/brokers/1'
    foretold 'echo segment.ms=5 >config/topics/t'
    foretold 'echo segment.ms=5 >config/topics/absent'
    foretold 'put brokers/topics/absent "{\"partitions\":1,\"replication_factor\":1}"'
    foretold 'at_once retention.ms=5 message.timestamp.difference.max.ms=9 >>config/topics/u'
    foretold 'echo message.format.version=0.10.0 >>config/topics/t'
    foretold 'mkdir admin/delete_topics/nothing'
    foretold 'plan nothing 0 1 >admin/preferred_replica_election'
}

@test "a held line has each warning of its write on kafka://" {
    through_brokers -o confirm=all
    foretold_everywhere
    kill_broker 3
    foretold 'mkdir admin/delete_topics/u'
}

@test "a warning alone holds nothing" {
    remount -o confirm
    echo 'Allow Read * user:eve' >>$F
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
    held '*; afterwards the file has 1 key: segment.ms=1; covers 1 line' \
        'printf "%s\n" segment.ms=1 flush.ms=2 >config/topics/u'
    held '*t-0 50 -> 70; afterwards the file still has t-1 at 60; covers 1 line' \
        'printf "%s\n" "t 0 70" "t 1 70" >$G/offsets'
}

@test "confirm=all says what a write does where the values do not show it" {
    echo 'Allow All * User:a' >>kafka-acl/Group/g
    remount -o confirm=all
    settle
    held '*; afterwards no entry allows anything, *' 'echo "-Allow All * User:a" >>kafka-acl/Group/g'
    held '*t-0 50 -> 50; sets the metadata string of 1 offset; *' 'echo "t 0 50 metadata=x" >>$G/offsets'
    held '*removes controller; the brokers then elect a controller again' 'rm controller'
}

@test "a long line keeps its loss and its warning in .state/errors" {
    local lines=() i
    remount -o confirm
    for i in {1..60}; do lines+=("Allow Read * User:reader$i"); done
    held '*' 'at_once "${lines[@]}" "Deny Read * user:eve" >>$F'
    reason 'user:eve is denied Read'
    reason 'matches nobody'
    reason "covers 61 lines... The rest is in .state/held/$ID"
}

@test "messages that get too old while the write waits are counted" {
    remount -o confirm
    echo "t * 0 100 $(date -ud '50 minutes ago' +%FT%TZ)" >.state/topics/t/offsets
    held '*up to 200 of 200 messages expire; *' 'echo retention.ms=3600000 >>config/topics/t'
    held '*up to 0 of 200 messages expire within 15 minutes; *' 'echo retention.ms=4200000 >>config/topics/t'
}

@test "a rewind says how many messages are read again" {
    remount -o confirm=all
    held '*: g reads up to 40 messages again; t-0 50 -> 10; *' 'echo "t 0 10" >>$G/offsets'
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
    held '*would warn: this does not apply to the running moves that this mount did not start: t-0*' \
        'echo 6M >.state/admin/throttle'
    foretold 'plan t 0 1,9 >admin/reassign_partitions'
    plan t 0 1,9 >admin/reassign_partitions
    held '*; ends the running move of t-0*' 'plan t 0 1,2 >admin/reassign_partitions'
    held '*' 'echo 1 >.state/admin/max_moves'
    confirm "$ID"
    held '*' "echo '$both' >admin/reassign_partitions"
    confirm "$ID"
    held '*; drops the waiting moves of t-1; cancels the reassignment; ends the running move of t-0' \
        'rm admin/reassign_partitions'
}
