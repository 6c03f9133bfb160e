# .state/admin/topics. H is a hosted cluster, and M mounts it as kafka://.
# bats file_tags=asan
load ../../lib/mount
load ../../lib/ensemble
load ../../lib/proxy
load ../../lib/held

FILE=.state/admin/topics
THROTTLED=leader.replication.throttled.replicas

setup() {
    new_cluster
    start_hosted
    echo '{"partitions":2,"replication_factor":2,"config":{"retention.ms":"-1"}}' >"$H/brokers/topics/orders"
    M=$H topic old.one '{"0":[1]}'
    M=$H settle
    C=kafka://$(<"$H/.state/bootstrap")
    cd "$H" || return
}
live() { start_kafkafs -o "refresh=0,$1" && cd "$M" || return; }
apply() { cat <<<"{\"topics\":{$1}}" >"$FILE"; }
# shown TOPIC: its entry in the hosted cluster.
shown() { sed -n "s/,\$//; s/^\"$1\"://p" "$H/$FILE"; }
# other LINE TOPIC: another client changes a config.
other() { echo "$1" >>"$H/config/topics/$2"; }
# One of each kind of change.
MIXED='"new":{"partitions":1},"orders":{"partitions":3,"config":{"retention.ms":"-1","flush.ms":"9"}}'

@test "every source prints the same bytes, without internal, deleted or bare topics and without throttles" {
    M=$H topic __consumer_offsets '{"0":[1]}'
    M=$H topic doomed '{"0":[1]}'
    other "$THROTTLED=0:1" orders
    other min.cleanable.dirty.ratio=0.50 orders
    other 'cleanup.policy=compact, delete' orders
    echo '{"version":2,"entity_path":"topics/orders"}' >config/changes/config_change_
    cat .state/settled
    echo paused | tee .state/brokers/{1/deletion,2/replication}
    mkdir admin/delete_topics/doomed brokers/topics/bare
    plan old.one 0 2,3 >admin/reassign_partitions
    until_says 3 field brokers/topics/old.one/.data '.partitions["0"] | length'
    cat .state/settled
    cat >"$W/want" <<'END'
{"topics":{
"old.one":{"partitions":1,"replication_factor":2,"config":{}},
"orders":{"partitions":2,"replication_factor":2,"config":{"cleanup.policy":"compact,delete","min.cleanable.dirty.ratio":"0.5","retention.ms":"-1"}}
}}
END
    diff -q "$W/want" $FILE
    M=$H unchanged cp "$W/want" $FILE
    "$KAFKAFS" --dump "$C" >"$W/dump"
    for source in "$C" "$W/dump"; do "$KAFKAFS" --cat "$source" $FILE | diff "$W/want" -; done
}

@test "a write creates, grows and configures, tells the brokers, and leaves the rest alone" {
    local n=2 root
    other "$THROTTLED=0:1" orders
    live write
    for root in "$H" "$M"; do
        cd "$root"
        n=$((n + 1))
        other segment.ms=900000 orders
        apply "\"new$n\":{\"partitions\":2,\"replication_factor\":3,\"config\":{\"$THROTTLED\":\"*\"}},
            \"orders\":{\"partitions\":$n,\"config\":{\"retention.ms\":\"-1\",\"flush.ms\":\"$n\"}},\"old.one\":{}"
        grep -F "new$n: this file ignores $THROTTLED" .state/errors
        cmp $FILE "$H/$FILE"
        M=$H settle
        is "$(shown new$n) $(field config/topics/new$n .config)" '{"partitions":2,"replication_factor":3,"config":{}} {}'
        is "$(shown orders)" "{\"partitions\":$n,\"replication_factor\":2,\"config\":{\"flush.ms\":\"$n\",\"retention.ms\":\"-1\"}}"
        is "$(grep -cxE "flush.ms=$n|$THROTTLED=0:1" "$H/.state/brokers/$(M=$H leader orders 0)/config/topics/orders")" 2
    done
    reason 'orders: this reverts segment.ms'
    apply '"orders":{"partitions":5}'
    is "$(shown orders)" '{"partitions":5,"replication_factor":2,"config":{"flush.ms":"4","retention.ms":"-1"}}'
}

