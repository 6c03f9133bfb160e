# The examples and tables in docs/ are true. tests/lib/manual.py runs the examples.
load ../../lib/mount

setup() {
    new_cluster
    DOCS=$BATS_TEST_DIRNAME/../../../docs
    export KAFKAFS
    mkdir "$W/user"
    cd "$W/user" || return
}

# examples PAGE [OLD=NEW...]
examples() {
    "$BATS_TEST_DIRNAME/../../lib/manual.py" "$1" tests/e2e/program/manual.bats "${@:2}" 3>&- 4>&-
}

# A hosted cluster of four brokers stands in for the live one. Each broker has two replicas of `orders`.
start_live_cluster() {
    broker_file 4 listeners=PLAINTEXT://127.0.0.1:0 "$@" >"$C/server-4.properties"
    start_kafkafs -o listen=127.0.0.1 # The jobs of git.md connect as another user.
    topic orders '{"0":[1,2],"1":[2,3],"2":[3,4],"3":[4,1]}'
    LIVE=kafka://$(cat "$M/.state/bootstrap")
}

@test "install.md: the first mount" {
    examples guide/install.md
}

@test "README.md: the hosted example, at a terminal" {
    examples ../README.md
}

@test "hosted.md: the state machines, deletions, a notification and a zombie controller" {
    examples guide/hosted.md
}

@test "tasks.md: the table of moves" {
    start_kafkafs
    topic orders '{"0":[1]}'
    cd "$M"
    echo 'orders * * 1000000' >.state/tables/replicas
    echo paused >.state/brokers/3/replication
    echo '{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[3]}]}' >admin/reassign_partitions
    examples guide/tasks.md
}

@test "rehearsing.md: a full staged disk shows in the status and warns of a plan, but stops no move" {
    start_kafkafs -o guard
    topic orders '{"0":[1]}'
    cd "$M"
    echo 'orders * * 1000000' >.state/tables/replicas
    echo '2 - 10 10000000' >.state/tables/disks
    grep 'broker 2 is running out of disk space' .state/status
    echo '{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[2]}]}' >admin/reassign_partitions
    grep 'exceed the free space of broker 2' .state/errors
    is "$(assigned orders 0)" 2
}

@test "cluster-directory.md: the example's broker files start three brokers" {
    cp "$BATS_TEST_DIRNAME"/../../../mnt-example/cluster/*.properties "$C"
    start_kafkafs
    is "$(cat "$M"/.state/brokers/*/state | xargs)" 'running running running'
}

@test "check.md: a report" {
    start_kafkafs
    topic orders '{"0":[1],"1":[1]}'
    stop_kafkafs
    "$KAFKAFS" --dump "$C" >tree.txt
    echo '/config/users/anna data={"version":1,"config":{"consumer_byte_rate":"10MB"}}' >>tree.txt
    examples reference/check.md
}

# bats test_tags=slow
@test "metrics.md: the lag of all groups, and what is unknown" {
    export_lag() { examples reference/metrics.md "/mnt/prod=$1" "/var/lib/prometheus/node-exporter=$PWD" && grep -v '^#' kafka_lag.prom; }
    start_kafkafs
    topic orders '{"0":[1]}'
    mkdir "$M/.state/groups/a \"b\\"
    echo 'orders 0 0' >>"$M/.state/groups/a \"b\\/offsets"
    is "$(export_lag "$M")" 'kafka_consumergroup_lag{consumergroup="a%20\"b\\",topic="orders",partition="0"} 0
kafkafs_lag_unknown 0'
    if command -v promtool; then promtool check metrics <kafka_lag.prom; fi
    mkdir -p saved/.state/tables
    printf '%s\n' 'a t 0 5 12 7' 'a t 1 5 - -' 'a t 2 9 8 -1' 'b - - - - -' >saved/.state/tables/offsets
    is "$(export_lag saved)" 'kafka_consumergroup_lag{consumergroup="a",topic="t",partition="0"} 7
kafkafs_lag_unknown 3'
    is "$(export_lag missing)" 'kafkafs_lag_unknown 1'
}

