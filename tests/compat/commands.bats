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
