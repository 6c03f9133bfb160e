# --cat. H is a hosted cluster, C its address behind the proxy that logs requests in P, and M a mount of C.
# tests/live/state_matrix.py compares it with a mount on real Kafka, during outages too.
# bats file_tags=early
# shellcheck disable=SC2030,SC2031 # Each test has its own C.
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster "${AUTHORIZER[@]}"
    DIRECTORY=$C
    start_hosted -o notify
    M=$H topic orders '{"0":[1,2],"1":[3,1]}'
    M=$H topic other '{"0":[2]}'
    other 'echo min.insync.replicas=2 >config/topics/orders; echo producer_byte_rate=5 >config/clients/app
        echo log.retention.ms=99 >config/brokers/2; mkdir -p kafka-acl/Topic; echo "Allow Read * User:a" >>kafka-acl/Topic/orders'
    start_proxy
}

other() { (cd "$H" && eval "$1" && cat .state/settled >/dev/null); }
show() { "$KAFKAFS" --cat "$C" "$@"; }
# requests PATH...: the kinds of request that it takes, without those of any connection.
requests() {
    : >"$P/requests"
    show "$@" >/dev/null
    grep -vE '^(ApiVersions|Metadata)$' "$P/requests" | sort -u | xargs
}
in_mount() { if [ -d "$M/$1" ]; then ls -A "$M/$1"; else cat "$M/$1"; fi; }

# Each path is read alone, so that it gets no more of the tree than it asks for.
agrees_with_mount() {
    local path count=0
    start_kafkafs -o ro "$@"
    while read -r path; do
        is "$(show "$path" 2>/dev/null || echo failed)" "$(in_mount "$path" 2>/dev/null || echo failed)" "$path"
        count=$((count + 1))
    done < <(cd "$M" && find . .state 2>/dev/null |
        grep -vE '^.state/(settled|errors|events|source|metrics|last|tables/disks)$|^.state/brokers/[23]/.*/')
    [ $count -gt 40 ]
}

# bats test_tags=slow
@test "each path of kafka:// is what a mount shows, with a broker down and a move running" {
    other 'echo paused >.state/brokers/2/replication; rm brokers/ids/3
        echo "{\"version\":1,\"partitions\":[{\"topic\":\"orders\",\"partition\":1,\"replicas\":[1,2]}]}" >admin/reassign_partitions'
    C=kafka://$(<"$H/.state/bootstrap") # The proxy would take most of the time.
    agrees_with_mount -o refresh=0
    is "$(show .state/topics/orders/1/adding .state/partitions/under_min_isr)" $'2\norders-1'
}

# bats test_tags=slow
@test "so is each path of a dump" {
    "$KAFKAFS" --dump "$C" >"$W/dump"
    C=$W/dump
    agrees_with_mount
}

@test "it sends only the requests that its paths need" {
    # The node check is a DescribeConfigs here, so the topics that a request names are counted instead.
    is "$(requests config/topics/orders)" DescribeConfigs
    run -1 grep -a other "$P/bytes.DescribeConfigs"
    rm "$P/bytes.DescribeConfigs"
    is "$(requests brokers/topics)" DescribeConfigs
    is "$(requests brokers/topics .state/tables/replicas)" 'DescribeConfigs DescribeLogDirs ListPartitionReassignments'
    run -1 grep -a orders "$P/bytes.DescribeConfigs"
    is "$(requests kafka-acl/Topic/orders)" 'DescribeAcls DescribeConfigs'
    [[ $(requests .state/check) == *DescribeAcls*DescribeClientQuotas* ]]
}

@test "no topic is missing among more than are read one by one" {
    local n
    for n in {1..51}; do
        M=$H topic "t$n" '{"0":[1]}'
        echo "flush.ms=$n" >"$H/config/topics/t$n"
    done
    M=$H settle
    is "$(show config/topics/t{1..51} | jq -r '.config["flush.ms"]' | xargs)" "$(echo {1..51})"
    is "$(show brokers/topics/t{1..51}/partitions | grep -c '^0$')" 51
    is "$(show .state/topics/t{1..51}/0/assignment | grep -c '^1$')" 51
}

@test "a failing path gives its reason and status 1, and the others are printed" {
    echo 31 >"$P/error.DescribeAcls"
    run -1 --separate-stderr show nothing /brokers//topics/../topics/ '' controller/x kafka-acl .state/topics/other/0/assignment
    is "$output" $'orders\nother\n2'
    # shellcheck disable=SC2154 # set by run
    for line in "nothing: $ENOENT" "'': $ENOENT" 'controller/x: Not a directory' "kafka-acl: $EACCES" 'EACCES /kafka-acl: '; do
        [[ $stderr == *"kafkafs: $line"* ]] || fail "no '$line' in $stderr"
    done
    run -0 --separate-stderr show config/topics .state/bootstrap
    is "$stderr" ''
}

@test "a warning goes to stderr, and what is unknown is never empty" {
    echo 31 >"$P/error.DescribeLogDirs"
    run -0 --separate-stderr show .state/tables/replicas
    [[ $stderr == 'kafkafs: WARN /.state/tables/replicas: '* && $output == 'orders 0 1 -'* ]]
    echo 29 >"$P/error.DescribeConfigs"
    run -1 --separate-stderr show config/topics/orders
    is "$output" ''
    C=kafka://127.0.0.1:$(reserve_ports 1) refused 'Connection refused' show .state/partitions/unavailable
}

# bats test_tags=slow
@test "long files and listings are whole, and an output that fails is an error" {
    other 'mkdir -p brokers/topics/big && echo "{\"partitions\":3000,\"replication_factor\":3}" >brokers/topics/wide'
    is "$(show brokers/topics/wide/partitions | sort -n | xargs)" "$(seq 0 2999 | xargs)"
    is "$(show .state/tables/replicas | grep -c '^wide ')" 9000
    refused 'write error: No space left' sh -c '"$@" >/dev/full' sh "$KAFKAFS" --cat "$C" brokers/topics
    run -0 --separate-stderr sh -c '"$@" | head -n 1' sh "$KAFKAFS" --cat "$C" .state/tables/replicas
    is "$stderr" ''
}

@test "it changes nothing in a cluster directory, whatever the options" {
    umount "$H"
    before=$("$KAFKAFS" --dump "$DIRECTORY")
    is "$("$KAFKAFS" -o confirm --cat "$DIRECTORY" brokers/topics)" $'orders\nother'
    is "$("$KAFKAFS" --dump "$DIRECTORY")" "$before"
    refused 'usage: kafkafs --cat SOURCE PATH' "$KAFKAFS" --cat "$DIRECTORY"
}
