# The files for people: .state/status, the status of a topic and of a group, and .state/views.
# bats file_tags=asan
load ../../lib/mount
load ../../lib/proxy
load ../../lib/ensemble

setup() {
    new_cluster
    H=$M
}

populate() {
    cd "$H" || return
    echo '{"version":1,"partitions":{"0":[1,2,3],"1":[2,3,1]}}' >brokers/topics/orders
    cat .state/settled >/dev/null
    echo "orders * 0 1500 $(date -ud '125 minutes ago' +%FT%TZ)" >.state/topics/orders/offsets
    echo 'orders * * 15100000' >.state/tables/replicas
    for b in 1 2 3; do disk $b 600000000; done
    mkdir .state/groups/billing
    printf 'orders 0 60\norders 1 1500\n' >.state/groups/billing/offsets
    cd "$M" || return
}
# disk BROKER FREE: of 1 GB.
disk() { echo "$1 - $2 1000000000 $D/$1" >"$H/.state/tables/disks"; }
# The lag of the group is within max_lag in these two.
hosted() {
    start_kafkafs -o notify,max_lag=86400
    populate
}
bootstrap() {
    start_hosted -o notify
    populate
    start_proxy
    start_kafkafs -o refresh=0,max_lag=86400
    cd "$M" || return
}
other() { (cd "$H" && eval "$1" && cat .state/settled >/dev/null); }

# shows FILE PATTERN...: the file has a line for each pattern, in which one space stands for any number. It is plain
# ASCII, and reading it adds nothing to .state/errors.
shows() {
    local pattern errors
    errors=$(<.state/errors)
    TEXT=$(cat ".state/$1")
    echo "$TEXT"
    is "$(<.state/errors)" "$errors" .state/errors
    is "$(grep -c '[^ -~]\| $' <<<"$TEXT")" 0 'lines with other characters'
    for pattern in "${@:2}"; do
        grep -qE -- "${pattern// / +}" <<<"$TEXT" || fail "no line matches '$pattern'"
    done
}
# has_problems PATTERN...: the status fits a screen, is not healthy, and names only files that can be read.
has_problems() {
    local file
    shows status "$@"
    [[ $TEXT != *Healthy* ]]
    fits_screen
    while read -r file; do cat "$file" >/dev/null; done < <(sed -n '/^PROBLEMS/,/^$/p' <<<"$TEXT" | grep -oE '(\.state|config)/\S+$')
}
fits_screen() {
    [ "$(wc -l <<<"$TEXT")" -le 22 ]
    [ "$(wc -L <<<"$TEXT")" -le 80 ]
    [[ $TEXT != *...* ]]
}
is_healthy() {
    shows status '^Healthy'
    [[ $TEXT != *PROBLEMS* && ${TEXT,,} != *unknown* ]]
}

# ---- .state/status ---------------------------------------------------------------------------------------------------

@test "a healthy cluster has its size and its brokers" {
    hosted
    is_healthy
    shows status 'hosted, 3 brokers, 1 topic, 2 partitions$' '^1 running 1 2 40 % of 1 GB$' '^3 running 0 2 40 % of 1 GB$'
}

@test "each kind of problem is named with its file, and the status is healthy again afterwards" {
    hosted
    topic solo '{"0":[3]}'
    topic doomed '{"0":[2,3]}'
    echo min.insync.replicas=3 >>config/topics/orders
    settle
    kill_broker 3
    delete_topic doomed
    disk 2 70000000
    settle
    has_problems 'broker 3 is down .state/brokers/3/state' '1 partition has no leader .state/partitions/unavailable' \
        "$(wc -l <.state/partitions/under_min_isr) partitions are under min.insync" '2 partitions are under-replicated' \
        'broker 2 is running out of disk space .state/views/disks' '93 % full' '1 topic deletion is stuck .state/topics/doomed/status' \
        '^CRITICAL' 'all lack broker 3'
    start_broker 3
    disk 2 110000000
    is_healthy
}

