# shellcheck shell=bash
# Stuck states of a hosted cluster, and the way out. It needs mount.bash.

state_file() {
    echo "$M/brokers/topics/$1/partitions/$2/state"
}

# edit FILE FILTER: rewrites a JSON znode, and waits for the cluster.
edit() {
    put "$1" "$(gojq -c "$2" "$1")"
    settle
}

elect() {
    rm "$M/controller"
    settle
}

# stuck TOPIC PARTITIONS: broker 3 is dead, and the topic's deletion waits for it.
stuck() {
    topic "$1" "$2"
    settle
    [ ! -e "$M/brokers/ids/3" ] || kill_broker 3
    delete_topic "$1"
    settle
}

# findings: RULE PATH of each error in .state/check.
findings() {
    sed -n 's/^error \([^ ]* [^:]*\):.*/\1/p' "$M/.state/check"
}

way_out() {
    (cd "$M" && sh .state/repair)
}

is_healthy() {
    settle
    is "$(<"$M/.state/tables/problems")" '' problems
}

is_not_healthy() {
    grep '^warning metadata ' "$M/.state/tables/problems"
    run -1 grep ^Healthy "$M/.state/status"
}
