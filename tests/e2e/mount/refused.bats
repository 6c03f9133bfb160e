# Values that are refused: EINVAL at the write, the old value stays, the reason is the last line of .state/errors.
load ../../lib/mount

setup() {
    new_cluster
    start_kafkafs
    F=$M/config/topics/t OLD='{"version":1,"config":{"retention.ms":"1000"}}'
    put_line "$F" "$OLD"
}
bad() { # bad FILE TEXT: is refused with a reason, and changes nothing
    local was
    was=$(cat "$1" 2>/dev/null || echo absent)
    refused "$EINVAL" put_line "$1" "$2"
    reason "EINVAL /${1#"$M/"}: "
    is "$(cat "$1" 2>/dev/null || echo absent)" "$was" "value after $2"
}

@test "broken JSON" {
    for text in '{"version":1,"config":{"a":}}' '{"version":1,}' 'nothing}' '[1,2' '{"version":1 "config":{}}' \
        "{'version':1}" '{"version":01}' $'{"a":"\x01"}' $'{"a":"\xff"}' $'\xef\xbb\xbf{}' '{"a":"\uD800"}' ']'; do
        bad "$F" "$text"
    done
}

@test "wrong shapes of a topic configuration" {
    for text in '[]' '"x"' 'null' '{"version":1,"config":[]}' '{"version":1,"config":{"retention.ms":5}}' \
        '{"version":1,"config":{"retention.ms":"1"},"config":{}}' \
        '{"version":1,"config":{"retention.ms":"1","retention.ms":"2"}}' \
        '{"version":1,"config":{"retention.ms":"abc"}}' 'retention.ms' 'retention.ms=abc'; do
        bad "$F" "$text"
    done
}

@test "impossible assignments" {
    for partitions in '{"0":[]}' '{"0":[1,1]}' '{"0":[-1]}' '{"0":["1"]}' '{"0":[1.5]}' '{"0":[1e999]}' \
        '{"0":[99999999999]}' '{"x":[1]}' '{"-1":[1]}' '{"01":[1]}' '{"1":[1]}' '{"0":[1],"2":[1]}' \
        '{"0":[1],"0":[2]}' '[[1]]' '{"0":1}' '{"2147483648":[1]}'; do
        bad "$M/brokers/topics/new" "{\"version\":1,\"partitions\":$partitions}"
        [ ! -e "$M/brokers/topics/new" ]
    done
    bad "$M/brokers/topics/new" '{"version":1}'
    bad "$M/brokers/topics/new" '{"version":1,"partitions":{"0":[1]},"topic_id":"short"}'
}

@test "the other nodes that Kafka defines" {
    bad "$M/admin/reassign_partitions" '{"version":1}'
    bad "$M/admin/reassign_partitions" '{"version":1,"partitions":{"t":[2]}}'
    bad "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"t"}]}'
    bad "$M/admin/preferred_replica_election" '{"version":1,"partitions":[{"topic":"t","partition":"0"}]}'
    topic t '{"0":[1,2]}'
    settle
    bad "$M/brokers/topics/t/partitions/0/state" '{"version":1,"leader":1}'
    refused "$EPERM" put_line "$M/cluster/id" '{"version":"1","id":"AAAAAAAAAAAAAAAAAAAAAA"}'
    mkdir -p "$M/kafka-acl/Topic"
    bad "$M/kafka-acl/Topic/t" '{"version":1,"acls":[{"principal":"anna","permissionType":"Allow","operation":"Read","host":"*"}]}'
    for file in admin/reassign_partitions config/topics/new config/changes/config_change_ migration; do
        refused "$EINVAL" mkdir "$M/$file"
        [ ! -e "$M/$file" ]
    done
    for root in brokers brokers/topics config/changes admin/delete_topics consumers; do
        run ! rmdir "$M/$root"
        [ -d "$M/$root" ]
    done
}

@test "bombs: nesting, size, numbers; quickly, and without much memory" {
    before=$(cpu_seconds)
    refused "" sh -c "head -c 100000 /dev/zero | tr '\0' '[' >'$F'"
    refused "$EINVAL" sh -c "python3 -c 'print(\"[\" * 100000 + \"]\" * 100000)' | dd of='$F' bs=200001 iflag=fullblock status=none"
    refused "$EFBIG" sh -c "python3 -c 'print(\"[\" + \"1,\" * 1000000 + \"1]\")' | dd of='$F' bs=2097152 iflag=fullblock status=none"
    bad "$F" '{"version":1e999,"config":{}}'
    is "$(cat "$F")" "$OLD"
    [ $(($(cpu_seconds) - before)) -lt 20 ]
    [ "$(awk '/^VmHWM/ { print $2 }' "/proc/$DAEMON/status")" -lt 2000000 ]
}

@test "nothing follows the reason in .state/errors when the refused file is closed" {
    local command why before
    topic t '{"0":[1]}'
    settle
    cd "$M" || return
    while IFS='#' read -r command why; do
        before=$(wc -l <.state/errors)
        run ! bash -c "$command"
        settle
        reason "$why"
        is "$(wc -l <.state/errors)" $((before + 1)) "lines after $command"
    done <<'END'
echo 99 >controller_epoch#EPERM /controller_epoch: the cluster depends on this node
echo 2 >controller#the controller is elected
echo '{}' >config/changes/note#invalid name
echo $'bad\n' >brokers/topics/t/.data#line 1, column 1
echo $'{\n"version":x,\n"config":{}\n}' >config/topics/t#line 2, column 11
echo $'{\n"version":1,\n"partitions":[{"topic":"t"}]\n}\n' >admin/reassign_partitions#partition is missing
python3 -c 'open("config/topics/t", "w").truncate(10**9)'#EFBIG
yes 1 | tr -d '\n' | dd bs=4096 of=.state/brokers/1/replication#EFBIG
END
    cd /
}