@test "the examples in the guide" {
    start_kafkafs --name=production
    populate
    "$BATS_TEST_DIRNAME/../../lib/manual.py" 'guide/reading.md#Topics, groups and lag' tests/e2e/diagnosis/status.bats
    kill_broker 3
    "$BATS_TEST_DIRNAME/../../lib/manual.py" 'guide/reading.md#Start with the status' tests/e2e/diagnosis/status.bats
}

@test "a broker without replicas that is down, and an offline log dir, are problems" {
    mkdir "$D/spare"
    broker_file 1 "log.dirs=$D/1,$D/spare" >"$C/server-1.properties"
    start_kafkafs
    cd "$M"
    kill_broker 2
    rm -r "$D/spare"
    settle
    has_problems 'broker 2 is down' 'broker 1 has an offline log dir' '^1 running 0 0 a log dir is offline$'
    kill_broker 1
    kill_broker 3
    has_problems 'brokers 1, 2, 3 are down' 'no controller'
}

@test "a move is unthrottled after its topic has lost the lists of throttled replicas" {
    hosted
    topic t '{"0":[1]}'
    settle
    echo paused >.state/brokers/2/replication
    echo 50M >.state/admin/throttle
    echo '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}' >admin/reassign_partitions
    settle
    echo follower.replication.throttled.rate=0 >>config/brokers/2
    shows status 'throttle 0 bytes/s to 50 MB/s'
    [[ $TEXT != *unthrottled* ]]
    echo -follower.replication.throttled.replicas >>config/topics/t
    shows status 'throttle 50 MB/s' 'unthrottled on a new replica: t-0$'
    echo -leader.replication.throttled.replicas >>config/topics/t
    shows status 'no throttle' 'unthrottled: t-0$'
}

@test "moves have a progress bar that remembers those which have ended" {
    hosted
    topic t '{"0":[1],"1":[1],"2":[1],"3":[1]}'
    settle
    echo 't * * 1000000' >.state/tables/replicas
    echo paused | tee .state/brokers/{2,3}/replication
    echo 50M >.state/admin/throttle
    echo '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]},{"topic":"t","partition":1,"replicas":[3]},
        {"topic":"t","partition":2,"replicas":[3]},{"topic":"t","partition":3,"replicas":[3]}]}' >admin/reassign_partitions
    settle
    shows status '^MOVES \[-{20}\] 0 of 4 partitions, 0 bytes of 4 MB$' 'throttle 50 MB/s .state/views/moves' '^Healthy'
    shows views/moves '^t 1 3 0 bytes 1 MB \[-{10}\] 0 %$'
    echo running >.state/brokers/2/replication
    settle
    shows status '^MOVES \[#{5}-{15}\] 1 of 4 partitions, 1 MB of 4 MB$'
    kill_broker 3
    has_problems '3 moves wait for a broker that is down .state/views/moves'
    start_broker 3
    echo running >.state/brokers/3/replication
    settle
    is_healthy
    [[ $TEXT != *MOVES* && $TEXT != *THROTTLE* ]]
    echo '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}' >"$W/plan"
    echo paused >.state/brokers/1/replication
    cat "$W/plan" >admin/reassign_partitions
    settle
    shows status ' 0 of 1 partition,'
}

@test "a throttle without a move is a problem only where it slows a topic" {
    hosted
    echo follower.replication.throttled.rate=1000000 >>config/brokers/2
    shows status '^Healthy' '^THROTTLE 1 MB/s config/brokers/2$'
    echo 'follower.replication.throttled.replicas=*' >>config/topics/orders
    has_problems 'topic orders is throttled without a move config/topics/orders'
}

@test "with many brokers and long names, it keeps to one screen and shows the brokers that are down" {
    for b in {4..30}; do broker_file "$b" >"$C/server-$b.properties"; done
    hosted
    long=$(printf 'x%.0s' {1..240})
    topic "$long" '{"0":[29,1]}'
    settle
    for b in 29 30; do kill_broker $b; done
    delete_topic "$long"
    settle
    shows status '30 brokers' 'brokers 29, 30 are down' '^29 stopped' '^30 stopped' '^and [0-9]+ more brokers' 'deletion is stuck'
    fits_screen
}

