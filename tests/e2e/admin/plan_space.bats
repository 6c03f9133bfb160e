# Plans and bytes: .state/plans/balance_bytes, and the free space of disks. It runs the example in plans.md.
load ../../lib/mount
load ../../lib/proxy
load ../../lib/held

setup() {
    new_cluster
    PLANS=$M/.state/plans
}

# small_disk DIR: a file system of 10 MiB.
small_disk() {
    mkdir -p "$1"
    needs_root 'mount a small disk'
    mount -t tmpfs -o size=10m none "$1" || skip "no mounts here"
}
# grow SIZE LOG...: the files are sparse.
grow() {
    local log
    for log in "${@:2}"; do truncate -s "$1" "$log/00000000000000000000.log"; done
}
targets() { field "$PLANS/$1" '[.partitions[] | "\(.topic)-\(.partition):\(.replicas | map(tostring) | join(""))"]'; }
move() { echo "{\"partitions\":[{\"topic\":\"t\",\"partition\":$1,\"replicas\":[$2]}]}" >"$M/admin/reassign_partitions"; }

@test "balance_bytes moves the large partitions, which balance leaves alone" {
    start_kafkafs
    topic big '{"0":[1],"1":[1]}'
    topic small '{"0":[2],"1":[2],"2":[3],"3":[3]}'
    settle
    is "$(targets balance_bytes)" ''
    grow 1M "$D"/1/big-{0,1}
    grow 1K "$D/2/small-0"
    is "$(targets balance) $(targets balance_bytes)" ' big-0:3'
}

@test "every plan avoids a small disk, and says so if it cannot" {
    small_disk "$D/2"
    start_kafkafs
    topic t '{"0":[1],"1":[1],"2":[1]}'
    settle
    grow 1M "$D"/1/t-{0,1,2}
    for plan in drain/1 replicas/t/2 balance balance_bytes; do [[ $(targets "$plan") =~ :1?2 ]]; done
    grow 9500K "$D"/1/t-{0,1,2}
    for plan in drain/1 replicas/t/2 balance balance_bytes; do [[ $(targets "$plan") =~ ^(t-.:1?3,?)+$ ]]; done
    reason 'more copies would take a disk of broker 2 beyond 90 %'
    is "$(targets drain/1,3)" t-0:2,t-1:2,t-2:2
    reason 'the copies exceed the free space of broker 2'
}

@test "brokers on one file system share its space" {
    small_disk "$W/shared"
    for b in 2 3; do echo "log.dirs=$W/shared/$b" >>"$C/server-$b.properties"; done
    start_kafkafs
    topic t '{"0":[1],"1":[1]}'
    settle
    grow 6M "$D"/1/t-{0,1}
    cat "$PLANS/drain/1"
    reason 'exceed the free space'
}

@test "a written plan has the warning, and is held only if its copies do not fit" {
    small_disk "$D/2"
    start_kafkafs -o guard,confirm
    topic t '{"0":[1],"1":[1]}'
    settle
    grow 9500K "$D/1/t-0"
    grow 11M "$D/1/t-1"
    cd "$M"
    move 0 1,2
    settle
    grep 'WARN .*take a disk of broker 2 beyond 90 %' .state/errors
    refused "$EPERM" move 1 1,2
    is_held '*the copies exceed the free space of broker 2*'
    grow 12M "$D/1/t-1"
    confirm "$ID"
    settle
    is "$(assigned t 1)" 1,2
}

@test "kafka:// takes sizes and free bytes from the brokers" {
    start_hosted
    M=$H topic t '{"0":[1],"1":[1],"2":[1]}'
    M=$H settle
    start_proxy
    start_kafkafs -o write,confirm
    echo '{"PartitionSize":600}' >"$P/set.DescribeLogDirs"
    is "$(targets balance_bytes)" t-0:2,t-1:3
    reason 'the free space of some brokers (2,3) is unknown'
    begin_command
    echo '{"PartitionSize":600,"TotalBytes":10000,"UsableBytes":500}' >"$P/set.DescribeLogDirs"
    is "$(targets balance_bytes)" ''
    reason 'beyond 90 %'
    cd "$M"
    refused "$EPERM" move 0 2
    is_held '*the copies exceed the free space of broker 2*'
    echo 31 >"$P/error.DescribeLogDirs"
    move 0 2
    grep 'the size of some copies (1) is unknown' .state/errors
}

@test "the example of the manual" {
    small_disk "$D/1"
    start_kafkafs
    topic orders '{"0":[2]}'
    settle
    grow 1G "$D/2/orders-0"
    cd "$M"
    "$BATS_TEST_DIRNAME/../../lib/manual.py" reference/plans.md tests/e2e/admin/plan_space.bats 3>&- 4>&-
}
