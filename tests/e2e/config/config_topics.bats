# Topic configuration: written, notified, applied; key=value lines; what is refused; throttle lists.
# bats file_tags=asan
load ../../lib/mount

setup() {
    new_cluster
    start_kafkafs
    topic t '{"0":[1,2],"1":[2,1]}'
    settle
    F=$M/config/topics/t
}
notify() {
    put_line "$M/config/changes/config_change_" "{\"version\":2,\"entity_path\":\"$1\"}"
    settle
}
# effective B KEY: of topic t; source B KEY.
effective() { sed -n "s/^$2=//p" "$M/.state/brokers/$1/config/topics/t"; }
source_of() { sed -n "s/^$2=//p" "$M/.state/brokers/$1/config_source/topics/t"; }
throttled() { cat "$M/.state/brokers/$1/throttled/$2/t" 2>/dev/null || true; }

@test "the text alone changes nothing; the notification applies it on every broker" {
    put_line "$F" '{"version":1,"config":{"retention.ms":"7000","cleanup.policy":"compact"}}'
    settle
    for b in 1 2 3; do is "$(effective $b retention.ms) $(source_of $b retention.ms)" "604800000 DEFAULT_CONFIG"; done
    notify topics/t
    for b in 1 2 3; do
        is "$(effective $b retention.ms) $(source_of $b retention.ms)" "7000 DYNAMIC_TOPIC_CONFIG"
        is "$(effective $b cleanup.policy)" compact
        is "$(effective $b segment.bytes) $(source_of $b segment.bytes)" "1073741824 DEFAULT_CONFIG"
    done
    grep -q 'broker 2 config topics/t retention.ms=7000 (was 604800000)' "$M/.state/events"
    put_line "$F" '{"version":1,"config":{}}'
    notify topics/t
    is "$(effective 1 retention.ms) $(source_of 1 retention.ms)" "604800000 DEFAULT_CONFIG"
    rm "$F"
    unchanged notify topics/t
}

@test "an append of thousands of empty lines, in several writes, changes only the key after them" {
    echo retention.ms=3000 >"$F"
    (head -c $((LONG ? 200000 : 20000)) /dev/zero | tr '\0' '\n'; echo segment.bytes=4000) >>"$F"
    is "$(field "$F" .config)" '{"retention.ms":"3000","segment.bytes":"4000"}'
}

@test "key=value lines become JSON; >> changes one key and keeps the others" {
    printf 'retention.ms=1000\n# a comment\n\nsegment.bytes = 2000\n' >"$F"
    is "$(jq -c .config "$F")" '{"retention.ms":"1000","segment.bytes":"2000"}'
    echo cleanup.policy=compact >>"$F"
    echo retention.ms=3000 >>"$F"
    is "$(jq -cS .config "$F")" '{"cleanup.policy":"compact","retention.ms":"3000","segment.bytes":"2000"}'
    echo -segment.bytes >>"$F"
    is "$(jq -cS .config "$F")" '{"cleanup.policy":"compact","retention.ms":"3000"}'
    printf 'retention.ms=1\nretention.ms=2\n' >"$W/twice"
    refused "$EINVAL" cp "$W/twice" "$F"
    is "$(jq -cS .config "$F")" '{"cleanup.policy":"compact","retention.ms":"3000"}'
    notify topics/t
    is "$(effective 1 retention.ms)" 3000
}

@test "an impossible value is refused with the reason, and the old one stays" {
    echo retention.ms=5000 >"$F"
    local before
    before=$(cat "$F")
    for bad in retention.ms=soon retention.ms=-2 retention.ms=9223372036854775808 cleanup.policy=shrink \
        message.timestamp.type=Foo preallocate=yes min.cleanable.dirty.ratio=1.5 segment.bytes=1 \
        leader.replication.throttled.replicas=none 'follower.replication.throttled.replicas=*,0:1'; do
        refused "$EINVAL" bash -c "echo '$bad' >>'$F'"
        reason "${bad%%=*}"
        refused "$EINVAL" bash -c "echo '$bad' >'$F'"
        refused "$EINVAL" put_line "$F" "{\"version\":1,\"config\":{\"${bad%%=*}\":\"${bad#*=}\"}}"
    done
    refused "$EINVAL" put_line "$F" '{"version":1,"config":{"retention.ms":5}}'
    refused "$EINVAL" put_line "$F" '{"version":1,"config":{"min.compaction.lag.ms":"9","max.compaction.lag.ms":"3"}}'
    is "$(cat "$F")" "$before"
}

@test "what Kafka's own tool refuses is refused, and the key that was meant is named" {
    echo retention.ms=5000 >"$F"
    local before
    before=$(cat "$F")
    refused "$EINVAL" put_line "$F" '{"retention.ms":"5"}'
    reason 'Keys go in "config"'
    refused "$EINVAL" bash -c "echo retention.msec=5 >>'$F'"
    reason 'retention.msec: unknown config key for this entity type; did you mean retention.ms?'
    refused "$ENOENT" bash -c "echo -retention.msec >>'$F'"
    reason 'did you mean retention.ms?'
    refused "$EINVAL" bash -c "echo log.retention.hours=5 >'$F'"
    reason 'Set retention.ms instead, in milliseconds'
    refused "$EINVAL" put_line "$F" '{"version":1,"config":{"retention.msec":"5"}}'
    is "$(cat "$F")" "$before"
}

