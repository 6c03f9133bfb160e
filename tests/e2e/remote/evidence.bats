# kafka:// where the wrong broker answers, or one that knows nothing yet. tests/live/evidence.py has real Kafka.
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster
    start_hosted
    M=$H topic t '{"0":[1],"1":[2]}'
    M=$H settle
    start_proxy
    FIRST=$(field "$H/brokers/ids/1" .port)
}

disks() { awk '$2 != "-" { print $1 }' "$M/.state/tables/disks" | uniq | xargs; }

@test "a broker whose address leads to another is unreachable until that is corrected" {
    echo "$FIRST" >"$P/cross.Port"
    start_kafkafs
    is "$(disks)" 1
    refused 'timed out' ls "$M/.state/groups"
    reason "127.0.0.1:$(field "$M/brokers/ids/2" .port): broker 1 answers at the address of broker 2"
    rm "$P/cross.Port"
    is "$(disks)" "1 2 3"
    ls "$M/.state/groups"
}

@test "a server that refuses to tell its id is believed" {
    echo 31 >"$P/error.DescribeConfigs"
    start_kafkafs
    is "$(disks)" "1 2 3"
}

# bats test_tags=slow
@test "a server that hangs up when it is asked for its id is believed" {
    touch "$P/hangup.DescribeConfigs"
    start_kafkafs
    is "$(ls "$M/brokers/topics") $(disks)" "t 1 2 3"
}

# bats test_tags=slow
@test "a broker that lists no topics yet does not empty the tree" {
    start_kafkafs
    echo "$FIRST" >"$P/empty.Metadata"
    settle
    is "$(ls "$M/brokers/topics") $(cut -d' ' -f1 "$M/.state/tables/topics")" "t t"
    "$KAFKAFS" --dump "$C" | grep /brokers/topics/t
    mkdir "$H/admin/delete_topics/t"
    M=$H settle
    settle
    is "$(ls "$M/brokers/topics")" ""
}
