# Staged members of a hosted group: how they are written, stored and judged.
load ../../lib/mount
load ../../lib/held

G=.state/groups/g

setup() {
    new_cluster
    start_kafkafs -o guard
    cd "$M" || return
    topic t '{"0":[1],"1":[2],"2":[3]}'
    topic my-topic '{"0":[1]}'
    settle
    mkdir $G
}
restart() {
    cd /
    stop_kafkafs
    start_kafkafs "$@"
    cd "$M" || return
    settle
}
stage() { at_once "$@" >$G/members; }
members() { paste -sd'|' $G/members; }
live() { XDG_STATE_HOME=$W/state "$KAFKAFS" -o write --run "kafka://$(<.state/bootstrap)" -- bash -ec "$1"; }

@test "a group with staged members is a running one, also to clients and after a new mount" {
    stage 'app-1 app /10.0.0.5 t-0,t-1'
    restart -o confirm
    is "$(<$G/state) $(members) $(<.state/topics/t/groups)" 'Stable app-1 app /10.0.0.5 t-0,t-1 g'
    is "$(live "cat $G/{state,members}")" $'Stable\napp-1 app /10.0.0.5 t-0,t-1'
    refused "$EBUSY" put_line $G/offsets 't 0 0'
    refused "$EBUSY" rmdir $G
    refused "$EBUSY" live "rmdir $G"
    held '*read by g (active)*' 'mkdir admin/delete_topics/t'
    refused "$EPERM" live "echo none >$G/members"
    is "$(<$G/state)" Stable
    stage none
    is "$(<$G/state) $(members)$(<.state/topics/t/groups)" 'Empty '
    echo 't 0 0' >$G/offsets
}

# abandon: the group has offsets in both topics, and its member reads only t.
abandon() {
    at_once 't 0 4' 'my-topic 0 5' >$G/offsets
    stage 'app-1 app /10.0.0.5 t-0'
}
commits() { cut -d' ' -f1-3 $G/offsets | paste -sd'|'; }

@test "an active group drops the offsets of a topic that it does not read, and undo waits for it to stop" {
    abandon
    restart -o confirm
    refused "$EBUSY" eval "at_once 'my-topic 0 none' 't 1 none' >$G/offsets"
    reason 'offsets: group g has 1 member and subscribes to topic t'
    held '*my-topic-0 5 -> none*only after its consumers stop*' "echo 'my-topic * none' >$G/offsets"
    is "$(commits)" 'my-topic 0 5|t 0 4'
    confirm "$ID"
    is "$(commits) $(<$G/state)" 't 0 4 Stable'
    cp .state/undo "$W/undo"
    refused 'stop its consumers first' sh "$W/undo"
    restart -o guard
    stage none
    sh "$W/undo"
    is "$(commits)" 'my-topic 0 5|t 0 4'
}

@test "so it does through kafka://" {
    abandon
    refused "$EBUSY" live "echo 't 0 none' >$G/offsets"
    live "echo 'my-topic 0 none' >$G/offsets"
    is "$(commits)" 't 0 4'
}

@test "a refusal says if earlier lines of the same command were applied" {
    abandon
    refused "$EBUSY" eval "{ echo 't 0 none'; echo 'my-topic 0 none'; } >$G/offsets"
    reason 'offsets: group g has 1 member'
    refused "$EBUSY" eval "{ echo 'my-topic 0 none'; echo 't 0 none'; } >$G/offsets"
    reason 'stopped after earlier lines were applied: group g has 1 member and subscribes to topic t'
    is "$(commits)" 't 0 4'
}

@test "a line replaces its member and takes its partitions, and other members stay" {
    stage 'a c h t-*' 'a-0 c h my-topic-0'
    stage 'b c h t-1'
    is "$(members)" 'a c h t-0,t-2|a-0 c h my-topic-0|b c h t-1'
    stage 'a-0 d i -' 'a c h t-1' 'a c h t-2'
    is "$(members) $(<.state/topics/my-topic/groups)" 'a c h t-2|a-0 d i -|b c h t-1 '
    stage 'x c h t-1' 'b c h t-1'
    is "$(members)" 'a c h t-2|a-0 d i -|b c h t-1|x c h -'
    stage 'y c h t-1' none 'a c h t-0'
    is "$(members)" 'a c h t-0'
}

