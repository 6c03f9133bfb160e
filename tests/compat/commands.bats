#!/usr/bin/env bats
# The released forms of --run, --cat, tunnels, staged values and paced moves. See README.md.
# shellcheck disable=SC2016 # The commands of --run expand their own variables.
load ../lib/mount
load ../lib/proxy
load released

# M is a hosted cluster with the topic t, and LIVE its address.
begin() {
    start_kafkafs -o guard
    topic t '{"0":[1],"1":[1],"2":[1]}'
    settle
    LIVE=kafka://$(<"$M/.state/bootstrap")
    export XDG_STATE_HOME=$W/state
}

@test "--run: its variables, exit statuses, stderr and undo script" {
    begin
    exits 0 --run "$LIVE" -- sh -c 'echo "$OLDPWD"; ls "$KAFKAFS_MOUNT/brokers/topics"'
    is "$(xargs <out)" "$W t"
    exits 7 --run "$LIVE" -- sh -c 'exit 7'
    exits 125 --run missing/source -- true
    exits 126 --run "$LIVE" -- /dev/null
    exits 127 --run "$LIVE" -- no-such-command
    exits 1 -o confirm=all --run "$LIVE" -- bash -c 'printf flush.ms=5 >config/topics/t; true'
    has_line err 'kafkafs: EPERM /config/topics/t: held as [0-9a-f]{6}: .*'
    exits 0 -o write --run "$LIVE" -- bash -c 'echo flush.ms=5 >>config/topics/t'
    has_line err ".* sh $XDG_STATE_HOME/kafkafs/[^ ]*"
    exits 0 -o write --run "$LIVE" -- sh "$XDG_STATE_HOME"/kafkafs/*
    has_json "$M/config/topics/t" '.config == {}'
}

@test "--run of a cluster directory sets KAFKAFS_CLUSTER and KAFKAFS_BOOTSTRAP, unless they are set" {
    local show='echo "$KAFKAFS_CLUSTER $KAFKAFS_BOOTSTRAP"; cat .state/bootstrap'
    unset KAFKAFS_CLUSTER KAFKAFS_BOOTSTRAP
    exits 0 --run cluster -- sh -c "$show"
    is "$(head -n 1 out)" "$(realpath cluster) $(tail -n 1 out)"
    KAFKAFS_CLUSTER=a KAFKAFS_BOOTSTRAP=b exits 0 --run cluster -- sh -c "$show"
    is "$(head -n 1 out)" 'a b'
}

@test "--w still means --with-offsets, --s means --status, and --d means --dump" {
    begin
    echo 't 0 0 5 -' >"$M/.state/topics/t/offsets"
    exits 0 --clone --w "$LIVE" clone
    exits 0 --d clone
    has_line out '/brokers/topics/t/staged/offsets/0 .*'
    exits 2 --s clone
}

@test "--cat, kafka:// without a host, and released abbreviations" {
    begin
    echo "bootstrap.servers=${LIVE#kafka://}" >client
    exits 0 --cat --co=client kafka:// brokers/topics .state/topics/t/0/assignment
    is "$(xargs <out)" 't 1'
    exits 1 --cat "$LIVE" missing brokers/topics
    is "$(<out)" t
    dump_with quota-text >tree
    echo 'quota-text /config/users/anna' >accepted
    exits 0 --check --i=accepted tree
}

@test "--proxy and --connect-to, also after -o" {
    local option port
    begin
    mkdir socks
    mkfifo socks/port
    python3 -B "$BATS_TEST_DIRNAME/../lib/socks_proxy.py" socks >socks/port 3>&- 4>&- &
    # shellcheck disable=SC2034 # teardown ends it.
    PROXY=$!
    read -r port <socks/port
    for option in --proxy=socks5{h,}://127.0.0.1:"$port" "-oproxy=socks5h://127.0.0.1:$port" \
        {--connect-to,-oconnect_to,-oconnect-to}=127.0.0.2::127.0.0.1:; do
        exits 0 "$option" --cat "${LIVE//127.0.0.1/127.0.0.2}" brokers/topics
        is "$(<out)" t
    done
}

@test "staged offsets and sizes, and --with-offsets" {
    begin
    printf '%s\n' 't * 0 500 2026-12-01T00:00:00Z' 't 2 5 5 -' >"$M/.state/topics/t/offsets"
    printf '%s\n' 't * * 1000' 't 2 1 0' >"$M/.state/tables/replicas"
    mkdir "$M/.state/groups/g"
    echo 't 0 400' >"$M/.state/groups/g/offsets"
    echo 't 0 100' >"$M/.state/admin/delete_records"
    exits 0 --clone --with-offsets "$LIVE" clone
    use_free_ports clone
    exits 0 --run clone -- cat .state/tables/{topics,groups,offsets}
    is "$(<out)" $'t 2000 900 2026-12-01T00:00:00Z 1\ng Empty 0 100\ng t 0 400 500 100'
    is "$(cat "$M"/.state/tables/{topics,groups,offsets})" "$(<out)"
}

@test "max_moves, a drain of several brokers, and balance_bytes" {
    begin
    cd "$M"
    echo 't * * 1000000' >.state/tables/replicas
    has_json .state/plans/balance_bytes '[.partitions[].replicas[]] | sort == [2, 3]'
    cat .state/plans/drain/1,2 >"$W/plan"
    has_json "$W/plan" '[.partitions[].replicas[]] == [3, 3, 3]'
    echo paused >.state/brokers/3/replication
    echo 1 >.state/admin/max_moves
    has_line .state/admin/max_moves 1
    cat "$W/plan" >admin/reassign_partitions
    settle
    is "$(cat .state/topics/t/*/adding) $(xargs <.state/partitions/reassigning)" '3 t-0 t-1 t-2'
    echo none >.state/admin/max_moves
    echo running >.state/brokers/3/replication
    until_says '' cat .state/partitions/reassigning
    is "$(cut -d' ' -f4 .state/tables/partitions | xargs)" '3 3 3'
}

