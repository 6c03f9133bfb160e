# Writes under .state/groups and .state/admin/delete_records on a hosted cluster. tests/live has them on real Kafka.
# shellcheck disable=SC2016 # the scripts are evaluated later
load ../../lib/mount
load ../../lib/held

ERANGE='Numerical result out of range'
G=.state/groups/g

# begin OPTION...: group g has the offsets 5 and 6 in topic t.
begin() {
    start_kafkafs "$@"
    cd "$M" || return
    topic t '{"0":[1],"1":[2]}'
    mkdir -p consumers/g/offsets/t
    put consumers/g/offsets/t/0 5
    put consumers/g/offsets/t/1 6
    settle
}
setup() {
    new_cluster
}
offsets() { cut -d' ' -f3 "${1:-$G}/offsets" | xargs; }
write() { at_once "$@" >>$G/offsets; }

@test "lines set offsets, in every form that people and tools write" {
    begin
    cp $G/offsets "$W/saved"
    write 't 0 7'
    is "$(offsets) $(cat consumers/g/offsets/t/0)" "7 6 7"
    write 't * 9' 't 1 10' 't 0 -' '' '# t 0 1'
    is "$(offsets)" "9 10"
    printf '\xef\xbb\xbft\t0\t11\r\n"t",1,12\r\n' | cat >$G/offsets
    is "$(offsets)" "11 12"
    write 't 0 2026-12-26T09:00:00+01:00' 't 1 none'
    is "$(offsets)" 0
    cp "$W/saved" $G/offsets
    is "$(offsets)" "5 6"
    cut -d' ' -f1-3 .state/topics/t/offsets >$G/offsets
    is "$(offsets) $(cat .state/errors)" "0 0 "
}

@test "a group takes its own lines from an export of several groups" {
    begin
    write '' 'other,t,0,1' 'g , t, 0, 7' '"g,""x",t,1,2' '"g","t",1,8' 'other,123,0,1'
    is "$(offsets)" "7 8"
    mkdir '.state/groups/g,"x'
    at_once '"g,""x",t,1,2' 'g,t,1,3' >'.state/groups/g,"x/offsets'
    is "$(offsets '.state/groups/g,"x')" 2
    refused "$EINVAL" write 'other,t,0,1'
    reason 'none is for group g'
    refused "$EINVAL" write 't,0,1' 't,x,1,1'
    refused "$EINVAL" write 'g,t,0,1' 'g,t,1,soon'
    reason '"soon" is not an offset'
    is "$(offsets)" "7 8"
    write 't,0,9,500,491' 't,1,8,,'
    is "$(offsets)" "9 8"
}

@test "four fields are an export, also if a topic is a number" {
    begin
    topic 123 '{"0":[1],"1":[2]}'
    topic 0 '{"0":[1],"1":[2]}'
    settle
    write 'other,123,0,1' 'g,123,1,7'
    is "$(cut -d' ' -f1-3 $G/offsets | xargs)" "123 1 7 t 0 5 t 1 6"
    refused "$EINVAL" write 'other,123,0,1'
    reason 'none is for group g'
    refused "$EINVAL" write 't,0,1,500'
    is "$(offsets)" "7 5 6"
}

@test "an export that arrives in blocks needs the group's lines in only one of them" {
    local size
    begin
    # Each line has 16 bytes, so blocks of 4,096 end with a line, and those of 3,001 do not.
    seq -f 'other%04g,t,0,1' 1024 >"$W/others"
    for size in 3001 4096; do
        { cat "$W/others"; echo "g,t,0,$size"; cat "$W/others"; } >"$W/export"
        dd if="$W/export" of=$G/offsets bs=$size status=none
        is "$(offsets)" "$size 6"
        refused "$EINVAL" exact_dd if="$W/others" of=$G/offsets bs=$size
    done
}

