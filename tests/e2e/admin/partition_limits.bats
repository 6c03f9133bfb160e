# The three ways to create topics share their limits, and their wait for a deletion.
load ../../lib/mount
load ../../lib/proxy
load ../../lib/wire

WAYS=(one_topic create_topics topics)

setup() { new_cluster; }
# create WAY COUNT TOPIC...
create() {
    local topic entries='' value="{\"partitions\":$2}"
    for topic in "${@:3}"; do
        entries+=",\"$topic\":$value"
        [ "$1" != one_topic ] || put_line "$M/brokers/topics/$topic" "$value" || return
    done
    [ "$1" = one_topic ] || put_line "$M/.state/admin/$1" "{\"topics\":{${entries#,}}}"
}
through_proxy() {
    start_hosted
    start_proxy
    start_kafkafs -o write,refresh=0
}
needs_plain_build() {
    (ulimit -v 2000000 && ASAN_OPTIONS='' TSAN_OPTIONS='' "$KAFKAFS" --version) || skip 'a sanitizer needs more address space'
}
limit_address_space() {
    needs_plain_build
    # shellcheck disable=SC2034 # start_kafkafs reads it.
    KAFKAFS_WRAPPER=(prlimit --as=2048000000)
}

@test "a count above the limit is refused before any change or validation is sent" {
    through_proxy
    M=$H topic old '{"0":[1]}'
    for way in "${WAYS[@]}"; do
        for count in 125001 2000000000; do
            for mount in "$M" "$H"; do
                M=$mount refused "$EINVAL" create "$way" $count a b
                M=$mount reason 'at most 125000 partitions'
            done
        done
    done
    refused "$EINVAL" create topics 125001 old
    run -1 grep ^Create "$P/requests"
    create topics 1 a
    grep ^CreateTopics "$P/requests"
}

@test "too many partitions in one write are refused before any validation is sent" {
    through_proxy
    for way in create_topics topics; do
        for mount in "$M" "$H"; do
            M=$mount refused "$EINVAL" create $way 50000 t{1..2000}
            M=$mount reason 'at most 1000000 partitions can be added at once'
        done
    done
    run -1 grep ^Create "$P/requests"
    # A million partitions are within the limit, so the cluster is asked. It has too few brokers for this topic.
    refused "$EINVAL" put_line "$M/.state/admin/create_topics" \
        "{\"topics\":{$(seq -f '"t%g":{"partitions":125000,"replication_factor":9}' -s , 8)}}"
    grep ^CreateTopics "$P/requests"
}

@test "so are too many in one request to a hosted broker, where existing partitions do not count" {
    start_kafkafs
    create create_topics 1 t{0..9}
    wire '
broker = connect(int((M / ".state/controller/broker").read_text()))
def create(n):
    topics = [{"Name": f"n{i}", "NumPartitions": 125000, "ReplicationFactor": 9} for i in range(n)]
    return broker.ask("CreateTopics", 7, Topics=topics)["Topics"][0]["ErrorMessage"]
def grow(count):
    topics = [{"Name": f"t{i}", "Count": count, "Assignments": []} for i in range(10)]
    return broker.ask("CreatePartitions", 3, Topics=topics)["Results"][0]["ErrorMessage"]
assert "at most 1000000 partitions" in create(9) and "at most 1000000" not in create(8)
assert "at most 1000000 partitions" in grow(100002) and "at most 1000000" not in grow(100001)'
}

# has_asked_again COUNT
has_asked_again() { [ "$(grep -c ^CreateTopics "$P/requests")" -ge $(($1 + 2)) ] && echo yes; }
# recreate WAY TOPIC...: the deletion of t ends while the write waits for the name.
recreate() {
    local asked
    echo paused >"$H/.state/brokers/1/deletion"
    M=$H topic t '{"0":[1]}'
    M=$H delete_topic t
    settle
    asked=$(grep -c ^CreateTopics "$P/requests" || true)
    create "$1" 2 "${@:2}" &
    until_says yes has_asked_again "$asked"
    echo running >"$H/.state/brokers/1/deletion"
    wait $!
    is "$(field "$H/brokers/topics/t/.data" '.partitions | length')" 2
    M=$H delete_topic t
}

# bats test_tags=slow
@test "in ZooKeeper mode, each way on kafka:// waits for a deletion to free the name" {
    through_proxy
    for way in "${WAYS[@]}"; do
        recreate "$way" t
        recreate "$way" t "beside-$way"
    done
}

# bats test_tags=slow
@test "if that deletion does not end, the write fails and creates nothing" {
    through_proxy
    echo paused >"$H/.state/brokers/1/deletion"
    M=$H topic t '{"0":[1]}'
    M=$H delete_topic t
    refused "$EEXIST" create topics 1 other t
    reason 'marked for deletion'
    [ ! -e "$H/brokers/topics/other" ]
}

@test "partitions that cannot fit in the address space are refused, and the cluster mounts again" {
    limit_address_space
    start_kafkafs
    refused 'Cannot allocate memory' create topics 50000 t{1..20}
    reason '1,000,000 partitions'
    refused 'Cannot allocate memory' create create_topics 50000 t{1..20}
    create topics 1 t{1..20}
    refused 'Cannot allocate memory' create topics 50000 t{1..20}
    stop_kafkafs
    start_kafkafs
    is "$(wc -l <"$M/.state/tables/partitions")" 20
}

# The replicas are on a broker that does not exist, so that they cost no work on the disk.
large_topic() { cat <<<"{\"partitions\":{$(seq -f '"%g":[9]' -s , 0 29999)}}" >"$M/brokers/topics/$1"; }

@test "the partitions that exist count too, also for a Kafka client, until their topic has gone" {
    limit_address_space
    start_kafkafs
    prlimit --pid "$DAEMON" --as="$(awk '/^VmSize/ { printf "%.0f", $2 * 1024 + 75e6 }' "/proc/$DAEMON/status")"
    large_topic first
    refused 'Cannot allocate memory' large_topic second
    # shellcheck disable=SC2016 # The inner shell expands it.
    refused 'of memory' env XDG_STATE_HOME="$W" "$KAFKAFS" -o write --run "kafka://$(field "$M/brokers/ids/1" '"\(.host):\(.port)"')" -- \
        sh -c 'echo "$0" >brokers/topics/second' '{"partitions":30000}'
    rm -r "$M/brokers/topics/first"
    large_topic second
}

@test "the limit of a control group counts" {
    needs_mount_namespace
    grep -q '^SwapTotal: *0 ' /proc/meminfo || skip 'this machine has swap'
    [ -d /sys/fs/cgroup ] || skip 'this machine has no /sys/fs/cgroup'
    # shellcheck disable=SC2016 # The inner shell expands it.
    refused 'may use 50 MB' unshare -m sh -ec 'mount -t tmpfs none /sys/fs/cgroup; cd /sys/fs/cgroup; mkdir memory
        echo 50000000 | tee memory.max memory/memory.limit_in_bytes; exec "$@"' - \
        "$KAFKAFS" --run "$C" -- sh -c 'echo "$0" >brokers/topics/t' '{"partitions":50000}'
}

@test "too little address space for the store is named" {
    needs_plain_build
    refused 'needs 1 GiB of address space' prlimit --as=900000000 "$KAFKAFS" "$C" "$M"
}
