# The verdict for monitors: .state/tables/problems, --status and --ignore. tests/unit/diagnosis/health has each rule's limits.
# shellcheck disable=SC2154 # `run` sets stderr.
load ../../lib/mount

setup() {
    new_cluster
    export KAFKAFS
}

# hosted OPTION...: a healthy cluster with 500 messages that are an hour old. LIVE is its address.
hosted() {
    start_kafkafs "$@"
    cd "$M" || return
    topic t '{"0":[1,2,3]}'
    echo '* - 8000000 10000000' >.state/tables/disks
    echo "t 0 0 500 $(date -ud '1 hour ago' +%FT%TZ)" >.state/topics/t/offsets
    LIVE=kafka://$(<.state/bootstrap)
}
# group NAME COMMIT
group() { mkdir ".state/groups/$1" && echo "t 0 $2" >>".state/groups/$1/offsets"; }
# rows ROW...: the table has exactly these rows, without their texts.
rows() { is "$(cut -d ' ' -f 1-3 .state/tables/problems || echo failed)" "$(printf '%s\n' "$@")"; }
notify() { echo "{\"version\":2,\"entity_path\":\"$1\"}" >config/changes/config_change_; }

# random_cluster SEED ROUNDS [FILE]. These brokers do not rebalance leaders, which could happen between two readings.
random_cluster() {
    local b
    mkdir "$W/random-$1"
    for b in 1 2 3 4; do D=$W/logs-$1 broker_file $b >"$W/random-$1/server-$b.properties"; done
    "$KAFKAFS" -o notify --run "$W/random-$1" -- "$BATS_TEST_DIRNAME/../../lib/health_model.py" . "$@"
}

# bats test_tags=slow
@test "on random clusters, the table, the screens, the lists, the metrics and safe_to_stop agree" {
    for seed in ${SEEDS:-1 2 3}; do random_cluster "$seed" 8; done
    run -1 random_cluster control 10 partitions/under_min_isr
    [[ $output == *'under_min_isr disagrees'* ]]
}

# ---- --status --------------------------------------------------------------------------------------------------------

@test "--status exits with the worst level, and judges brokers and consumers separately" {
    hosted -o notify
    run -0 --separate-stderr "$KAFKAFS" --status "$LIVE"
    is "${output%%:*}$stderr" Healthy
    [ ! -s .state/tables/problems ]
    group late 100
    [ -s .state/tables/problems ]
    run -1 "$KAFKAFS" --status "$LIVE"
    is "${lines[0]}" 'WARNING: brokers are OK; consumers have warnings.'
    run -0 "$KAFKAFS" --status -o max_lag=3700 "$LIVE"
    echo "t 0 0 500 $(date -ud tomorrow +%FT%TZ)" >.state/topics/t/offsets
    rows 'unknown group-stopped late'
    run -3 "$KAFKAFS" --status "$LIVE"
    kill_broker 3
    run -1 "$KAFKAFS" --status "$LIVE"
    rmdir .state/groups/late
    echo min.insync.replicas=3 >>config/topics/t
    run -2 "$KAFKAFS" --status "$LIVE"
    is "${lines[0]}" 'CRITICAL: brokers have critical problems; consumers are OK.'
}

@test "--status gives 3 for the caller's mistakes, wherever they stand" {
    hosted
    echo group-stopped >"$W/bad"
    for words in --status "--typo --status $LIVE" "--status $LIVE extra" "--check --status $LIVE" "--status $W/none" \
        "--status --run $LIVE" "--status kafka://host:port" "--status --ignore=$W/"{none,bad}" $LIVE" \
        "--status -o max_lag="{5m,-1,}" $LIVE" "--status --command-config=$W/none $LIVE"; do
        # shellcheck disable=SC2086
        run -3 --separate-stderr "$KAFKAFS" $words
        is "$output" "UNKNOWN: ${stderr#kafkafs: }"
    done
    # shellcheck disable=SC2016
    run -3 sh -c '"$KAFKAFS" --status "$1" >/dev/full' - "$LIVE"
}

@test "--status of a cluster directory asks its mount, or says that there is none" {
    hosted
    run -0 "$KAFKAFS" --status "$C"
    run -3 "$KAFKAFS" --status -o max_lag=5 "$C"
    kill_broker 3
    run -1 "$KAFKAFS" --status "$C"
    cd /
    stop_kafkafs
    run -2 "$KAFKAFS" --status "$C"
    [[ ${lines[0]} == 'CRITICAL: the cluster directory is not mounted'* && $output != *down* ]]
    run -3 "$KAFKAFS" --status --ignore=<(echo 'cluster-unreachable -') "$C"
    [[ ${lines[0]} == 'UNKNOWN: the cluster directory is not mounted'* ]]
    run -2 "$KAFKAFS" --status "$LIVE"
    [[ $output == CRITICAL:*refused* && $output != *mounted* ]]
    run -3 "$KAFKAFS" --status --ignore=<(echo 'cluster-unreachable -') "$LIVE"
}