@test "on a full screen, the longest details are left out whole, and a line says where they are" {
    hosted
    long=$(printf 'x%.0s' {1..240})
    topic "$long" '{"0":[3]}'
    topic "y$long" '{"0":[1]}'
    settle
    echo "y$long 0 0 9 2020-01-01T00:00:00Z" >".state/topics/y$long/offsets"
    mkdir ".state/groups/$long"
    echo "y$long 0 0" >>".state/groups/$long/offsets"
    kill_broker 3
    delete_topic "$long"
    settle
    has_problems '1 group has stopped' 'deletion is stuck' 'all lack broker 3' 'the rest is in .state/views/problems'
    [[ $TEXT != *unread* ]]
    start_broker 3
    settle
    has_problems '1 group has stopped'
    [[ $(xargs <<<"$TEXT") == *'9 unread messages dated over 1 day ago'* && $TEXT != *'the rest'* ]]
}

@test "and N more counts the partitions of the headline, in all topics" {
    hosted
    topic a '{"0":[2],"1":[2],"2":[3]}'
    topic b '{"0":[3],"1":[3]}'
    settle
    kill_broker 2
    kill_broker 3
    has_problems '5 partitions have no leader' '^ a-0 and 4 more$'
    grep '^critical partition-offline a 3 partitions have no leader: a-0 and 2 more$' .state/tables/problems
}

# bats test_tags=slow
@test "on kafka://, a check that cannot be made is unknown, and the cluster is then not healthy" {
    bootstrap
    is_healthy
    for fault in DescribeLogDirs:log-dir ListPartitionReassignments:move DescribeConfigs:min-isr ListGroups:group; do
        echo 31 >"$P/error.${fault%:*}"
        has_problems '^UNKNOWN$' "^ .*${fault#*:}.*: ."
        rm "$P/error.${fault%:*}"
    done
    is_healthy
}

@test "on kafka://, it reads the log dirs once, and ls -l asks for nothing" {
    bootstrap
    : >"$P/requests"
    ls -l .state
    is "$(<"$P/requests")" ''
    cat .state/status
    is "$(grep -c LogDirs "$P/requests")" 3
}

# bats test_tags=slow
@test "on kafka://, it shows a dead broker before the next poll, and says so if no broker responds" {
    bootstrap
    other 'rm brokers/ids/3'
    has_problems 'broker 3 is down' '2 partitions are under-replicated' '^3 down 0 2 unknown$'
    run -0 --separate-stderr "$KAFKAFS" --cat "$C" .state/status
    [[ $output == *'2 partitions are under-replicated'* ]]
    # shellcheck disable=SC2154 # `run` sets it.
    is "$stderr" ''
    other 'rm brokers/ids/[12]'
    has_problems 'no broker describes the cluster' 'size unknown'
    shows topics/orders/status '^PARTITIONS unknown: .'
    shows views/topics '^TOPIC' '^UNKNOWN all rows: .'
    [[ $TEXT != *'no topics'* ]]
}

# bats test_tags=slow
@test "on zk://, the files can be read during an outage, and say that" {
    start_ensemble
    zk create /brokers/topics/t '{"version":1,"partitions":{"0":[1]}}'
    short_sessions
    C=zk://$Z
    start_kafkafs
    cd "$M"
    has_problems 'ZooKeeper, 1 broker, 1 topic' 'broker 1 is down' 'no controller'
    zk away
    until_says '*timed out*' cat .state/tables/acls
    has_problems 'the cluster is unreachable .state/source' '^ disconnected' '^.state/last'
    head -n 1 .state/tables/problems | grep '^critical cluster-unreachable - .*disconnected'
    for file in topics/t/status views/acls; do
        shows $file '^The cluster is unreachable, so its state is unknown' '.state/source disconnected'
    done
}

