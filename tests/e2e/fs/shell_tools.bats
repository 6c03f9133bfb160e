# Standard file tools work on the mount without side effects, stale results or long waits.
load ../../lib/mount

@test "cp -p and mv of a configuration keep its value; a refused mv of the topic changes no state" {
    topic t '{"0":[1,2]}'
    config='{"version":1,"config":{"retention.ms":"5"}}'
    put "$M/config/topics/t" "$config"
    unchanged refused "$EPERM" mv "$M/brokers/topics/t" "$M/brokers/topics/u"
    cp -p "$M/config/topics/t" "$M/config/topics/copy"
    mv "$M/config/topics/copy" "$M/config/topics/moved"
    is "$(cat "$M/config/topics/moved")" "$config"
    [ ! -e "$M/config/topics/copy" ]
}

@test "deleting a copy of a topic leaves the original unchanged" {
    topic t '{"0":[1,2]}'
    settle
    cp -r "$M/brokers/topics/t" "$M/brokers/topics/u"
    settle
    is "$(replicas_on_disk u)" "1/u-0 2/u-0"
    delete_topic u
    settle
    gone u
    is "$(leader t 0) $(leader_epoch t 0) $(replicas_on_disk t)" "1 0 1/t-0 2/t-0"
    is "$(cat "$M/controller_epoch")" 1
}

# bats test_tags=kernel
@test "a new topic is a directory as soon as the write returns, even after a failed lookup" {
    refused "$ENOENT" stat "$M/brokers/topics/t"
    topic t '{"0":[1]}'
    [ -d "$M/brokers/topics/t" ]
}

@test "ls -l lists 5,000 entries" {
    mkdir "$M/list"
    touch "$M/list/n"
    stop_kafkafs
    # Loading a dump is much faster than 5,000 commits.
    "$KAFKAFS" --dump "$C" |
        awk 'sub("^/list/n", "") { for (i = 1000; i < 6000; i++) print "/list/" i $0; next } { print }' |
        "$KAFKAFS" --load "$W/big"
    C=$W/big start_kafkafs
    ls -l "$M/list" >"$W/listing"
    is "$(grep -c '^-' "$W/listing")" 5000
}

@test "fusermount3 -u removes the mount of a killed daemon" {
    kill_kafkafs
    refused "not connected" timeout 30 ls "$M"
    fusermount3 -u "$M"
    run -1 grep -F " $M " /proc/self/mountinfo
    start_kafkafs
    is "$(cat "$M/controller_epoch")" 2
}