@test "a silent broker's row has its address and the error" {
    unused=$(reserve_ports 1)
    hosted
    port=$(field brokers/ids/3 .port)
    run -0 "$KAFKAFS" --connect-to=":$port:127.0.0.1:$unused" --cat "$LIVE" .state/tables/problems
    grep "^critical broker-unreachable 3 .*127.0.0.1:$port.*refused" <<<"$output"
}

# ---- --ignore --------------------------------------------------------------------------------------------------------

@test "the line that a group's status prints ignores that group alone, without a new mount" {
    cd "$W"
    : >ignored
    hosted -o ignore=ignored
    for name in 'a*' '[a]b' 'Zoë #1' 'x%2Fy\z' '#1' ab; do group "$name" 100; done
    for name in 'a*' '[a]b' 'Zoë #1' 'x%2Fy\z' '#1'; do grep ^group-stopped ".state/groups/$name/status" >>"$W/ignored"; done
    is "$(grep -v ^ignored .state/tables/problems | cut -d ' ' -f 3)" ab
    sed -n 2p .state/views/groups | grep '^ab .* warning: group-stopped$'
    grep '^IGNORED  *group-stopped' '.state/groups/a*/status'
    echo 'group-* ?b' >>"$W/ignored"
    [[ $(<.state/status) == Healthy*'6 problems ignored'* ]]
    echo 'group-stopped two words' >>"$W/ignored"
    is "$(grep -c ^warning .state/tables/problems)" 6
    reason "nothing is ignored: $W/ignored: line 7"
    rm "$W/ignored"
    [[ $(<.state/status) == WARNING*'nothing is ignored'* ]]
}

@test "a limit covers a row only so far, and never what is unknown" {
    ignore() { printf '%s\n' "$@" >"$W/ignored"; }
    ignore
    hosted -o "ignore=$W/ignored"
    group g 480
    for line in 'group-* g 20' 'group-stopped g 2h'; do
        ignore "$line" '* g 1'
        rows 'ignored group-stopped g'
        "$KAFKAFS" --status --ignore="$W/ignored" "$LIVE"
        "$KAFKAFS" --check --ignore="$W/ignored" "$LIVE"
    done
    ignore 'group-* g 19' '* g 59m' '* g 1s' 'group-behind g 2h'
    rows 'warning group-stopped g'
    ignore '* g 2h'
    echo "t 0 490 500 $(date -ud '1 hour ago' +%FT%TZ)" >.state/topics/t/offsets
    rows 'warning group-overrun g' 'ignored group-stopped g'
    ignore '* g 2h' '* g 1000'
    topic undated '{"0":[1]}'
    echo 'undated 0 0 10 -' >.state/topics/undated/offsets
    echo 'undated 0 0' >>.state/groups/g/offsets
    rows 'unknown group-stopped g' 'ignored group-overrun g' 'ignored group-stopped g'
}

@test "an age covers a group only if it covers each of its partitions" {
    echo 'group-stopped g 2h' >"$W/ignored"
    hosted -o "ignore=$W/ignored"
    topic wide '{"0":[1],"1":[1]}'
    mkdir .state/groups/g
    dated() { echo "wide $1 0 500 $(date -ud "$2 ago" +%FT%TZ)" >.state/topics/wide/offsets; }
    dated '*' '1 hour'
    echo 'wide * 100' >>.state/groups/g/offsets
    rows 'ignored group-stopped g'
    for partition in 0 1; do
        dated '*' '1 hour'
        dated $partition '3 hours'
        rows 'warning group-stopped g'
    done
}

@test "a partition without a commit is reported with and without members, and an age covers both" {
    : >"$W/ignored"
    hosted -o "ignore=$W/ignored"
    topic grown '{"0":[1],"1":[1]}'
    echo "grown * 0 500 $(date -ud '1 hour ago' +%FT%TZ)" >.state/topics/grown/offsets
    mkdir .state/groups/g
    echo 'grown 0 500' >>.state/groups/g/offsets
    for members in 'm app host grown-0' none; do
        echo "$members" >.state/groups/g/members
        : >"$W/ignored"
        rows 'warning group-unassigned g'
        "$KAFKAFS" --cat "$LIVE" .state/tables/problems | grep 'grown-1 has 500 unread .* no commit$'
        is "$(<.state/groups/g/offsets)" 'grown 0 500 500 0'
        refused 'No data available' cat .state/groups/g/lag
        grep -x 'group-unassigned g 2h' .state/groups/g/status >"$W/ignored"
        rows 'ignored group-unassigned g'
    done
    # A group that has left this topic behind can drop it.
    echo 't 0 500' >>.state/groups/g/offsets
    grep ^echo .state/groups/g/status | sh
    is "$(<.state/groups/g/offsets)" 't 0 500 500 0'
    rows
}

