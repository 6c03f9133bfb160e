# Staged offsets and sizes on a hosted cluster: how they are written, stored and judged.
# bats file_tags=asan
# shellcheck disable=SC2016 # the scripts are evaluated later
load ../../lib/mount
load ../../lib/held

ERANGE='Numerical result out of range' EIO='Input/output error'
OFFSETS=.state/topics/t/offsets SIZES=.state/tables/replicas G=.state/groups/g DAY=2020-12-01T00:00:00Z

setup() {
    new_cluster
}
# begin OPTION...: nothing is staged yet, in the topics t and plain.
begin() {
    start_kafkafs "$@"
    cd "$M" || return
    topic t '{"0":[1,2],"1":[2,3]}'
    topic plain '{"0":[1]}'
    settle
}
restart() {
    cd /
    stop_kafkafs
    start_kafkafs "$@"
    cd "$M" || return
    settle
}
stage() { at_once "$@" >$OFFSETS; }
size() { at_once "$@" >$SIZES; }
commit() { at_once "$@" >>$G/offsets; }
trim() { at_once "$@" >.state/admin/delete_records; }
ranges() { cut -d' ' -f3,4 $OFFSETS | xargs; }
# sizes: PARTITION:BROKER=BYTES of topic t.
sizes() { awk '$1 == "t" { print $2 ":" $3 "=" $4 }' $SIZES | xargs; }
move() {
    plan "$@" >admin/reassign_partitions
    settle
}

@test "staged values show in every file, and no log dir changes" {
    begin
    find "$D" -type f -printf '%p %s %T@\n' | sort >"$W/files"
    stage "t * 10 100 $DAY" 't 1 5 7 2020-12-02T01:00:00+01:00'
    size 't * * 1000' 't 1 3 400'
    mkdir $G
    commit 't 0 40'
    is "$(<$OFFSETS)" "t 0 10 100 $DAY"$'\nt 1 5 7 2020-12-02T00:00:00Z'
    is "$(sizes) $(<.state/topics/t/size)" '0:1=1000 0:2=1000 1:2=1000 1:3=400 3400'
    is "$(<.state/tables/topics)" $'plain 0 0 - 0\nt 3400 92 2020-12-02T00:00:00Z 1'
    is "$(<.state/tables/offsets) $(<$G/lag)" 'g t 0 40 100 60 60'
    is "$(cut -d' ' -f2 .state/tables/disks | xargs)" '1000 2000 400'
    find "$D" -type f -printf '%p %s %T@\n' | sort | diff "$W/files" -
    is "$(<.state/errors)" ''
}

@test "lines are taken in the forms that people and tools write, and a later one wins" {
    begin
    printf '\xef\xbb\xbft\t0\t1\t2\t-\r\n\r\n# a comment\r\n"t", 1, 3, 4, -\r\n' | cat >$OFFSETS
    is "$(ranges)" '1 2 3 4'
    echo 't 0 0 9223372036854775807 - # a comment' >>$OFFSETS
    stage 't 1 - - -'
    is "$(ranges)" '0 9223372036854775807 3 4'
    stage 't * 1 1 -' 't 0 2 2 -' 't * 3 3 -' 't 1 4 4 -'
    is "$(ranges)" '3 3 4 4'
    size 't * 2 7' 't 0 1 -' 'hidden - - -'
    is "$(sizes)" '0:1=0 0:2=7 1:2=7 1:3=0'
    size 't 0 1 5' 't 0 * 0' 't 1 * 8'
    is "$(sizes)" '0:1=0 0:2=0 1:2=8 1:3=8'
    is "$(<.state/errors)" ''
    refused "$EINVAL" size 't 0 1 5 GB'
    reason 'a number has no unit'
}