@test "one refusal names every topic that cannot be made so, and nothing changes" {
    local root why
    M=$H topic doomed '{"0":[1]}'
    cat .state/settled
    echo paused >.state/brokers/1/deletion
    mkdir admin/delete_topics/doomed
    cat .state/settled
    cp $FILE "$W/before"
    live write
    for root in "$H" "$M"; do
        cd "$root"
        refused "$EINVAL" apply '"good":{"partitions":1},"a.b":{"partitions":1},"a_b":{"partitions":1},"typo":{"config":{}},
            "orders":{"partitions":1,"replication_factor":3},"old.one":{"partitions":2,"config":{"flush.ms":"soon"}},
            "old_one":{"partitions":1},"doomed":{"partitions":1},"wide":{"partitions":1,"replication_factor":9},
            "huge":{"partitions":2000000000}'
        for why in 'a_b collides with a.b' 'typo: the topic does not exist' 'orders: it has 2 partitions, not 1' \
            'cp .state/plans/replicas/orders/3 admin/reassign_partitions' soon 'topic '{old.one,old_one,doomed,wide,huge}:; do
            M=$root reason "$why"
        done
        cmp "$W/before" "$H/$FILE"
    done
    refused "$EPERM" apply '"good":{"partitions":1},"orders":{"config":{}}'
    reason 'topic orders: retention.ms is protected'
    cmp "$W/before" "$H/$FILE"
}

@test "bad input is refused with its topic and position" {
    local rest why
    while IFS='|' read -r rest why; do
        printf '{"topics":{\n"good":{"partitions":1},\n%b' "$rest" >"$W/doc"
        refused "$EINVAL" exact_dd if="$W/doc" of=$FILE
        until_says "*$why*" reasons .
    done <<'END'
"b":{"partitions":1,"replicas":2}}}|line 3, column 21: topic "b": the field "replicas"
"good":{},\n"z":{}}}|line 3, column 1: duplicate key "good", in or after topic "good"
"b":{"partitions":1|incomplete*line 3, column 20: unexpected end*topic "b"
"b":{"partitions":1,\n}}}|line 4, column 1: *topic "b"
"b":{"partitions":0}}}|line 3, column 6: topic "b": partitions
"b":{"partitions":1,"config":{"flush.ms":null}}}}|line 3, column 21: topic "b": *flush.ms
"b":{"config":{"k":"\xff"}}}}|line 3, column 21: not UTF-8*topic "b"
"a/b":{}}}|line 3, column 1: topic "a/b"
"b":null}}|line 3, column 1: topic "b": expected an object
"b":{}},"defaults":{}}|line 3, column 9: the field "defaults"
"b":{}},"defaults":[1,]}|line 3, column 23: expected a value, not ']'*topic "b"
END
    for rest in '' ' ' '\n' '[1]\n'; do
        printf %b "$rest" >"$W/doc"
        refused "$EINVAL" exact_dd if="$W/doc" of=$FILE
    done
    : >"$W/doc"
    refused "$EINVAL" rsync --inplace "$W/doc" $FILE
    [ ! -e brokers/topics/good ]
    { printf '{"topics":{"good":%5000000s' ''; echo '{"partitions":1}}}'; } >$FILE
    grep good $FILE
    two_writes() { { cat <<<'{"topics":{"early":{"partitions":1}}}' && cat <<<',"b":{}}}'; } >"$FILE"; }
    refused "$EINVAL" two_writes
    grep 'a whole document, which was applied' .state/errors
}

@test "bare values, quoted counts and a last comma are taken as meant, but not in a topic's config file" {
    local file config='"retention.ms":9223372036854775807,"preallocate":true,"cleanup.policy":"delete,compact"'
    for file in topics create_topics; do
        printf '{"topics":{\n"%s":{"partitions":"2","replication_factor":"1","config":{%s}} ,\n}}\n' $file "$config" |
            exact_dd bs=1 of=.state/admin/$file
        is "$(shown $file | jq -r '[.partitions, .config[]] | join(" ")')" '2 delete,compact true 9223372036854775807'
    done
    M=$H settle
    M=$H unchanged apply "\"topics\":{\"config\":{${config/delete,compact/compact, delete}}}"
    refused "$EINVAL" apply '"topics":{"config":{"flush.ms":"\",}"}}'
    M=$H reason 'flush.ms'
    refused "$EINVAL" apply ','
    for config in '{"flush.ms":1}' '{"flush.ms":"1",}'; do
        refused "$EINVAL" exact_dd of=config/topics/orders <<<"{\"config\":$config}"
    done
}

@test "-o confirm=all compares with fresh values, and ignores their spelling" {
    local same='"orders":{"partitions":2,"config":{"retention.ms":" -01"}}'
    M=$H unchanged apply "$same"
    live confirm=all
    before=$(cat .state/{errors,events,undo})
    apply "$same"
    is "$(cat .state/{errors,events,undo})" "$before"
    other flush.ms=9 orders
    held "$FILE: configures 1 topic; orders: flush.ms 9 *" "apply '$same'"
    apply '"orders":{"config":{"retention.ms":"-1","flush.ms":"9"}}'
    holds
    M=$H delete_topic orders
    M=$H settle
    held "$FILE: creates 1 topic; *" "apply '$same'"
    refused "$EINVAL" apply '"old.one":{"config":{"flush.ms":"soon"}}'
}