@test "the limit for markers holds while retention deletes them, and many unread messages get none like it" {
    : >"$W/ignored"
    hosted -o "ignore=$W/ignored"
    topic __transaction_state '{"0":[1]}'
    group sink 496
    group late 100
    grep ^group- .state/groups/sink/status >"$W/ignored"
    is "$(<"$W/ignored")" 'group-* sink 20'
    echo "t 0 498 500 $(date -ud '1 hour ago' +%FT%TZ)" >.state/topics/t/offsets
    rows 'warning group-overrun late' 'warning group-stopped late' 'ignored group-'{overrun,stopped}' sink'
    grep -x 'group-overrun late 500' .state/groups/late/status
    : >"$W/ignored"
    is "$(grep ^group- .state/groups/sink/status)" 'group-* sink 20'
}

@test "a group's status prints limits that cover each kind of row" {
    : >"$W/ignored"
    hosted -o "ignore=$W/ignored"
    topic wide '{"0":[1],"1":[1]}'
    echo 'wide * 0 900 2020-01-01T00:00:00Z' >.state/topics/wide/offsets
    group g 100
    echo 'wide 0 900' >>.state/groups/g/offsets
    echo 'm app host t-0,wide-0' >.state/groups/g/members
    echo 'wide 0 0 870 -' >.state/topics/wide/offsets
    echo "t 0 102 500 $(date -ud '3 days ago' +%FT%TZ)" >.state/topics/t/offsets
    lines_to_add=$(grep ^group- .state/groups/g/status)
    is "$(xargs <<<"$lines_to_add")" 'group-overrun g 20 group-ahead g 50 group-unassigned g 1000 group-behind g 8d'
    echo "$lines_to_add" >"$W/ignored"
    rows 'ignored group-'{overrun,ahead,unassigned,behind}' g'
}

@test "a group that is current in another topic gets the line that drops its old commit" {
    hosted
    topic new '{"0":[1]}'
    echo 'new 0 0 9 -' >.state/topics/new/offsets
    for name in "it's \$(false)" 'Zoë %25s\c'; do
        group "$name" 100
        run -1 grep -e '^echo' -e current ".state/groups/$name/status"
        echo 'new 0 9' >>".state/groups/$name/offsets"
        grep 'current in topic new, so it may no longer read t$' .state/tables/problems
        grep ^echo ".state/groups/$name/status" | sh
        is "$(<".state/groups/$name/offsets")" 'new 0 9 9 0'
    done
}

@test "one file serves --status and --check, and each still finds a typo" {
    hosted
    group late 100
    store_config topics/gone retention.ms=1000
    printf '%s\r\n' 'group-* late # a batch job' 'topic-config-orphan /config/topics/gone' >"$W/both"
    run -0 --separate-stderr "$KAFKAFS" --status --ignore="$W/both" "$LIVE"
    is "$stderr" ''
    echo 'group-stoped late' >"$W/typo"
    run -1 --separate-stderr "$KAFKAFS" --status --ignore="$W/typo" "$LIVE"
    [[ $stderr == *'line 1: there is no rule group-stoped' ]]
    cd /
    stop_kafkafs
    run --separate-stderr "$KAFKAFS" --check --ignore="$W/both" "$C"
    [[ $output == *'1 accepted'* && $stderr == '' ]]
    run -2 "$KAFKAFS" --check --ignore="$W/typo" "$C"
    refused "$ENOENT" "$KAFKAFS" --ignore="$W/none" --cat "$C" brokers/topics
    run -1 "$KAFKAFS" -o ignore="$W/none" "$C" "$M"
}

@test "the screen gives a group rule a headline and one whole detail, with any number of groups and any names" {
    problem_lines() { sed -n '/^PROBLEMS/,/^$/p' .state/status | grep '^ '; }
    hosted
    group "$(printf 'é%.0s' {1..15})" 1
    is "$(problem_lines | tail -n +2 | tr -d ' \n')" "$(printf '%%C3%%A9%.0s' {1..15}):t-0has499unreadmessagesdatedover5minutesago"
    grep ' .state/views/groups$' .state/status
    for name in "$(printf 'x%.0s' {1..240})" g{1..30}; do group "$name" 0; done
    is "$(problem_lines | wc -l)" 2
    grep '32 groups have stopped' .state/status
    topic __transaction_state '{"0":[1]}'
    [[ $(problem_lines | xargs) == *'these may be compacted, aborted or markers' ]]
}

# ---- a hosted cluster ------------------------------------------------------------------------------------------------

