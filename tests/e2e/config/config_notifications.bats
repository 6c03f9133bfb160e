# /config/changes: versions, bad ones, who was down, what was killed, expiry.
# bats file_tags=asan
load ../../lib/mount

setup() {
    new_cluster
    start_kafkafs -o config_change_expiry=2
    topic t '{"0":[1,2,3]}'
    settle
    N=$M/config/changes
}
note() { put_line "$N/config_change_" "$1"; }
notify() {
    note "{\"version\":2,\"entity_path\":\"$1\"}"
    settle
}
zxid() { getfattr --only-values -n "user.zk.$1" "$2"; }
effective() { sed -n "s/^$2=//p" "$M/.state/brokers/$1/config/topics/t"; }

@test "versions 1 and 2" {
    echo retention.ms=11 >"$M/config/topics/t"
    note '{"version":1,"entity_type":"topics","entity_name":"t"}'
    settle
    is "$(effective 3 retention.ms)" 11
    echo retention.ms=12 >"$M/config/topics/t"
    notify topics/t
    is "$(effective 3 retention.ms)" 12
}

@test "a bad one is a line of errors and blocks nothing" {
    stop_kafkafs
    start_kafkafs -o raw,config_change_expiry=2
    put "$M/config/topics/t" '{"version":1,"config":{"retention.ms":"13"}}'
    local bad n=0
    for bad in '"t"' t '{"version":9}' '{"version":2,"entity_path":"nosuch/x"}' '{"version":2,"entity_path":"t"}' \
        '{"version":2}' '{"version":2,"entity_path":"users/u/clients"}' '{"version":2,"entity_path":"topics/"}' '[]' \
        '{"version":1,"entity_type":"users","entity_name":"u"}'; do
        put "$N/config_change_" "$bad"
    done
    : >"$N/config_change_"
    put "$N/not_a_number_at_all" '{"version":2,"entity_path":"topics/t"}'
    put "$N/config_change_" '{"version":2,"entity_path":"topics/t"}'
    settle
    is "$(effective 1 retention.ms)" 13
    is "$(grep -c 'broker 1: notification skipped' "$M/.state/errors")" 12
}

@test "a broker that was down misses nothing" {
    kill_broker 2
    echo retention.ms=14 >"$M/config/topics/t"
    notify topics/t
    is "$(effective 1 retention.ms)" 14
    start_broker 2
    is "$(effective 2 retention.ms)" 14
}

@test "killed between the value and its notification: in force after the start" {
    echo retention.ms=15 >"$M/config/topics/t"
    kill_kafkafs
    umount -l "$M"
    start_kafkafs
    for b in 1 2 3; do is "$(effective $b retention.ms)" 15; done
}

@test "1000 notifications at once, the last value counts" {
    # in one process: bats takes its time for every command
    python3 - "$M/config/topics/t" "$N/config_change_" <<'P'
import sys
for i in range(1, 1001):
    if i % 10 == 0:
        with open(sys.argv[1], "w") as f: f.write(f"retention.ms={i}\n")
    with open(sys.argv[2], "w") as f: f.write('{"version":2,"entity_path":"topics/t"}')
P
    settle
    for b in 1 2 3; do is "$(effective $b retention.ms)" 1000; done
}

@test "old ones go when the next one comes, bad ones too" {
    stop_kafkafs
    start_kafkafs -o raw,config_change_expiry=3
    first=$(date +%s)
    put "$N/config_change_" rubbish
    : >"$N/config_change_"
    put "$N/config_change_" '{"version":2,"entity_path":"topics/t"}'
    settle
    there=$(ls "$N" | wc -l)
    # a machine so busy that the first was old when the third came says nothing
    [ "$there" = 3 ] || [ $(($(date +%s) - first)) -ge 3 ]
    sleep 3.1
    is "$(ls "$N" | wc -l)" "$there" "none goes by itself"
    put "$N/config_change_" '{"version":2,"entity_path":"topics/t"}'
    settle
    is "$(ls "$N" | wc -l)" 1
}