@test "what the files show can be written back, and changes nothing" {
    begin
    stage 't * 10 100 2020-12-01T00:00:00.250Z'
    size 't 0 * 1000'
    grep -r . brokers/topics/*/staged >"$W/before"
    cp $OFFSETS $SIZES "$W"
    cp "$W/offsets" $OFFSETS
    cp "$W/replicas" $SIZES
    grep -r . brokers/topics/*/staged | diff "$W/before" -
    is "$(<.state/errors)" ''
}

@test "one bad line refuses the whole write, and names its cause" {
    local errno write line why
    begin
    mkdir brokers/topics/bare
    settle # Its warning would otherwise come two seconds later, among the reasons.
    while IFS='|' read -r errno write line why; do
        if [ "$write" = stage ]; then
            refused "${!errno}" stage 't 0 1 2 -' "$line"
        else
            refused "${!errno}" size 't 0 1 2' "$line"
        fi
        reason "$why"
    done <<EOF
EINVAL|stage|t 1 0 500|expected TOPIC PARTITION START END LAST_WRITE
EINVAL|stage|t 1 9 8 -|START 9 is after END 8
EINVAL|stage|t 1 -1 8 -|START must be a whole number
EINVAL|stage|t 1 - 8 -|START must be a whole number
EINVAL|stage|t 1 0 9223372036854775808 -|END must be a whole number
EINVAL|stage|t 1 0 8 yesterday|is not a time
EINVAL|stage|t 1 0 8 2020-12-01T00:00:00|has no zone
EINVAL|stage|t 1 0 8 1969-12-31T00:00:00Z|years 1970 to 9999
EINVAL|stage|t admin brokers 0 8 -|needs quotes in a shell
EINVAL|stage|plain 0 0 8 -|this is the file of topic t, but a line names plain
ENOENT|stage|t 2 0 8 -|topic t has no partition 2
EINVAL|size|t 1 1000|expected TOPIC PARTITION BROKER BYTES
EINVAL|size|t 1 2 5G|BYTES must be a whole number
EINVAL|size|t 1 two 5|is not a broker id
ENOENT|size|t 1 1 5|broker 1 has no replica of t-1
ENOENT|size|t * 4 5|broker 4 has no replica of topic t
ENOENT|size|none * * 5|topic none does not exist
ENOENT|size|bare * * 5|topic bare has no partitions yet
EOF
    [ ! -e brokers/topics/t/staged ]
}

@test "positions in a staged topic are checked and looked up, and other topics stay unchecked" {
    begin
    stage "t 0 10 100 $DAY"
    mkdir $G
    refused "$ERANGE" commit 't 0 101'
    reason 'runs from 10 to 100'
    refused "$ERANGE" commit 't 0 9'
    refused "$ERANGE" commit 't 1 1'
    commit 'plain 0 5000' "t 0 $DAY"
    is "$(cut -d' ' -f3 $G/offsets | xargs)" '5000 10'
    commit 't 0 2020-12-01T00:00:00.001Z'
    is "$(<consumers/g/offsets/t/0)" 100
}

@test "delete_records raises the start, under the guard and the cleanup policy" {
    begin -o guard
    stage "t * 10 100 $DAY"
    size 't * * 1000'
    mkdir $G
    commit 't 0 70' 't 1 40'
    refused "$EBUSY" trim 't * 60'
    reason 'group g has not read up to 20 of these messages in t-1'
    refused "$ERANGE" trim 't 0 101'
    trim 't 0 60' 't 1 5'
    is "$(ranges) $(<.state/topics/t/size)" '60 100 10 100 4000'
    grep 'deleted messages cannot be restored.*t-0 10 -> 60' .state/undo
    echo cleanup.policy=compact >>config/topics/t
    refused "$EINVAL" trim 't 0 65'
    reason 'which has cleanup.policy=compact'
    is "$(ranges)" '60 100 10 100'
}