@test "monitoring.md: cron mails only problems, and Prometheus gets each row" {
    export_problems() {
        examples guide/monitoring.md "kafka://broker:9092=$1" "/etc/=$PWD/" "/var/lib/prometheus/node-exporter=$PWD" &&
            grep -v '^#' kafka_problems.prom
    }
    cron() {
        sed -n "s|/etc/|$PWD/|; s|kafka://broker:9092|$LIVE|; s|^\\*/5 [* ]*||p" "$DOCS/guide/monitoring.md" | PATH=${KAFKAFS%/*}:$PATH sh 2>&1
    }
    stop_group() { mkdir "$M/.state/groups/$1" && echo 'orders 0 0' >>"$M/.state/groups/$1/offsets"; }
    start_live_cluster
    echo '* - 8000000 10000000' >"$M/.state/tables/disks"
    echo "orders 0 0 100 $(date -ud '20 hours ago' +%FT%TZ)" >"$M/.state/topics/orders/offsets"
    stop_group nightly-report
    is "$(export_problems "$LIVE")" 'kafkafs_problem{level="ignored",rule="group-stopped",subject="nightly-report"} 1'
    is "$(cron)" ''
    stop_group 'a "b'
    export_problems "$LIVE" | grep -Fx 'kafkafs_problem{level="warning",rule="group-stopped",subject="a%20\"b"} 1'
    stop_group 'CORP\connect'
    [[ $(cron) == WARNING:*'CORP\connect'*BROKER* ]]
    stop_kafkafs
    is "$(export_problems "$LIVE")" 'kafkafs_problem{level="critical",rule="cluster-unreachable",subject="-"} 1'
}

@test "writing.md: a typo is declined, and one answer covers a loop" {
    start_live_cluster
    topic payments '{"0":[1]}'
    echo 'orders 0 0 100 2026-01-01T00:00:00Z' >"$M/.state/topics/orders/offsets"
    XDG_STATE_HOME=$W/state examples guide/writing.md "kafka://broker:9092=$LIVE"
    is "$(jq -c .config "$M"/config/topics/{orders,payments} | uniq)" '{"compression.type":"zstd"}'
}

@test "writing.md: a script's dry run lists all its changes, and its real run stops at a failure or an unset variable" {
    script_line() { HOME=$W/user XDG_STATE_HOME=$W/state PATH=${KAFKAFS%/*}:$PATH bash -c \
        "$(grep "^kafkafs -o $1 .*retire-topics" "$DOCS/guide/writing.md" | sed "s|kafka://broker:9092|$LIVE|")" </dev/null; }
    retire() { printf 'mkdir admin/delete_topics/%s\n' "$@" >bin/retire-topics; }
    start_live_cluster
    topic clicks '{"0":[1]}'
    mkdir bin
    retire orders clicks
    run -1 script_line confirm=all
    is "$(grep -c 'held and not applied' <<<"$output")" 2
    # shellcheck disable=SC2016 # The script's shell expands it.
    for first in typo 'orders$UNSET'; do
        retire "$first" clicks
        run ! script_line write
    done
    is "$(cd "$M/brokers/topics" && echo *)" 'clicks orders'
    retire orders clicks
    script_line write
    settle
    is "$(ls "$M/brokers/topics")" ''
}

@test "confirm.md: two lines are held as one write" {
    start_kafkafs -o guard
    topic orders '{"0":[1]}'
    echo 'orders 0 0 100 -' >"$M/.state/topics/orders/offsets"
    stop_kafkafs
    start_kafkafs -o confirm=all
    cd "$M"
    HOME=$W/user examples reference/confirm.md
    is "$(jq -cS .config config/topics/orders)" '{"flush.ms":"1000","segment.ms":"900000"}'
}

@test "rehearsing.md: a broker is drained on a clone, and not in the original" {
    start_live_cluster
    examples reference/rehearsing.md "kafka://broker:9092=$LIVE"
    [ -d rehearsal/broker-2/orders-1 ]
    [ ! -e rehearsal/broker-3/orders-1 ]
    settle
    is "$(assigned orders 1)" 2,3
}

@test "run.md and connecting.md: --run and --cat" {
    start_live_cluster
    XDG_STATE_HOME=$W/state examples reference/run.md "kafka://broker:9092=$LIVE"
    examples guide/connecting.md "kafka://broker:9092=$LIVE"
}

# job HEADING: that job of git.md. Root runs it as an ordinary user, who has no /dev/fuse.
# shellcheck disable=SC2016 # These are for sed and the inner shell.
job() {
    local script wrapper=()
    script=$(sed -n "/^## $1/,/^## /p" "$DOCS/guide/git.md" | sed '1,/^```sh/d; /^```/,$d')
    if [ $UID = 0 ] && unshare -m true; then
        chown -R 65534 . ../origin
        wrapper=(unshare -m sh -ec 'mount --bind /dev/null /dev/fuse; mount --bind "$0" /mnt; cd /mnt/user/cluster
            HOME=/none TMPDIR=$PWD GIT_CONFIG_GLOBAL=/mnt/gitconfig PATH=/mnt:$PATH exec "$@"' "$W"
            setpriv --reuid=65534 --regid=65534 --clear-groups)
    fi
    PATH=$W:$PATH "${wrapper[@]}" sh -euc "${script//kafka:\/\/broker:9092/$LIVE}"
}
# pipeline STATUS: runs both jobs. The second has this status.
pipeline() {
    job 'Review in a pipeline'
    run "-$1" job 'Apply in a pipeline'
}
# push FILTER: edits the topics with jq, commits everything, and pushes that.
push() {
    jq ".topics |= ($1)" topics.json >../edited && mv ../edited topics.json
    git add topics.json access
    git commit -qm change
    git push -q origin main
}
clicks_has() { is "$(field "$M/config/topics/clicks" '.config["max.message.bytes"] // "default"')" "$1"; }

# bats test_tags=slow
@test "git.md: the repository reaches both clusters, and its pipeline approves only what is harmless" {
    local id file limit='.clicks.config["max.message.bytes"]'
    printf '%s\n' "${AUTHORIZER[@]}" | tee -a "$C"/*.properties
    mkdir "$W"/other{,-cluster}
    for id in 11 12; do broker_file $id "${AUTHORIZER[@]}" >"$W/other-cluster/server-$id.properties"; done
    start_live_cluster "${AUTHORIZER[@]}"
    echo retention.ms=-1 >"$M/config/topics/orders"
    mkdir -p "$M/kafka-acl/Topic"
    echo 'Allow Read * User:anna' >>"$M/kafka-acl/Topic/orders"
    "$KAFKAFS" "$W/other-cluster" "$W/other" 3>&- 4>&-
    printf '[user]\nname = test\nemail = test@test.invalid\n[safe]\ndirectory = *\n' >"$W/gitconfig"
    export GIT_CONFIG_GLOBAL=$W/gitconfig XDG_STATE_HOME=$W/state CLUSTER_ID
    git init -q --bare origin
    examples guide/git.md "kafka://broker:9092=${LIVE%%,*}" "kafka://other:9092=kafka://$(<"$W/other/.state/bootstrap")" \
        git@example.com:cluster.git=../origin
    for file in .state/admin/topics .state/tables/acls; do cmp "$M/$file" "$W/other/$file"; done
    cd cluster
    cp "$KAFKAFS" "$W/kafkafs"
    CLUSTER_ID=$(field "$M/cluster/id" .id)

    # A revert removes a topic's first override.
    push "$limit = 1000"
    pipeline 0
    clicks_has 1000
    git revert --no-edit HEAD && git push -q origin main
    pipeline 0
    clicks_has default

    # An old commit is not applied again, although this clone takes it for the newest.
    git checkout -q HEAD^ && git update-ref refs/remotes/origin/main HEAD
    APPROVED=yes pipeline 1
    is "$(cut -d' ' -f1 changes)" change
    clicks_has default
    git checkout -q main

    # A later commit does not undo a rollback by hand.
    push "$limit = 2000"
    pipeline 0
    "$KAFKAFS" -o write --run "$LIVE" -- sh -c 'echo -max.message.bytes >>config/topics/clicks'
    push '.orders.config["flush.ms"] = 9'
    pipeline 1
    clicks_has default
    push '.clicks.config = {}'
    APPROVED=yes pipeline 0

    # A quota for all users waits for a person.
    mkdir -p 'access/config/users/<default>'
    echo producer_byte_rate=10 >'access/config/users/<default>/.data'
    push .
    pipeline 1
    [ ! -e "$M/config/users/<default>" ]
    rm -r access/config

    # A stray topic stops no other change, and the entry that its line shows deletes it.
    topic stray '{"0":[1]}'
    push '.clicks.partitions = 4'
    pipeline 0
    is "$(field "$M/brokers/topics/clicks/.data" '.partitions | length')" 4
    push ". + {$(grep -o '"stray":{[^}]*}' changes)}"
    pipeline 1
    [ -e "$M/brokers/topics/stray" ]
    APPROVED=yes pipeline 0
    settle
    [ ! -e "$M/brokers/topics/stray" ]

    for id in another ''; do CLUSTER_ID=$id run -1 job 'Review in a pipeline'; done
}

@test "control: an example with other output, or with a failing command, fails" {
    run -1 examples guide/install.md 'mnt/brokers/ids=mnt/brokers' 'demo mnt=demo mnt; false'
    [[ $output == *$'\n+exit status 1'*$'\n+topics'* ]]
}

@test "control: an example fails if the terminal shows another reason" {
    run -1 examples ../README.md soon=later
    [[ $output == *$'\n+kafkafs: EINVAL'* ]]
}

@test "the README's example has the same output on a slow cluster" {
    needs_no_sanitizer 'no library can be preloaded'
    LD_PRELOAD=$(dirname "$KAFKAFS")/tests/lag.so examples ../README.md
}

@test "control: with --wait=none, nothing in the README's example waits for the disks" {
    needs_no_sanitizer 'no library can be preloaded'
    export LAG_DISK_LOCK=$W/disk.lock
    # The disks stand still until the example has listed the replicas.
    exec 9>"$LAG_DISK_LOCK"
    flock 9
    # shellcheck disable=SC2016 # The example's shell expands it.
    LD_PRELOAD=$(dirname "$KAFKAFS")/tests/lag.so run -1 examples ../README.md '--brokers=--wait=none --brokers' \
        'mkdir admin/delete_topics/orders=printf "replicas: "; ls -R "$KAFKAFS_CLUSTER" | grep -c ^orders-; flock -u 9'
    grep -xF '+replicas: 0' <<<"$output" || fail "$output"
}

@test "control: a script fails at its first failing command" {
    run -1 examples reference/metrics.md "/var/lib/prometheus/node-exporter=$PWD/missing"
    [[ $output == *'+failed: '*'missing/kafka_lag.prom.new: No such file'* ]]
    [[ $output != *'mv: '* ]]
}

# bats test_tags=slow
@test "commands.md: each command of the tables has an effect" {
    versions() { getfattr -R -d -m 'user.zk.[mp]zxid' .; }
    start_kafkafs -o guard
    topic other '{"0":[1]}'
    mkdir "$M/.state/groups/G"
    echo '{"version":1,"partitions":[{"topic":"T","partition":0,"replicas":[3,2]}]}' >"$W/F"
    cd "$M"
    # shellcheck disable=SC2016 # Markdown
    commands=$(sed -nE 's/^\|.*\|.*\| `([^`]+)` \|$/\1/p' "$DOCS/guide/commands.md")
    is "$(wc -l <<<"$commands")" "$(grep -c '^|.*|.*|.*`' "$DOCS/guide/commands.md")" "commands in the tables"
    while read -r command; do
        # Only a KRaft cluster has fenced brokers to unregister, so tests/live tries this command.
        [[ $command != 'rmdir .state/brokers/'* ]] || continue
        before=$(versions)
        output=$(eval "${command/ F / $W/F }") || fail "$command: $(tail -n 1 .state/errors)"
        # a read prints something, and a write changes the tree; here are no records to delete or moves to throttle
        [[ -n $output || $command == *@(under_replicated|delete_records|throttle) || $(versions) != "$before" ]] || fail "no effect: $command"
    done <<<"$commands"
}

@test "metrics.md lists exactly the metrics of a mount" {
    start_kafkafs
    topic orders '{"0":[1]}'
    diff <(grep -oP '^\| `\Kkafka[a-z_]*' "$DOCS/reference/metrics.md" | sort) <(awk '$2 == "TYPE" { print $3 }' "$M/.state/metrics" | sort)
}

@test "live-writes.md: the undo script warns and exits with 1 if, and only if, it leaves a change in place" {
    start_kafkafs -o guard
    topic t '{"0":[1]}'
    stop_kafkafs
    start_kafkafs -o guard
    cd "$M"
    for _ in 1 2; do echo retention.ms=1000 >>config/topics/t; done
    run -0 sh -c "$(cat .state/undo)"
    is "$output$(jq -c .config config/topics/t)" '{}'
    echo retention.ms=-1 >>config/topics/t
    run -1 sh -c "$(cat .state/undo)"
    [[ $output == *"some changes were not undone"* ]]
    grep -F '"-1"' config/topics/t
}

@test "semantics.md: writes that fail with status 0, and a failed command that changed something" {
    start_kafkafs
    topic t '{"0":[1]}'
    echo '{"version":1,"config":{"retention.ms":"1"}' >"$M/config/topics/t"
    settle
    [ ! -e "$M/config/topics/t" ]
    grep '^/config/topics/t: ' "$M/.state/lost_writes"
    run ! tee -a "$M/config/topics/t" <<<$'retention.ms=2\nretention.bytes=x'
    is "$(jq -c .config "$M/config/topics/t")" '{"retention.ms":"2"}'
}
