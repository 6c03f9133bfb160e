# A replica or a topic returns to brokers that have had an earlier one of its name. tests/simulation/leftovers.c also
# has removals that a broker has not noticed yet.
load ../../lib/mount

setup() {
    new_cluster
}
move_to() {
    put_line "$M/admin/reassign_partitions" "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[$1]}]}"
    settle
}
create() {
    put_line "$M/brokers/topics/t" "$1"
    settle
}
create_with_retention() {
    create "{\"partitions\":1,\"replication_factor\":3,\"config\":{\"retention.ms\":\"$1\"}}"
}
# The topic is stored, but a broker that has a replica of the earlier one cannot create the new one.
over_leftovers() {
    refused "$EINVAL" put_line "$M/brokers/topics/t" "$1"
    reason 'it still has a replica of an earlier topic'
}
# Only a new controller forgets the partitions.
remove_znode() {
    rm -r "$M/brokers/topics/t" "$M/controller"
    settle
}
retentions() {
    sed -n 's/^retention.ms=//p' "$M"/.state/brokers/[123]/config/topics/t | xargs
}
leave_replica_on_2() {
    topic t '{"0":[1,2]}'
    settle
    kill_broker 2
    move_to 1
    start_broker 2
}
DEFAULT=604800000

@test "a replica that moves back gets a directory, and the removal of its leftover is no error" {
    start_kafkafs
    leave_replica_on_2
    rm -r "$D/2/t-0"
    settle
    move_to 2
    is "$(replicas_on_disk t)" 2/t-0
    is "$(grep -c 'another program' "$M/.state/errors")" 0
}

@test "a leftover is renamed just before the move, with two log dirs and a delete delay" {
    broker_file 2 "log.dirs=$D/2,$D/22" log.segment.delete.delay.ms=60000 >"$C/server-2.properties"
    start_kafkafs
    leave_replica_on_2
    mv "$D/2/t-0" "$W/saved"
    move_to 2
    is "$(replicas_on_disk t)" 2/t-0
    diff -r "$W/saved" "$D/2/t-0"
}

@test "a leftover that is still there is completed, and keeps its files" {
    start_kafkafs
    leave_replica_on_2
    mv "$D/2/t-0/partition.metadata" "$D/2/t-0/saved"
    move_to 2
    cmp "$D/2/t-0/partition.metadata" "$D/2/t-0/saved"
}

@test "a topic that is restored with its old id gets directories" {
    start_kafkafs
    create_with_retention 1000
    saved=$(<"$M/brokers/topics/t/.data")
    remove_znode
    rm -r "$D"/[12]/t-0
    create "$saved"
    is "$(replicas_on_disk t)" '1/t-0 2/t-0 3/t-0'
}

@test "without topic ids, a new topic and its added partitions get directories" {
    new_cluster inter.broker.protocol.version=2.6
    start_kafkafs
    create '{"version":1,"partitions":{"0":[1],"1":[1]}}'
    remove_znode
    rm -r "$D/1/t-0"
    create '{"version":1,"partitions":{"0":[1]}}'
    rm -r "$D/1/t-1"
    put_line "$M/brokers/topics/t/.data" '{"version":1,"partitions":{"0":[1],"1":[1]}}'
    settle
    is "$(replicas_on_disk t)" '1/t-0 1/t-1'
}

@test "with -o adopt, a new topic gets directories once the empty leftovers are removed" {
    start_kafkafs -o adopt
    create_with_retention 1000
    remove_znode
    for b in 1 2 3; do
        kill_broker $b
        rm -r "$D/$b/t-0"
        start_broker $b
    done
    create_with_retention -1
    is "$(replicas_on_disk t)" '1/t-0 2/t-0 3/t-0'
}

@test "with -o adopt, no empty directory replaces a renamed one that holds messages" {
    start_kafkafs
    create '{"version":1,"partitions":{"0":[1]}}'
    stop_kafkafs
    echo messages >"$D/1/t-0/00000000000000000000.log"
    start_kafkafs -o adopt,raw
    cp -r "$M/brokers/topics/t" "$W/znodes"
    remove_znode
    mv "$D/1/t-0" "$W/saved"
    mkdir -p "$M/brokers/topics/t/partitions/0"
    put "$M/brokers/topics/t/partitions/0/state" "$(<"$W/znodes/partitions/0/state")"
    put "$M/brokers/topics/t/.data" "$(<"$W/znodes/.data")"
    settle
    is "$(leader t 0)" 1
    is "$(replicas_on_disk t)" ''
}

@test "a new topic gets its own config, also on brokers that were down meanwhile" {
    start_kafkafs
    create_with_retention 1000
    kill_broker 2
    remove_znode
    start_broker 2
    over_leftovers '{"partitions":1,"replication_factor":3,"config":{"retention.ms":"-1"}}'
    is "$(retentions)" '-1 -1 -1'
}

@test "a new topic inherits the config znode as it is, without a notification" {
    start_kafkafs
    create_with_retention 1000
    remove_znode
    store_config topics/t retention.ms=2000
    over_leftovers '{"partitions":2,"replication_factor":3}'
    is "$(retentions)" '2000 2000 2000'
    remove_znode
    rm -r "$M/config/topics/t" "$D"/[123]/t-[01]
    over_leftovers '{"partitions":1,"replication_factor":3}'
    is "$(retentions)" "$DEFAULT $DEFAULT $DEFAULT"
}

@test "a broker with only a leftover drops the old config, and a later change still needs a notification" {
    start_kafkafs
    create_with_retention 1000
    remove_znode
    store_config topics/t retention.ms=2000
    over_leftovers '{"version":1,"partitions":{"0":[1],"1":[2]}}'
    is "$(retentions)" "2000 2000 $DEFAULT"
    echo retention.ms=3000 >"$M/config/topics/t"
    move_to 1,2
    is "$(retentions)" "2000 2000 $DEFAULT"
}