@test "held lines count staged messages, and say that those of other topics are not counted" {
    begin -o confirm
    stage "t * 10 100 $DAY"
    size 't * * 1000' 'plain 0 1 7'
    mkdir $G
    commit 't * earliest'
    held "*deletes t with up to 180 messages, 4000 bytes (4 kB) in all replicas, last write $DAY (* years ago), read by g" \
        'mkdir admin/delete_topics/t'
    held '*deletes plain with any messages (a hosted cluster does not count them), 7 bytes in all replicas, read by no group' \
        'mkdir admin/delete_topics/plain'
    held '*g can skip up to 30 messages; t-1 10 -> 40*' 'commit "t 1 40"'
    confirm "$ID"
    held "*deletes up to 20 messages of 180 from topic t, which has 4000 bytes (4 kB) in all replicas, last write $DAY (* ago); read by g; start t-1 10 -> 30*" \
        'trim "t 1 30"'
    confirm "$ID"
    is "$(ranges)" '10 100 30 100'
    held '*up to 160 of 160 messages expire; the last message expires at once; read by g*' 'echo retention.ms=1000 >>config/topics/t'
    confirm "$ID"
    settle
    is "$(ranges)" '10 100 30 100'
    stage "t 0 10 100 $(date -ud tomorrow +%FT%TZ)"
    held '*up to 70 of 160 messages expire within 15 minutes; the last message expires *; read by g*' 'echo retention.ms=999 >>config/topics/t'
}

@test "a topic that is staged as empty is deleted without being held" {
    begin -o confirm
    held '*any messages*' 'mkdir admin/delete_topics/t'
    stage 't * 7 7 -'
    mkdir admin/delete_topics/t
    settle
    gone t
}

@test "below min.insync.replicas, a count of staged messages is a lower bound" {
    begin -o confirm
    echo min.insync.replicas=2 >>config/topics/t
    stage "t * 0 5 $DAY"
    size 't * * 10'
    kill_broker 3
    held '*deletes t with at least 10 messages, size unknown*' 'mkdir admin/delete_topics/t'
}

@test "confirm=all holds a write that stages something new" {
    start_kafkafs
    topic t '{"0":[1,2],"1":[2,3]}'
    settle
    restart -o confirm=all
    held '.state/topics/t/offsets: stages the offsets of 2 partitions*' 'stage "t * 1 2 -"'
    is "$(ranges)" '0 0 0 0'
    confirm "$ID"
    stage 't * 1 2 -'
    is "$(ranges)" '1 2 1 2'
    holds
}

moves_keep_sizes() {
    size 't 0 1 100' 't 0 2 900'
    echo paused >.state/brokers/3/replication
    move t 0 3,1
    is "$(<.state/tables/moves)" 't 0 3 0 100'
    echo running >.state/brokers/3/replication
    settle
    is "$(sizes)" '0:1=100 0:3=100 1:2=0 1:3=0'
    move t 0 2
    is "$(sizes)" '0:2=100 1:2=0 1:3=0'
}

@test "a replica that a move adds gets its leader's size, also on a broker that had it before" {
    begin
    moves_keep_sizes
}

@test "so it does with the rules of a live mount" {
    begin -o guard
    moves_keep_sizes
}

@test "in a raw mount, an added replica gets the largest size" {
    begin
    size 't 0 1 100' 't 0 2 900'
    restart -o raw
    move t 0 3
    is "$(sizes)" '0:3=900 1:2=0 1:3=0'
}

@test "balance_bytes weighs staged sizes, and a staged disk fills with them" {
    begin -o guard
    topic wide '{"0":[1],"1":[1],"2":[1]}'
    settle
    is "$(field .state/plans/balance_bytes '.partitions | length')" 0
    size 'wide * * 3000'
    cp .state/plans/balance_bytes "$W/plan"
    is "$(jq -c '[.partitions[].replicas[]] | sort' "$W/plan")" '[2,3]'
    mkdir -p cluster/staged_disks/2
    put cluster/staged_disks/2/0 '10000 8000'
    restart -o confirm
    size 't 0 2 500'
    grep '^2 500 1500 10000 ' .state/tables/disks
    held '*broker 2*1500*' 'plan wide 0 2 >admin/reassign_partitions'
}