@test "a loss holds the whole write, with each topic's own messages, and a changed cluster fails its confirmation" {
    local doc='"new":{"partitions":1},"orders":{"config":{"retention.ms":"7"}},"old.one":{"partitions":2}'
    other cleanup.policy=compact old.one
    echo 'orders * 0 50 -' >.state/topics/orders/offsets
    echo 'old.one 0 0 7 -' >.state/topics/old.one/offsets
    live confirm
    held '*away from old.one, orders; new: *; old.one: *compacted and has up to 7 messages*; orders: *100 of 100 messages*' "apply '$doc'"
    other flush.ms=9 orders
    refused "$EBUSY" confirm "$ID"
    is "$(shown new)" ''
    held '*' "apply '$doc'"
    confirm "$ID"
    is "$(field "$H/$FILE" '.topics | [.new.partitions, .["old.one"].partitions, .orders.config[]]')" 1,2,7
    apply "$MIXED"
}

@test "a guarded hosted cluster holds it too, and notifies once" {
    C=$W/guarded
    mkdir "$C"
    broker_file 4 >"$C/server-4.properties"
    start_kafkafs -o confirm=all
    cd "$M"
    for value in 1 2; do
        held '*' "apply '\"a\":{\"partitions\":$value,\"config\":{\"flush.ms\":\"$value\"}},\"b\":{\"partitions\":1}'"
        run -1 grep "\"flush.ms\":\"$value\"" $FILE
        confirm "$ID"
    done
    is "$(cat config/changes/*)" '{"version":2,"entity_path":"topics/a"}'
}

@test "a stale copy does not take back another client's longer retention, until it is written again" {
    other retention.ms=7000 old.one
    M=$H settle
    live write
    sed 's/"partitions":2/"partitions":3/' $FILE >"$W/doc"
    other retention.ms=-1 old.one
    cp "$H/$FILE" "$W/before"
    refused "$EBUSY" cp "$W/doc" $FILE
    reason 'topic old.one: another client has changed retention.ms'
    cmp "$W/before" "$H/$FILE"
    begin_command
    cp "$W/doc" $FILE
    reason 'old.one: this reverts retention.ms'
}

@test "a move that waits in the mount counts for the factor, and keeps partitions from being added" {
    M=$H topic first '{"0":[1]}'
    cat .state/settled
    echo paused >.state/brokers/2/replication
    live write
    echo 1 >.state/admin/max_moves
    plan first 0 2 >admin/reassign_partitions
    plan old.one 0 1,2 >admin/reassign_partitions
    is "$(M=$H assigned old.one 0) $(field $FILE '.topics["old.one"].replication_factor')" '1 2'
    apply '"old.one":{"replication_factor":2}'
    refused "$EBUSY" apply '"old.one":{"partitions":2}'
    rm admin/reassign_partitions
    apply '"old.one":{"partitions":2,"replication_factor":1}'
}