@test "staged members and disks, and a commit's metadata; a live cluster refuses staging" {
    local group=.state/groups/team%2Fapp
    begin
    cd "$M"
    has_json config/topics/t '.config == {}'
    mkdir $group
    echo 't 0 0 metadata=a%20note' >$group/offsets
    is "$(<cluster/staged_groups/team%2Fapp/commits/t/0)" 'a note'
    echo 'app-1 app /10.0.0.5 t-0,t-1' >$group/members
    is "$(cat $group/{state,members})" $'Stable\napp-1 app /10.0.0.5 t-0,t-1'
    printf '%s\n' '* 0 900 1000' "2 7 50 100 $D/2" >.state/tables/disks
    is "$(cut -d' ' -f1-4 .state/tables/disks | xargs)" '1 0 900 1000 2 0 50 100 3 0 900 1000'
    refused "$EPERM" "$KAFKAFS" -o write --run "$LIVE" -- bash -c "echo none >$group/members"
    refused "$EPERM" "$KAFKAFS" -o write --run "$LIVE" -- bash -c "echo '1 0 5 10' >.state/tables/disks"
    echo none >$group/members
    is "$(cat $group/{state,members})" Empty
}

@test "limits without a newline; --run saves a report and a plan if it drops moves" {
    begin
    echo paused >"$M/.state/brokers/3/replication"
    cat "$M/.state/plans/drain/1,2" >plan
    exits 1 -o write --run "$LIVE" -- sh -ec 'printf 50M >.state/admin/throttle; printf 1 >.state/admin/max_moves
        cat .state/admin/throttle .state/admin/max_moves; cat "$OLDPWD/plan" >admin/reassign_partitions'
    is "$(xargs <out)" '50M 1'
    ls "$XDG_STATE_HOME"/kafkafs/{undo-*.sh,report-*.txt}
    has_json "$XDG_STATE_HOME"/kafkafs/plan-*.json '[.partitions[].replicas[]] == [3, 3, 3]'
}

@test "safe_to_stop says when waiting does not help" {
    begin
    proxy_cluster
    echo '{"ClusterId":"redpanda.1"}' | tee proxy/set.Metadata >proxy/set.DescribeCluster
    exits 0 --cat "$C" .state/brokers/2/safe_to_stop
    has_line out 'no: .*waiting does not help'
}

@test "--cat reads the status files and views, also of a dump" {
    local source
    begin
    mkdir "$M/.state/groups/g"
    echo 't 0 0' >"$M/.state/groups/g/offsets"
    "$KAFKAFS" --dump "$LIVE" >tree
    exits 0 --cat "$LIVE" .state/groups/g/status
    for source in "$LIVE" tree; do
        exits 0 --cat --name=production "$source" .state/{status,topics/t/status,views/partitions}
    done
}