@test "a high number does not hide those that kafkafs assigns, also after a remount" {
    local options value=20
    stop_kafkafs
    start_kafkafs
    put_line "$N/config_change_12231" '{"version":2,"entity_path":"topics/t"}'
    for options in rw raw notify; do
        echo "{\"version\":1,\"config\":{\"retention.ms\":\"$((++value))\"}}" >"$M/config/topics/t"
        notify topics/t
        for b in 1 2 3; do is "$(effective $b retention.ms)" $value; done
        is "$(grep notification "$M/.state/errors")" ''
        stop_kafkafs
        start_kafkafs -o "$options"
    done
    echo retention.ms=30 >"$M/config/topics/t"
    settle
    is "$(effective 1 retention.ms)" 30
    [ -e "$N/config_change_12231" ]
}

@test "a chosen number that is too low is ignored, and the fix in its warning works" {
    local change='{"version":2,"entity_path":"topics/t"}' prefix
    stop_kafkafs
    start_kafkafs
    put_line "$N/config_change_12231" "$change"
    settle
    echo retention.ms=17 >"$M/config/topics/t"
    refused "$EINVAL" put_line "$N/config_change_500" "$change"
    is "$(effective 1 retention.ms)" 604800000
    prefix=$(sed -n 's/.*broker 1: notification ignored, .*; write it to \([^ ]*\) without a number.*/\1/p' "$M/.state/errors")
    put_line "$M$prefix" "$change"
    settle
    is "$(effective 2 retention.ms)" 17
}

@test "an entity that does not exist, or exists no more, is nothing; the next one is handled" {
    remount_with -o raw
    notify topics/nosuch
    notify clients/nobody
    notify users/nobody/clients/none
    notify brokers/77
    notify ips/10.9.8.7
    store_config topics/t retention.ms=16
    notify topics/t
    is "$(effective 1 retention.ms)" 16
    is "$(grep -c 'notification skipped' "$M/.state/errors")" 0
}

@test "-o notify: each change is followed by its notification, in the same transaction" {
    stop_kafkafs
    start_kafkafs -o notify
    mkdir "$M/config/users/u"
    settle
    before=$(find "$N" -type f | wc -l)
    put_line "$M/config/topics/t" retention.ms=5
    is "$(find "$N" -type f | wc -l)" $((before + 1))
    is "$(zxid czxid "$(find "$N" -type f | sort | tail -n 1)")" "$(zxid mzxid "$M/config/topics/t")"
    echo retention.bytes=6 >>"$M/config/topics/t"
    put_line "$M/config/users/u/.data" producer_byte_rate=7
    settle
    grep -qx retention.ms=5 "$M/.state/brokers/2/config/topics/t"
    grep -qx retention.bytes=6 "$M/.state/brokers/2/config/topics/t"
    is "$(cat "$M/.state/brokers/3/quotas/u/any")" producer_byte_rate=7
    rm "$M/config/topics/t"
    settle
    run -1 grep -qx retention.ms=5 "$M/.state/brokers/2/config/topics/t"
}

missing_topics() { sed -n 's/.* \(WARN\|ENOENT\) .*: \(topic .* does not exist\)/\2/p' "$M/.state/errors"; }

@test "a notification for a missing topic is refused, with the nearest name" {
    long=$(printf 'long.%.0s' {1..40})
    topic orders '{"0":[1]}'
    topic "${long}name" '{"0":[1]}'
    notify topics/orders
    notify clients/ordres
    refused "$ENOENT" note '{"version":2,"entity_path":"topics/ordres"}'
    run -1 grep -r topics/ordres "$N"
    echo '{"version":1,"entity_type":"topics","entity_name":"Orders"}' >"$W/note"
    refused "$ENOENT" exact_dd if="$W/note" of="$N/config_change_"
    for name in "${long}nme" payments; do refused "$ENOENT" note "{\"version\":2,\"entity_path\":\"topics/$name\"}"; done
    is "$(missing_topics)" "topic ordres does not exist; did you mean orders?
topic Orders does not exist; did you mean orders?
topic ${long}nme does not exist; did you mean ${long}name?
topic payments does not exist"
}

@test "the notification that kafkafs adds gets one warning, unless the config is removed or comes with its topic" {
    for option in notify guard; do
        stop_kafkafs
        start_kafkafs -o "$option"
        store_config topics/tt segment.ms=100000
        rm "$M/config/topics/tt"
        put_line "$M/brokers/topics/$option" '{"partitions":1,"config":{"retention.ms":"-1"}}'
        settle
        is "$(missing_topics)" 'topic tt does not exist, so this configuration has no effect; did you mean t?'
    done
}
