# Groups, offsets and delete_records on kafka://, against hosted brokers with staged messages. offsets.bats has the forms
# of the lines, and tests/live has what depends on a real Kafka.
# bats file_tags=asan,tsan
# shellcheck disable=SC2016 # the scripts are evaluated later
load ../../lib/mount
load ../../lib/proxy
load ../../lib/held

ERANGE='Numerical result out of range' EIO='Input/output error'
G=.state/groups/g DAY=2020-12-01T00:00:00Z

# Topic t runs from 3 to 20 and from 0 to 5, and group g has read all of it.
setup() {
    new_cluster
    if [[ $BATS_TEST_DESCRIPTION == *'-o raw'* ]]; then start_hosted -o raw; else start_hosted; fi
    on_hosted topic t '{"0":[1,2],"1":[2,3]}'
    on_hosted settle
    stage "t 0 3 20 $DAY" "t 1 0 5 $DAY"
    given g 't * latest'
}
# shellcheck disable=SC2034 # start_kafkafs reads C
begin() {
    C=kafka://$(<"$H/.state/bootstrap")
    start_kafkafs -o "$1",refresh=0
    cd "$M" || return
}
on_hosted() { M=$H "$@"; }
stage() { at_once "$@" >"$H/.state/topics/t/offsets"; }
# given GROUP LINE...: another client commits these offsets.
given() {
    mkdir -p "$H/.state/groups/$1"
    at_once "${@:2}" >>"$H/.state/groups/$1/offsets"
}
commit() { at_once "$@" >>$G/offsets; }
trim() { at_once "$@" >.state/admin/delete_records; }
# These three tell what the hosted cluster has, so the mount under test does not judge itself.
stored() { cut -d' ' -f3 "$H/.state/groups/${1:-g}/offsets" | xargs; }
stored_groups() { (cd "$H/consumers" && echo *); }
starts() { cut -d' ' -f3 "$H/.state/topics/t/offsets" | xargs; }
# The mount names the parts of the tree that such brokers do not report.
no_errors() { is "$(grep -Ehv ' /(controller_epoch|kafka-acl.*|config/brokers/3): ' .state/errors "$H/.state/errors")" ''; }
# join GROUP: it gets the member app, which owns partition 1.
join() {
    mkdir -p "$H/consumers/$1"/{ids,owners/t}
    echo '{"version":1,"subscription":{"t":1}}' >"$H/consumers/$1/ids/app"
    put "$H/consumers/$1/owners/t/1" app-0
}

@test "groups read as on the hosted cluster, and one with a member is left alone" {
    local file
    given 'slow 50%25' 't 0 8'
    join g
    begin write
    is "$(<.state/tables/offsets)" $'g t 0 20 20 0\ng t 1 5 5 0\nslow%2050%25 t 0 8 20 12'
    is "$(cat $G/{state,members})" $'Stable\napp - - t-1'
    for file in tables/{groups,topics} topics/t/{groups,offsets} 'groups/slow 50%25'/{state,offsets,lag}; do
        is "$(<".state/$file")" "$(<"$H/.state/$file")" "$file"
    done
    no_errors
    refused "$EBUSY" commit 't 0 4'
    refused "$EBUSY" commit 't 0 none'
    refused "$EBUSY" rmdir $G
    reason 'has 1 member'
    is "$(stored)" '20 5'
}

@test "a lag of 0 is unknown while a partition or a subscribed topic has messages and no commit" {
    local mount
    on_hosted topic u '{"0":[1]}'
    given part 't 0 20'
    given behind 't 0 19'
    given wide 't * latest'
    join wide
    put "$H/consumers/wide/ids/app" '{"version":1,"subscription":{"t":1,"u":1,"absent":1}}'
    begin write
    for mount in "$H" "$M"; do
        is "$(cut -d' ' -f1,4 "$mount/.state/tables/groups" | xargs)" 'behind 1 g 0 part - wide 0'
        refused 'No data available' cat "$mount/.state/groups/part/lag"
    done
    reason 'no offset in t-1, which has messages'
    echo "u 0 0 1 $DAY" >"$H/.state/topics/u/offsets"
    refused 'No data available' cat "$H/.state/groups/wide/lag"
}

@test "positions are looked up and checked before any is sent" {
    local offset
    begin write
    commit 't * earliest'
    is "$(stored)" '3 0'
    commit 't 0 12' 't 1 latest'
    is "$(stored)" '12 5'
    commit 't 0 2020-12-01T09:00:01+09:00' 't 1 2020-11-30T19:00:00-05:00'
    is "$(stored)" '20 0'
    no_errors
    for offset in 2 21 -1; do
        refused "$ERANGE" commit 't 1 1' "t 0 $offset"
        reason 'runs from 3 to 20'
    done
    refused "$ENOENT" commit 't 1 1' 'typo * 1'
    refused "$EINVAL" eval 'printf "t 0 4\nt 1 1" | exact_dd bs=8 >$G/offsets'
    reason 'no newline'
    is "$(stored)" '4 0'
}