@test "undo goes back past a corrected value, and deletes nothing" {
    live write
    apply '"orders":{"config":{"retention.ms":"7"}},"old.one":{"config":{"flush.ms":"1"}}'
    apply '"new":{"partitions":1},"orders":{"partitions":3,"config":{"retention.ms":"700000"}}'
    is "$(grep -c "changed /$FILE (" .state/events)" 2
    cp .state/undo "$W/undo"
    run -1 sh "$W/undo"
    is "$output" 'some changes were not undone: read the comments in this script'
    is "$(field "$H/$FILE" '[.topics[] | .partitions, .config[]]')" 1,1,3,-1
}

# bats test_tags=slow
@test "a write that fails in part records that part, and can be repeated" {
    start_proxy
    live write
    echo error 29 >"$P/then.IncrementalAlterConfigs"
    refused "$EACCES" apply "${MIXED/9/8}"
    reason 'not sent: 1. The same write can be repeated (a part of the change was applied)'
    grep -F "changed /$FILE in part (new)" .state/events
    is "$(grep '^# topic ' .state/undo)" '# topic new'
    rm "$P/error.IncrementalAlterConfigs"
    echo hangup >"$P/then.IncrementalAlterConfigs"
    run -1 apply "$MIXED"
    reason 'the outcome is unknown'
    grep -F 'flush.ms=' .state/undo
    rm "$P/hangup.IncrementalAlterConfigs"
    apply "$MIXED"
    is "$(field "$H/$FILE" '[.topics[] | .partitions, .config[]]')" 1,1,3,9,-1
}

# bats test_tags=slow
@test "what is unknown fails a read and a write, and a read is as fresh as the files" {
    start_proxy
    live write,refresh=0.2
    other flush.ms=9 old.one
    until_says '*"flush.ms":"9"*' cat $FILE
    touch "$P/forbid.CreatePartitions"
    run -1 apply "$MIXED"
    reason 'unknown whether the value is valid'
    echo own orders >"$P/spoil.DescribeConfigs"
    run -1 apply '"new":{"partitions":1},"orders":{"config":{"retention.ms":"-1"}}'
    is "$(shown new)" ''
    run -1 cat $FILE
    reason 'topic orders'
    [ -s $FILE ]
    echo '{"topics":{"old.one":{"config":{}}}}' >"$W/doc"
    cp "$W/doc" $FILE
}

# bats test_tags=slow
@test "the number of requests does not grow with the topics" {
    local n requests=()
    topics() { jq -n "{topics: [range($1) | {key: \"t$1-\\(.)\", value: $2}] | from_entries}" >$FILE; }
    for n in 3 100; do topics $n '{partitions: 1, replication_factor: 3, config: {"cleanup.policy": "compact"}}'; done
    cat .state/settled
    start_proxy
    live confirm,noguard
    for n in 3 100; do
        : >"$P/requests"
        topics $n '{partitions: 2, config: {"retention.ms": "7", "min.insync.replicas": "2", "unclean.leader.election.enable": "true"}}'
        requests[n]=$(wc -l <"$P/requests")
        is "$(grep -cxE 'CreatePartitions|IncrementalAlterConfigs' "$P/requests")" 4
    done
    [ "${requests[100]}" -lt $((requests[3] + 50)) ] || fail "$(sort "$P/requests" | uniq -c)"
}

@test "zk://: damage is no empty config, and a write that ZooKeeper cannot take changes nothing" {
    start_ensemble
    zk create /brokers/ids/1 "$(<"$H/brokers/ids/1")"
    zk create /brokers/topics/t '{"version":1,"partitions":{"0":[1]}}'
    zk create /config/topics/t '{"version":1,"config":{"retention.ms":-1}}'
    C=zk://$Z
    start_kafkafs -o write
    cd "$M"
    run -1 cat $FILE
    reason 'topic t: its configuration is damaged'
    run -1 apply '"t":{"config":{"retention.ms":"-1"}}'
    refused "$EFBIG" apply '"a":{"partitions":50000,"replication_factor":1},"t":{"partitions":50000}'
    reason 'Write fewer topics at a time'
    zk create /controller '{"version":2,"brokerid":3000,"timestamp":"1","kraftControllerEpoch":2}'
    zk create /migration '{"version":0,"kraft_metadata_offset":17}'
    until_says 'migrating*' cat .state/source
    for FILE in .state/admin/{,create_}topics; do refused "$EROFS" apply '"a":{"partitions":1,"replication_factor":1}'; done
    is "$(ls brokers/topics)" t
}

@test "a value that the znode has, but the brokers lack, is notified once" {
    other retention.ms=5000 orders
    apply '"orders":{"partitions":2}'
    is "$(ls config/changes)" ''
    for _ in 1 2; do
        apply '"orders":{"config":{"retention.ms":"5000"}},"old.one":{"config":{}}'
        M=$H settle
        is "$(ls config/changes)" config_change_0000000000
    done
    grep -x retention.ms=5000 ".state/brokers/$(M=$H leader orders 0)/config/topics/orders"
    rm config/topics/orders
    apply '"orders":{"config":{}}'
    M=$H settle
    run -1 grep config-pending .state/tables/problems
}

# Each writer asks for more partitions than it has seen. A write that ignored the znode's version could lower the count.
@test "partitions that parallel writers have added all stay" {
    live write
    python3 - "$H" "$M" <<'END'
import concurrent.futures, json, os, pathlib, sys
hosted, live = sys.argv[1:]

def count():
    return len(json.loads(pathlib.Path(hosted, 'brokers/topics/orders/.data').read_text())['partitions'])

def by_file(mount, wanted):
    pathlib.Path(mount, '.state/admin/topics').write_text(json.dumps({'topics': {'orders': {'partitions': wanted}}}))

def by_mkdir(mount, wanted):
    os.mkdir(f'{mount}/brokers/topics/orders/partitions/{wanted - 1}')

def grow(way, mount, step):
    wanted = count() + step
    try:
        way(mount, wanted)
    except OSError:  # Another writer was faster.
        return 0
    return wanted

with concurrent.futures.ThreadPoolExecutor(4) as pool:
    for _ in range(30):
        added = max(pool.map(grow, [by_file, by_file, by_file, by_mkdir], [live, hosted, hosted, hosted], [2, 4, 3, 1]))
        assert count() == added, f'{added} partitions were acknowledged, and there are {count()}'
END
    M=$H settle # The brokers must not create directories while bats removes them.
}

# bats test_tags=slow
@test "a document with too many topics is refused before any is compared" {
    { printf '{"topics":{'; seq -f '"t%.0f":{},' 650001; echo '}}'; } >"$W/many"
    refused "$EINVAL" cp "$W/many" "$H/.state/admin/topics"
    M=$H reason 'at most 650000 topics'
}