@test "a key that is there already may stay and go, but is not set" {
    stop_kafkafs
    start_kafkafs -o raw
    put "$F" '{"version":1,"config":{"no.such.key":"old","retention.ms":"soon"}}'
    stop_kafkafs
    start_kafkafs
    echo segment.bytes=2000 >>"$F"
    cp "$F" "$W/copy"
    cp "$W/copy" "$F"
    printf 'no.such.key=old\nretention.ms=soon\nsegment.bytes=3000\n' >"$F"
    sed -i s/3000/4000/ "$F"
    is "$(jq -cS .config "$F")" '{"no.such.key":"old","retention.ms":"soon","segment.bytes":"4000"}'
    refused "$EINVAL" bash -c "echo no.such.key=new >>'$F'"
    refused "$EINVAL" sed -i s/old/new/ "$F"
    echo -no.such.key >>"$F"
    echo -retention.ms >>"$F"
    is "$(jq -cS .config "$F")" '{"segment.bytes":"4000"}'
    refused "$EINVAL" bash -c "echo no.such.key=old >>'$F'"
}

@test "what nothing can make right is refused at its write, newline or not" {
    echo retention.ms=5000 >"$F"
    local before bad
    before=$(cat "$F")
    for bad in 'not json' garbage '[1,' 5 retention.ms=soon retention.ms=1x retention.msec=5 cleanup.policy=shrink 'retention.ms=1\nnot json'; do
        refused "$EINVAL" bash -c "printf '$bad' >'$F'"
    done
    refused "$EINVAL" bash -c "printf 'not json' >>'$F'"
    reason '"not json" is neither JSON nor key=value'
    is "$(cat "$F")" "$before"
    { printf retention.m; printf 's=6'; printf '000\nsegment.bytes=1'; printf 00; } >"$F"
    is "$(jq -cS .config "$F")" '{"retention.ms":"6000","segment.bytes":"100"}'
    { printf segment.; printf 'bytes=1'; printf '50\n'; } >>"$F"
    is "$(jq -cS .config "$F")" '{"retention.ms":"6000","segment.bytes":"150"}'
}

@test "a message format that Kafka leaves out is not shown as in force" {
    echo message.format.version=0.10.2 >"$F"
    notify topics/t
    is "$(effective 1 message.format.version) $(source_of 1 message.format.version)" "3.0-IV1 DEFAULT_CONFIG"
    grep -q 'broker 1: message.format.version=0.10.2 predates' "$M/.state/errors"
}

@test "only a broker with a log of the topic warns about its retention" {
    printf 'retention.ms=1000\nmessage.timestamp.difference.max.ms=5000\n' >"$F"
    notify topics/t
    is "$(grep -o 'broker .: retention.ms=1000 is below' "$M/.state/errors" | sort)" \
        $'broker 1: retention.ms=1000 is below\nbroker 2: retention.ms=1000 is below'
}

@test "throttle lists: a broker takes its own pairs, * all, an empty one removes" {
    local K=leader.replication.throttled.replicas L=follower.replication.throttled.replicas
    put_line "$F" "{\"version\":1,\"config\":{\"$K\":\" 1:1 , 0:1,1:2\",\"$L\":\"*\"}}"
    notify topics/t
    is "$(throttled 1 leader) $(throttled 2 leader) $(throttled 1 follower)" '0,1 1 *'
    put_line "$F" "{\"version\":1,\"config\":{\"$K\":\"\",\"$L\":\"0:2\"}}"
    notify topics/t
    is "$(throttled 1 leader)$(throttled 2 leader)$(throttled 1 follower)" ''
    is "$(throttled 2 follower)" 0
    is "$(ls "$M/.state/brokers/2/throttled/follower")" t
    delete_topic t
    settle
    is "$(ls "$M/.state/brokers/2/throttled/follower" 2>&1)" ''
}

@test "a topic that is created again starts from its new configuration" {
    echo retention.ms=1111 >"$F"
    notify topics/t
    delete_topic t
    settle
    gone t
    store_config topics/t segment.bytes=2222
    topic t '{"0":[1,2]}'
    settle
    for b in 1 2; do is "$(effective $b retention.ms) $(effective $b segment.bytes)" "604800000 2222"; done
}

@test "unclean election is allowed by a topic's override, at once" {
    topic u '{"0":[1,2]}'
    settle
    kill_broker 2
    kill_broker 1
    start_broker 2
    is "$(leader u 0)" -1
    echo unclean.leader.election.enable=true >"$M/config/topics/u"
    notify topics/u
    is "$(leader u 0)" 2
}

@test "a document of 900 KB of keys" {
    stop_kafkafs
    start_kafkafs -o raw
    python3 -c 'import json; print(json.dumps({"version":1,"config":{"key.%05d" % i: "v" * 20 for i in range(20000)}}))' >"$W/big"
    cat "$W/big" >"$F"
    stop_kafkafs
    start_kafkafs
    cat "$W/big" >"$F"
    jq -r '.config | to_entries[] | .key + "=" + .value' "$W/big" >"$W/lines"
    cat "$W/lines" >"$F"
    echo retention.ms=77 >>"$F"
    notify topics/t
    is "$(effective 1 retention.ms)" 77
    is "$(grep -c '^key\.' "$M/.state/brokers/1/config/topics/t")" 20000
}