@test "one bad line refuses the whole write, and names its cause" {
    local errno line why
    begin
    while IFS='|' read -r errno line why; do
        refused "${!errno}" write 't 0 1' "$line"
        reason "$why"
    done <<'END'
EINVAL|t 1|expected TOPIC PARTITION POSITION
EINVAL|t admin brokers 3|needs quotes
EINVAL|t 1 1,000|is not an offset
EINVAL|t 1 7 days ago|unexpected "days" after "7"
EINVAL|t 1 1 000 000|unexpected "000"
EINVAL|t 1 4 5 latest|unexpected "5"
EINVAL|t 1 - latest|unexpected "latest"
EINVAL|t 1 4 5 1 metadata=x|unexpected "metadata=x"
EINVAL|t 1 2026-12-26T08:00:00|has no zone
EINVAL|t 1 2026-12-26 08:00:00Z|is not a time
EINVAL|../t 1 3|is not a topic name
ERANGE|t 1 -1|offset -1 is outside
ENOENT|t 2 3|has no partition 2
ENOENT|typo * 3|topic typo does not exist
ENOENT|typo * none|topic typo does not exist
END
    refused "$EINVAL" eval 'echo "t 0 1" | iconv -t UTF-16 >$G/offsets'
    reason iconv
    refused "$EFBIG" eval 'head -c 5M /dev/zero | tr "\0" 1 >$G/offsets'
    refused "$EPERM" eval 'echo "t 0 1" >$G/new'
    refused "$ENOENT" eval 'echo "t 0 1" >.state/groups/typo/offsets'
    is "$(offsets) $(ls consumers)" "5 6 g"
}

@test "a line counts only with its newline or in the only write, and after a failure the open file takes nothing" {
    begin
    { printf 't 0 1'; /bin/true; printf '00\nt 1 2'; echo 00; } >$G/offsets
    is "$(offsets)" "100 200"
    refused "$EINVAL" eval 'printf "t 0 3\nt 1 4" | exact_dd bs=8 >$G/offsets'
    reason "no newline"
    { /usr/bin/printf 't 1 4'; echo 0; } >$G/offsets
    is "$(offsets)" "3 40"
    printf 't 1 5' >$G/offsets
    is "$(offsets)" "3 5"
    { /usr/bin/printf 't 1 200'; true; } >$G/offsets # The line is applied at the shell's close.
    is "$(offsets)" "3 200"
    refused "$ENOENT" eval 'printf "t 7 1" | busybox dd >$G/offsets'
    { printf 't 1 '; printf 6; } >$G/offsets
    refused "$ENOENT" eval '{ echo "t 7 1"; echo "t 0 1"; } >$G/offsets'
    is "$(offsets)" "3 200"
}

@test "a znode that is named .state is only a znode" {
    begin
    mkdir -p %2Estate/groups/g
    echo 't 0 1' >%2Estate/groups/g/offsets
    is "$(offsets) $(cat %2Estate/groups/g/offsets)" "5 6 t 0 1"
    rm -r %2Estate
    is "$(offsets)" "5 6"
}

@test "a group with members keeps its offsets and its directory" {
    begin
    mkdir consumers/g/ids
    echo '{"version":1,"subscription":{"t":1}}' >consumers/g/ids/member
    refused "$EBUSY" write 't 0 1'
    refused "$EBUSY" rmdir $G
    reason "cat $G/members"
    rm consumers/g/ids/member
    rmdir $G
    is "$(ls .state/groups)$(ls consumers)" ""
}

@test "mkdir makes a group that only the mount has until its first offset" {
    local new=".state/groups/it's new"
    begin
    mkdir "$new" .state/groups/unused
    is "$(cat "$new"/{state,offsets,members}) $(ls consumers) $(find .state/groups -name lag | wc -l)" "Empty g 3"
    cat $G/offsets >"$new/offsets"
    rmdir .state/groups/unused
    is "$(offsets "$new") $(ls .state/groups)" "5 6 g"$'\n'"it's new"
    refused "$EINVAL" mkdir .state/groups/50%
    refused "$EPERM" mkdir .state/topics/new $G/new
    cd $G
    rmdir "$M/$G"
    mkdir "$M/$G"
    is "$(cat "$M/$G/state")" Empty
}