@test "staged values outlast the mount, are in dumps and clones, and go with their topic" {
    local copy
    begin
    stage "t * 10 100 $DAY"
    size 't * * 1000'
    cd /
    stop_kafkafs
    "$KAFKAFS" --check "$C" >"$W/report"
    run -1 grep staged "$W/report"
    "$KAFKAFS" --dump "$C" >"$W/dump"
    "$KAFKAFS" --clone "$W/dump" "$W/clone"
    "$KAFKAFS" --load "$W/loaded" <"$W/dump"
    for copy in clone loaded; do
        "$KAFKAFS" --dump "$W/$copy" | sed -n 's|^\(.*/staged/.*/1\) .* data=|\1 |p' >"$W/values"
        is "$(<"$W/values")" $'/brokers/topics/t/staged/offsets/1 10 100 1606780800000\n/brokers/topics/t/staged/sizes/1 2:1000 3:1000'
    done
    start_kafkafs
    cd "$M"
    settle
    is "$(grep '^t ' .state/tables/topics)" "t 4000 180 $DAY 0"
    delete_topic t
    settle
    gone t
    topic t '{"0":[1]}'
    settle
    is "$(grep '^t ' .state/tables/topics)" 't 0 0 - 0'
}

@test "a copy of a topic's directory has its staged values, also under the guards" {
    begin -o guard
    stage "t * 10 100 $DAY"
    cp -r brokers/topics/t brokers/topics/copy
    settle
    is "$(grep '^copy ' .state/tables/topics)" "copy 0 180 $DAY 0"
    refused "$EPERM" rm -r brokers/topics/t
    is "$(ranges)" '10 100 10 100'
}

@test "a value that is damaged or has no leader is unknown, not 0" {
    begin
    stage "t * 10 100 $DAY"
    size 't * * 1000'
    put brokers/topics/t/staged/offsets/0 '100 10 -1'
    put brokers/topics/t/staged/sizes/0 '1:1000 2'
    is "$(ranges) $(sizes)" '- - 10 100 0:1=- 0:2=- 1:2=1000 1:3=1000'
    refused "$EIO" cat .state/topics/t/size
    reason 'the staged sizes of t-0 are invalid'
    stage "t 0 1 2 $DAY"
    size 't 0 * 3'
    is "$(ranges) $(<.state/topics/t/size)" '1 2 10 100 2006'
    mkdir -p cluster/staged_disks/1
    put cluster/staged_disks/1/0 damaged
    grep '^1 3 - - ' .state/tables/disks
    kill_broker 2
    kill_broker 3
    is "$(ranges)" '1 2 - -'
}

@test "messages without a staged size may all be beyond retention.bytes" {
    begin -o confirm
    stage "t * 0 5 $DAY"
    size 't 0 * 10'
    held '*up to 5 of 10 messages expire now, and more as partitions grow;*' 'echo retention.bytes=1000 >>config/topics/t'
}

@test "adopted messages cannot be staged, and no earlier staged value hides them" {
    begin
    stage 't * 0 0 -'
    size 't * * 1000'
    cd /
    stop_kafkafs
    echo message >"$D/1/t-0/00000000000000000000.log"
    start_kafkafs -o adopt,confirm
    cd "$M"
    settle
    is "$(ranges) $(sizes)" '- - 0 0 0:1=8 0:2=0 1:2=1000 1:3=1000'
    held '*deletes t with an unknown number of messages*' 'mkdir admin/delete_topics/t'
    refused "$EPERM" stage 't * 0 5 -'
    reason 't-0 may hold adopted messages'
    refused "$EPERM" size 't 0 2 5'
    refused "$EPERM" trim 't 0 1'
    cp $SIZES "$W"
    cp "$W/replicas" $SIZES
    stage 't 1 0 5 -'
    is "$(ranges) $(<"$D/1/t-0/00000000000000000000.log")" '- - 0 5 message'
}