@test "lines are taken in the forms that people and tools write" {
    printf '\xef\xbb\xbfa\tc\th\tt-0, t-1,\r\n\r\n# a comment\r\n"b", -, -,"t-2,my-topic-0"\r\n' | cat >$G/members
    is "$(members)" 'a c h t-0,t-1|b - - my-topic-0,t-2'
    printf '%s\n' 'none # all have stopped' 'team/app%20%25%00 #1 é t-0 t-0 # the first' '.. c h t-1' 'none c h -' >$G/members
    is "$(members)" '.. c h t-1|none c h -|team/app%20%25%00 #1 é t-0'
    is "$(<.state/errors)" ''
}

@test "what the file shows can be written back, and none also removes members that were written by hand" {
    mkdir -p consumers/g/{ids,owners/gone}
    echo '{"version":1,"subscription":{"t":1,"gone":1}}' >consumers/g/ids/old
    echo old-0 >consumers/g/owners/gone/0
    stage 'a c h t-0'
    cp $G/members "$W/saved"
    cp .state/settled "$W/zxid"
    cp "$W/saved" $G/members
    is "$(members) $(<.state/settled)" "a c h t-0|old - - gone-0 $(<"$W/zxid")"
    stage none
    is "$(<$G/state)" Empty
}

@test "one bad line refuses the whole write, and names its cause" {
    local errno line why
    mkdir brokers/topics/bare
    settle # Its warning would otherwise come two seconds later, among the reasons.
    while IFS='|' read -r errno line why; do
        refused "${!errno}" stage 'a c h t-0' "$line"
        reason "$why"
    done <<EOF
EINVAL|b c h|expected MEMBER CLIENT HOST TOPIC-PARTITION
EINVAL|b t-0|expected MEMBER CLIENT HOST TOPIC-PARTITION
EINVAL|None|or none to remove all
EINVAL|b c h # nothing|with - for no partitions
EINVAL|b c h t|"t" is not a partition such as orders-0
EINVAL|b c h my-topic|"my-topic" is not a partition
EINVAL|b c h t-0;t-1|is not a topic name
EINVAL|b c h t(0,1)|is not a partition
EINVAL|100% c h t-1|MEMBER must be UTF-8, with %25 for %
EINVAL|b,c-1 b,c h t-1,t-2|%2C for a comma
ENOENT|b c h t-3|topic t has no partition 3
ENOENT|b c h typo-0|topic typo does not exist
ENOENT|b c h bare-*|topic bare has no partitions yet
EOF
    refused "$ENOENT" put_line .state/groups/typo/members 'a c h t-0'
    is "$(<$G/state)$(ls consumers)" Empty
}

@test "confirm=all holds new members, and their removal" {
    restart -o confirm=all
    mkdir $G
    held "$G/members: stages 1 member of group g" "stage 'a c h t-0'"
    is "$(<$G/state)" Empty
    confirm "$ID"
    stage 'a c h t-0'
    held "$G/members: removes the members of group g" 'stage none'
    is "$(<$G/state)" Stable
}

@test "one write cannot assign more than a million partitions" {
    echo '{"partitions":100}' >brokers/topics/wide
    mkdir .state/groups/many
    echo "m c h $(printf 'wide-*,%.0s' {1..10001})" >"$W/line"
    refused "$EFBIG" cp "$W/line" .state/groups/many/members
    reason 'at most 1000000 partitions'
    is "$(<.state/groups/many/members)" ''
    echo 'm c h wide-*,wide-*' >.state/groups/many/members
    grep -q wide-99 .state/groups/many/members
}