@test "no recursive removal deletes a group, whoever runs it" {
    needs_root 'act as another user'
    local as command
    chmod -R o+x "$W"
    begin -o allow_other,umask=000
    for as in '' 'setpriv --reuid=65534 --regid=65534 --clear-groups'; do
        ls $G
        while read -r command; do
            eval "$as $command" || true
            is "$(offsets)" "5 6" "after $as $command"
        done <<'END'
rm -rf .state
rm -rf .state/groups/*
find .state/groups -delete
find .state/groups -type d -delete
perl -e 'rmdir ".state/groups"; $! == 1 and rmdir ".state/groups/g"'
END
    done
    $as rmdir $G
    is "$(ls consumers)" ""
}

@test "undo restores offsets and a deleted group, unless the group has gone on" {
    begin
    cd /
    stop_kafkafs
    start_kafkafs -o guard
    cd "$M"
    mkdir '.state/groups/a b'
    echo 't 1 1' >'.state/groups/a b/offsets'
    write 't 0 1' 't 1 none'
    rmdir $G
    grep -F "what undoes it: mkdir -p $G && printf '%s\n' 't 0 1' >> $G/offsets" .state/events
    cat .state/undo >"$W/undo"
    sh "$W/undo"
    is "$(offsets) $(ls consumers)" "5 6 g"
    write 't 0 1'
    cat .state/undo >"$W/undo"
    write 't 0 2'
    run -1 sh "$W/undo"
    [[ $output == *"skipped, changed since"* ]]
    is "$(offsets)" "2 6"
}

@test "-o confirm holds what can skip messages, and applies only what it showed" {
    local first
    begin -o confirm
    write 't 0 4'
    held "$G/offsets: g can skip any messages*; t-0 4 -> 90" 'write "t 0 90"'
    first=$ID
    held '*t-0 4 -> 90' 'write "t 0 90"'
    holds "$first"
    held '*t-0 4 -> 9' 'write "t 0 9"'
    holds "$ID"
    confirm "$ID"
    held '*t-1 6 -> none' 'write "t 1 none"'
    put consumers/g/offsets/t/1 7
    refused "$EBUSY" confirm "$ID"
    reason "the offset of group g in t-1"
    held '*delete_records: deletes any messages* from topic t, *read by g; start t-0 0 -> 3' 'echo t 0 3 >.state/admin/delete_records'
    held "$G: deletes group g with 2 offsets;*" 'rmdir $G'
    is "$(offsets)" "9 7"
    confirm "$ID"
    is "$(ls consumers)" ""
}

@test "delete_records checks its input and its guard, and hosted brokers delete no message" {
    local file=.state/admin/delete_records
    begin -o guard
    echo 't * 5' >$file
    cat $file >"$W/shown"
    cat "$W/shown" >$file
    echo '{"version":1,"partitions":[{"topic":"t","partition":1,"offset":6}]}' | jq . >$file
    refused "$EBUSY" eval 'echo "t * 6" >$file'
    reason "group g has not read up to 1 of these messages in t-0"
    refused "$ERANGE" eval 'echo "t 0 2999-01-01T00:00:00Z" >$file'
    refused "$ERANGE" eval 'echo "t 0 -1" >$file'
    refused "$EINVAL" eval 'echo "t 0 none" >$file'
    refused "$EINVAL" eval 'echo "{\"partitions\":[{\"topic\":\"t\",\"partition\":0}]}" >$file'
    cd /
    stop_kafkafs
    echo message >"$D/1/t-0/00000000000000000000.log"
    start_kafkafs -o adopt
    refused "$EPERM" eval 'echo "t 0 1" >"$M/$file"'
    is "$(cat "$D/1/t-0/00000000000000000000.log")" message
}
