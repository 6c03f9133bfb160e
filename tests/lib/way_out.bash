# shellcheck shell=bash
# For the tests of .state/repair. It needs mount.bash and stuck.bash.

plan() {
    put "$M/admin/reassign_partitions" "{\"version\":1,\"partitions\":[{\"topic\":\"$1\",\"partition\":0,\"replicas\":[$2]}]}"
    settle
}

# unmarked TOPIC PARTITIONS: the topic's deletion waits for broker 3, and has lost its marker.
unmarked() {
    stuck "$@"
    rmdir "$M/admin/delete_topics/$1"
    settle
}

# removed TOPIC PARTITIONS: the topic's znodes were removed by hand.
removed() {
    topic "$@"
    settle
    rm -r "$M/brokers/topics/$1"
    settle
}

# is_usable TOPIC: a new topic of this name gets all its replicas, and can be deleted.
is_usable() {
    topic "$1" '{"0":[1,2,3]}'
    settle
    is "$(in_sync "$1" 0) $(replicas_on_disk "$1")" "1,2,3 1/$1-0 2/$1-0 3/$1-0"
    delete_topic "$1"
    settle
    gone "$1"
}

# leaders TOPIC PARTITION: every broker that has led the partition since the last line of the events that is saved.
remember_events() {
    SEEN=$(wc -l <"$M/.state/events")
}
leaders() {
    sed -n "1,${SEEN}d; s/.* partition $1-$2 leader \([0-9][0-9]*\) .*/\1/p" "$M/.state/events" | sort -u | xargs
}

# needs_person TEXT: the script fails with status 1, and names the cause.
# shellcheck disable=SC2154 # `run` sets output.
needs_person() {
    run -1 way_out
    [[ $output == *'this needs a person: '*"$1"* ]] || fail "$output"
}