@test "a saved tree is never healthy, because its present state is unknown" {
    hosted
    "$KAFKAFS" --dump "kafka://$(cat .state/bootstrap)" >"$W/dump"
    run -0 "$KAFKAFS" --cat "$W/dump" .state/{status,topics/orders/status,views/partitions}
    [[ $output != *Healthy* && $output == *'a saved tree'*'sizes, offsets and groups: '*'ISR'* ]]
}

# ---- a topic and a group ---------------------------------------------------------------------------------------------

# topic_and_group: on any source.
topic_and_group() {
    other 'echo retention.ms=86400000 >>config/topics/orders'
    other "echo 'app-0b9e1f3c-5d7a-4c21-9f00-6a1b2c3d4e5f app 10.0.0.7 orders-0' >.state/groups/billing/members"
    shows topics/orders/status '^orders: 2 partitions, replication factor 3$' '^SIZE 90.6 MB' '^GROUPS billing$' \
        '^MESSAGES 3,000; last write 2 hours ago$' '^OVERRIDES retention.ms=86400000 \(1 day\)$' '^ 1 2 2,3,1 2,3,1 0 1,500 15.1 MB$'
    shows groups/billing/status '^billing: Stable, 1 member, lag 1,440$' '^app-0b9e1f3c 10.0.0.7 1 1,440$' \
        '^orders 0 60 1,500 1,440 app-0b9e1f3c$' '^orders 1 1,500 1,500 0 none$'
    other 'echo none >.state/groups/billing/members; rm brokers/ids/3'
    shows topics/orders/status '^SIZE unknown, but at least 60.4 MB: broker 3' ' 2,3,1 2,1 .* under-replicated$'
    shows groups/billing/status '^billing: Empty, 0 members, lag 1,440$' '^No consumer'
}
@test "hosted: a topic and a group" {
    hosted
    topic_and_group
    kill_broker 2
    kill_broker 1
    shows topics/orders/status '^MESSAGES unknown: .*no leader' '^ 0 none .* unknown unknown unknown no leader$'
    shows groups/billing/status 'lag unknown$' '^UNKNOWN the lag: .' '^orders 1 1,500 unknown unknown none$'
}
# bats test_tags=slow
@test "kafka://: the same, without waiting for a poll" {
    bootstrap
    topic_and_group
    refused "$ENOENT" cat .state/groups/nobody/status
    echo 29 >"$P/error.OffsetFetch"
    shows topics/orders/status '^GROUPS unknown: .'
    shows groups/billing/status '^UNKNOWN state, members and lag: .'
}

@test "a group without any commit shows no lag of 0 to people, and the same as ever to scripts" {
    hosted
    topic empty '{"0":[1],"1":[1]}'
    settle
    mkdir .state/groups/{new,idle,done}
    printf '%s\n' 'a app host empty-0' 'b app host -' >.state/groups/idle/members
    echo 'empty * 0' >>.state/groups/done/offsets
    shows views/groups '^new Empty 0 unknown$' '^idle Stable 2 unknown$' '^done Empty 0 0$' 'no lag until it has committed'
    shows groups/new/status '^new: Empty, 0 members, no commits$'
    shows groups/idle/status 'no commits$' '^b .* 0 unknown$' '^empty 1 none 0 unknown none$'
    shows groups/done/status 'lag 0$' '^empty 1 0 0 0 none$'
    is "$(cat .state/groups/{new,idle}/lag | xargs)" '0 0'
    grep -x 'idle Stable 2 0' .state/tables/groups
}