@test "damage by hand is reported until it is repaired" {
    hosted
    rm -r "$D"/[12]/t-0
    rows 'warning replica-missing t'
    grep 'replica-missing: 2 replicas' .state/topics/t/status
    for b in 1 2; do kill_broker $b && start_broker $b; done
    rows
    topic u '{"0":[1]}'
    rm -r brokers/topics/u
    rows 'warning metadata -'
    sh .state/repair
    rows
    store_config topics/u retention.ms=1000
    rows 'warning metadata -'
}

@test "the kept result of the check does not hide a change on a disk" {
    hosted
    rows
    mkdir "$D/1/t-1"
    rows 'warning metadata -'
    mv "$D/1/t-1" "$D/1/u-1"
    grep 'log-dir-leftover at /brokers/topics/u$' .state/tables/problems
    rmdir "$D/1/u-1"
    rows
}

@test "a full second disk is named" {
    mkdir "$D/second"
    broker_file 2 "log.dirs=$D/2,$D/second" >"$C/server-2.properties"
    hosted
    echo "2 - 101 1000 $D/second" >.state/tables/disks
    rows
    echo "2 - 100 1000 $D/second" >.state/tables/disks
    grep -x "warning disk-full 2 .*90 % full: $D/second" .state/tables/problems
    run -1 "$KAFKAFS" --status "$LIVE"
}

@test "a minimum counts once it is applied, and notes leave the cluster healthy" {
    hosted
    echo min.insync.replicas=4 >>config/topics/t
    rows 'note config-pending t'
    is "$(cat .state/partitions/under_min_isr .state/brokers/1/safe_to_stop)" yes
    notify topics/t
    rows 'note partition-under-min-isr t'
    is "$(<.state/partitions/under_min_isr)" t-0
    grep ^no: .state/brokers/1/safe_to_stop
    group late 100
    topic __consumer_offsets '{"0":[1]}'
    echo paused >.state/brokers/2/deletion
    delete_topic t
    rows 'note deletion-paused t' 'note offsets-topic-one-replica __consumer_offsets'
    grep ^Healthy .state/status
    kill_broker 2
    grep '^warning deletion-stuck t .*broker 2' .state/tables/problems
}

# bats test_tags=slow
@test "topics that are created, moved and deleted during the readings raise no alarm" {
    hosted
    for i in {1..60}; do
        echo '{"partitions":20,"replication_factor":2}' >"brokers/topics/n$((i % 2))"
        echo "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[$((i % 3 + 1))]}]}" >admin/reassign_partitions
        delete_topic "n$((i % 2))"
    done 3>&- &
    writer=$!
    while kill -0 $writer 2>/dev/null; do cat .state/tables/problems && echo read; done >"$W/seen"
    wait $writer
    is "$(grep -v '^unknown .*still busy' "$W/seen" | sort -u)" read
}

# bats test_tags=slow
@test "a topic that the controller has yet to give an id is no fault, and a leftover beside it still is" {
    hosted
    remount_with --wait=none
    readings() {
        for i in $(seq "$2" -1 1); do echo '{"partitions":1}' >"brokers/topics/$1$i"; done 3>&- &
        while kill -0 $! 2>/dev/null; do cat .state/tables/problems && echo read; done >"$W/seen"
        wait $!
    }
    readings a 400
    is "$(grep -v '^unknown .*still busy' "$W/seen" | sort -u)" read
    store_config topics/orphan flush.ms=1
    readings b 100
    is "$(grep -cE '^(warning|unknown) metadata ' "$W/seen")" "$(grep -cx read "$W/seen")"
    settle
    grep '^warning metadata .*orphan' .state/tables/problems
}

@test "health.md describes exactly the rules, with their levels" {
    cd "$BATS_TEST_DIRNAME/../../.."
    # shellcheck disable=SC2016 # Markdown
    diff <(sed -nE 's/^\| `([a-z-]+)` \| (critical|warning|note) .*/\1 \2/p' docs/reference/health.md) \
        <(sed -nE 's/^ *\{"([a-z-]+)", PROBLEM_([A-Z]+).*/\1 \L\2/p' controller/diagnosis/health/rules.c)
}

@test "the rule metadata does not repeat that a hosted broker is down, but names a broker that never existed" {
    hosted
    topic alone '{"0":[3]}'
    topic doomed '{"0":[3],"1":[2,3]}'
    rm brokers/ids/3
    topic new '{"0":[3],"1":[2]}'
    topic unborn '{"0":[3]}'
    delete_topic doomed
    echo '{"version":1,"partitions":[{"topic":"new","partition":1,"replicas":[3]}]}' >admin/reassign_partitions
    grep topic-all-replicas-retired .state/check
    grep '^critical partition-offline alone ' .state/tables/problems
    run -1 grep '^[a-z]* metadata ' .state/tables/problems
    topic typo '{"0":[3,9]}'
    grep '^warning metadata .*/typo$' .state/tables/problems
}
