# Hosted brokers report staged values to Kafka's clients. The client here is a kafka:// mount.
# bats file_tags=asan,tsan
# shellcheck disable=SC2016 # the scripts are evaluated later
load ../../lib/mount
load ../../lib/held
load ../../lib/proxy

DAY=2020-12-01T00:00:00Z

# H is the hosted mount, and M will be the other one.
setup() {
    new_cluster
    start_hosted
    M=$H topic t '{"0":[1,2],"1":[2,3],"2":[3,1]}'
    M=$H topic plain '{"0":[1]}'
    M=$H settle
    at_once "t * 10 100 $DAY" 't 1 5 7 2020-12-02T00:00:00Z' "t 2 4 4 $DAY" >"$H/.state/topics/t/offsets"
    at_once 't * * 1000' 't 1 3 400' >"$H/.state/tables/replicas"
}
connect() {
    C=kafka://$(cut -d, -f1 "$H/.state/bootstrap") start_kafkafs "$@"
    cd "$M" || return
}
trim() { at_once "$@" >.state/admin/delete_records; }
starts() { cut -d' ' -f3 "$H/.state/topics/t/offsets" | xargs; }

@test "offsets, last writes, sizes and staged disks read as on the hosted mount" {
    local file
    mkdir -p "$H"/cluster/staged_disks/2
    put "$H/cluster/staged_disks/2/0" '10000 3000'
    connect
    for file in topics/t/{offsets,size} tables/{topics,replicas} plans/balance_bytes; do
        diff "$H/.state/$file" ".state/$file"
    done
    is "$(<.state/tables/topics)" $'plain 0 0 - 0\nt 5400 92 2020-12-02T00:00:00Z 0'
    is "$(cut -d' ' -f1-4 .state/tables/disks | xargs)" '1 2000 - - 2 2000 5000 10000 3 1400 - -'
}

@test "DeleteRecords raises the start, also for a time" {
    connect -o write
    trim 't 0 60'
    is "$(starts)" '60 5 4'
    trim "t * $DAY"
    is "$(starts)" '60 5 4'
    trim 't * 2020-12-01T12:00:00Z'
    is "$(starts)" '100 5 4'
    trim 't 1 latest'
    is "$(starts)" '100 7 4'
}

@test "a held line counts staged messages" {
    connect -o confirm
    held '*deletes t with up to 92 messages, 5400 bytes (5.4 kB) in all replicas, last write 2020-12-02T00:00:00Z (* years ago), read by no group' \
        'mkdir admin/delete_topics/t'
}

@test "nothing can be staged on a live cluster" {
    connect -o write
    refused "$EPERM" put_line .state/topics/t/offsets 't 0 0 5 -'
    reason 'only a hosted cluster can be told which offsets to report'
    refused "$EPERM" put_line .state/tables/replicas 't 0 1 5'
    is "$(starts) $(<"$H/.state/topics/t/size")" '10 5 4 5400'
}

@test "a damaged value is an error to clients, not 0" {
    put "$H/brokers/topics/t/staged/offsets/0" 'damaged'
    put "$H/brokers/topics/t/staged/sizes/1" ''
    connect
    is "$(grep '^t ' .state/tables/topics)" 't - - - 0'
}