@test "groups are created and deleted, and undo restores what is still in range" {
    begin write
    mkdir .state/groups/{copy,unused}
    is "$(stored_groups)" g
    cp $G/offsets .state/groups/copy/offsets
    echo 't 0 none' >.state/groups/copy/offsets
    is "$(stored copy)" 5
    given g 't 1 1'
    stage "t 1 2 5 $DAY"
    rmdir $G .state/groups/unused
    is "$(stored_groups) $(ls .state/groups) $(ls "$H/brokers/topics")" 'copy copy t'
    no_errors
    cat .state/undo >"$W/undo"
    grep '# not undone: .* out of range: 1 in t-1' "$W/undo"
    run sh "$W/undo"
    [[ $output == *"some changes were not undone"* ]]
    is "$(stored_groups) $(stored)" 'g 20'
    commit 't * none'
    is "$(ls .state/groups)$(ls "$H/consumers")" ''
    mkdir .state/groups/a%2Fb
    echo 't 0 14' >.state/groups/a%2Fb/offsets
    is "$(<"$H/cluster/staged_groups/a%2Fb/offsets/t/0")" 14
}

@test "a confirmation skips no more than was shown" {
    begin confirm
    commit 't 0 5'
    held '*g can skip up to 15 messages; t-0 5 -> 20' 'commit "t * latest"'
    stage "t 0 3 24 $DAY"
    confirm "$ID"
    is "$(stored)" '20 5'
    held '*deletes group g with 2 offsets; g can skip up to 4 messages*' 'rmdir $G'
    given g 't 0 19'
    refused "$EBUSY" confirm "$ID"
    reason 'the offsets of group g'
    is "$(stored)" '19 5'
    held '*g can skip up to 5 messages*' 'rmdir $G'
    confirm "$ID"
    is "$(ls "$H/consumers")" ''
}

@test "delete_records checks every line, and spares what a group has not read" {
    local errno line why
    on_hosted topic compacted '{"0":[1]}'
    on_hosted topic __consumer_offsets '{"0":[1]}'
    on_hosted settle
    echo cleanup.policy=compact >>"$H/config/topics/compacted"
    echo "compacted 0 0 3 $DAY" >"$H/.state/topics/compacted/offsets"
    on_hosted settle
    begin write
    while IFS='|' read -r errno line why; do
        refused "${!errno}" trim 't 0 4' "$line"
        reason "$why"
    done <<'END'
ERANGE|t 1 6|runs from 0 to 5
ERANGE|t 1 -1|outside
ERANGE|t 1 2999-01-01T00:00:00Z|future
EINVAL|compacted 0 1|compact
EINVAL|__consumer_offsets 0 1|internal
END
    given slow 't 0 8'
    refused "$EBUSY" trim 't 0 9'
    reason 'group slow has not read up to 1 of'
    refused "$EBUSY" trim 't 1 1'
    reason 'in t-1'
    is "$(starts)" '3 0'
    trim 't 0 8'
    is "$(starts)" '8 0'
}

@test "a confirmed delete_records spares new messages, and a topic that was made again" {
    given slow 't 0 8'
    begin confirm,noguard
    held '*deletes up to 17 messages of 22 from topic t, *read by g, slow; * 3 -> 20*' 'trim "t 0 latest"'
    stage "t 0 3 23 $DAY"
    is "$(starts)" '3 0'
    confirm "$ID"
    is "$(starts)" '20 0'
    held '*t-1 0 -> 2*' 'trim "t 1 2"'
    on_hosted delete_topic t
    on_hosted settle
    on_hosted topic t '{"0":[1,2],"1":[2,3]}'
    on_hosted settle
    stage "t * 0 5 $DAY"
    refused "$EBUSY" confirm "$ID"
    reason 'the id of topic t'
    is "$(starts)" '0 0'
}

@test "groups stay listed while brokers stop, and when one starts that the mount does not know" {
    on_hosted kill_broker 1
    begin write
    commit 't 0 4'
    on_hosted start_broker 1
    is "$(ls .state/groups) $(echo brokers/ids/*)" 'g brokers/ids/2 brokers/ids/3'
    on_hosted kill_broker 2
    settle
    commit 't 0 5'
    is "$(stored) $(<$G/lag)" '5 5 15'
}

@test "with __consumer_offsets the groups follow its leaders, and none is hidden without an error" {
    given h 't 0 4'
    given i 't 0 5'
    on_hosted topic __consumer_offsets '{"0":[1],"1":[2],"2":[3,1]}'
    on_hosted settle
    begin write
    is "$(echo .state/groups/*)" '.state/groups/g .state/groups/h .state/groups/i'
    on_hosted kill_broker 3
    settle
    echo 't 0 6' >.state/groups/h/offsets
    is "$(stored h)" 6
    no_errors
    on_hosted kill_broker 2
    settle
    refused "$EIO" ls .state/groups
    reason '__consumer_offsets-1 has no leader'
}

@test "an invalid offset, which -o raw can store, fails the read, and the hosted cluster names it" {
    put_line "$H/consumers/g/offsets/t/1" soon
    begin write
    refused "$EIO" cat $G/offsets
    on_hosted reason '/consumers/g/offsets/t/1: this is not an offset'
}

@test "a listing frees what the mount and the kernel keep for a group that another client has deleted" {
    local gone kept before limit=$((SECONDS + 60))
    given h 't * latest'
    begin write
    before=$(stat -c %y $G/lag)
    exec {gone}<$G {kept}<.state/groups/h
    rmdir "$H/$G"
    is "$(ls .state/groups)" h
    # The kernel marks the names that it has dropped. A lookup would also drop this one, so there is none.
    until [[ $(readlink "/proc/self/fd/$gone") == *' (deleted)' ]]; do
        [ $SECONDS -lt $limit ] || fail "the kernel still has the name"
    done
    is "$(readlink "/proc/self/fd/$kept")" "$(realpath "$M")/.state/groups/h"
    exec {gone}<&- {kept}<&-
    given g 't * latest'
    settle
    [ "$(stat -c %y $G/lag)" != "$before" ] || fail "the mount has kept the time of the old group's file"
}