@test "the status names a topic whose overrides are not applied, and the topic's has the command that applies them" {
    is_applied() {
        shows topics/t/status "$1"
        is "$(cat .state/status .state/topics/t/status | grep -c PENDING)" 0
    }
    start_kafkafs
    topic t '{"0":[1,2]}'
    settle
    cd "$M"
    is_applied '^OVERRIDES none$'
    echo retention.ms=60000 >>config/topics/t
    shows topics/t/status '^OVERRIDES retention.ms=60000' '^PENDING brokers 1, 2 still use earlier'
    shows status 'topic t has a PENDING config .state/topics/t/status$'
    # A broker reads all configs when it starts.
    kill_broker 2
    shows topics/t/status '^PENDING broker 1 still uses earlier'
    start_broker 2
    shows topics/t/status '^PENDING broker 1 still uses earlier'
    for change in retention.ms=70000 -retention.ms; do
        echo "$change" >>config/topics/t
        shows topics/t/status '^PENDING brokers 1, 2 '
        eval "$(grep '^ *echo ' <<<"$TEXT")"
        settle
        is_applied '^OVERRIDES '
    done
    grep -x retention.ms=604800000 .state/brokers/1/config/topics/t
    # These values are stored as written, and brokers use them in another form.
    printf '%s\n' 'cleanup.policy=compact, delete' preallocate=TRUE min.cleanable.dirty.ratio=0.50 | cat >>config/topics/t
    echo '{"version":2,"entity_path":"topics/t"}' >config/changes/config_change_
    settle
    is_applied 'preallocate='
    # Another document with the same values needs no notification.
    jq . config/topics/t >"$W/same"
    cat "$W/same" >config/topics/t
    is_applied 'preallocate='
    rm config/topics/t
    shows topics/t/status '^OVERRIDES none$' '^PENDING brokers 1, 2 '
    # The config of a topic that is being deleted no longer matters.
    echo paused >.state/brokers/1/deletion
    delete_topic t
    settle
    is_applied '^DELETION started$'
}

@test "a deletion shows the state and the directory of each replica, also on a broker that is down" {
    hosted
    echo paused >.state/brokers/2/deletion
    kill_broker 3
    delete_topic orders
    settle
    shows topics/orders/status '^DELETION ineligible: broker 3 is not running' '^ 0 1 ReplicaDeletionSuccessful removed$' \
        '^ 0 2 ReplicaDeletionStarted still there$' "^ 1 3 $(replica_state orders 1 3) still there$"
    is "$(awk '$1 == "1" { print $2 }' <<<"$TEXT" | xargs)" '1 2 3' 'the brokers of a partition that is assigned to 2,3,1'
    mv "$D/3/orders-0" "$D/3/orders-0.0123-delete"
    rm -r "$D/3/orders-1"
    shows topics/orders/status '^ 0 3 \w+ renamed, still there$' '^ 1 3 \w+ removed$'
    mv "$D/3" "$W/away"
    shows topics/orders/status '^ 1 3 \w+ unknown$' '^UNKNOWN some directories: a log dir of broker 3'
}

# ---- views -----------------------------------------------------------------------------------------------------------

@test "each table has a view with a header and one line for each of its rows" {
    hosted
    mkdir -p kafka-acl/Topic
    echo 'Allow Read * User:CN=Zoë Lee' >>kafka-acl/Topic/orders
    is "$(ls .state/views)" "$(ls .state/tables)"
    for table in .state/tables/*; do
        shows "views/${table##*/}" '^[A-Z ]*$'
        rows=$(wc -l <"$table")
        is "$(sed '/^$/,$d' <<<"$TEXT" | wc -l)" $((rows > 0 ? rows + 1 : 2)) "lines of the view of $table"
    done
    shows views/topics '^orders 90.6 MB 3,000 2 hours ago 1$'
    shows views/disks "^ 1 30.2 MB 600 MB 1 GB 40 % $D/1$"
    shows views/offsets '^billing orders 0 60 1,500 1,440$'
    shows views/acls 'User:CN=Zo%C3%AB Lee$'
    refused "$EACCES" put .state/views/disks x
}

@test "a view has the table's warning in its text, and tells an unknown value from one that does not exist" {
    hosted
    topic empty '{"0":[3]}'
    settle
    shows views/topics '^empty 0 bytes 0 none 0$'
    kill_broker 3
    shows views/topics '^empty unknown unknown unknown 0$' '^UNKNOWN some sizes are unknown: broker 3'
    shows views/partitions '^empty 0 none 3 3$'
    cat .state/tables/topics
    reason 'some sizes are unknown'
}
