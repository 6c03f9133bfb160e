# The controller keeps working after bad requests and broker failures.
# bats file_tags=asan
load ../../lib/mount

request() {
    put "$M/admin/reassign_partitions" "$1"
}
# move REPLICAS: reassigns t-0.
move() {
    request "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[$1]}]}"
    settle
}
reelect() {
    rm "$M/controller"
    settle
}

@test "a refused write to controller_epoch does not fence the controller" {
    reelect
    refused "$EPERM" put "$M/controller_epoch" 52
    topic t '{"0":[2]}'
    settle
    is "$(leader t 0) $(partition t 0 controller_epoch) $(cat "$M/controller_epoch")" "2 2 2"
}

@test "malformed reassignments move nothing and do not block the next one" {
    topic t '{"0":[1]}'
    settle
    for text in '[]' '"x"' null '{"version":1}' '{"version":1,"partitions":{"t":[2]}}' \
        '{"version":1,"partitions":[{"topic":"t"}]}'; do
        refused "$EINVAL" request "$text"
    done
    # These writes succeed because more text could follow.
    request ''
    request '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2'
    settle
    is "$(assigned t 0)" 1
    move 2
    is "$(assigned t 0) $(leader t 0) $(replicas_on_disk t)" "2 2 2/t-0"
    [ ! -e "$M/admin/reassign_partitions" ]
}

@test "a reassignment to an unknown broker keeps the old replicas and can be reverted" {
    topic t '{"0":[1,2]}'
    settle
    echo keep >"$D/1/t-0/keep"
    move 99,2
    is "$(leader t 0) $(in_sync t 0)" "1 1,2"
    reelect
    is "$(leader t 0) $(in_sync t 0)" "1 1,2"
    rm "$M/admin/reassign_partitions"
    move 1,2
    is "$(assigned t 0)" 1,2
    is "$(field "$M/brokers/topics/t/.data" '.adding_replicas + .removing_replicas')" '{}'
    is "$(cat "$D/1/t-0/keep")" keep
    [ ! -e "$M/admin/reassign_partitions" ]
}

@test "a reassignment written in pieces is carried out, even after 6,000 unknown topics" {
    topic t '{"0":[1]}'
    settle
    # Each cat closes the file, so kafkafs gets a flush after each piece.
    for piece in '{"version":1,"partitions":[' '{"topic":"t","partition":0,"replicas":[2]}' ']}'; do
        printf %s "$piece" | cat
        settle
    done >"$M/admin/reassign_partitions"
    is "$(assigned t 0)" 2
    [ ! -e "$M/admin/reassign_partitions" ]
    jq -cn '{version: 1, partitions: [("ghost\(range(6000))", "t") | {topic: ., partition: 0, replicas: [3]}]}' \
        >"$W/request"
    remount_with -o raw
    cat "$W/request" >"$M/admin/reassign_partitions"
    settle
    is "$(assigned t 0)" 3
    [ ! -e "$M/admin/reassign_partitions" ]
}

@test "a topic whose first assignment was invalid or incomplete can be fixed or deleted" {
    mkdir "$M"/brokers/topics/{invalid,incomplete,empty}
    refused "$EINVAL" put "$M/brokers/topics/invalid/.data" '{"version":1,"partitions":{"0":["one"]}}'
    put "$M/brokers/topics/incomplete/.data" '{"vers'
    settle
    reelect
    put "$M/brokers/topics/invalid/.data" '{"version":1,"partitions":{"0":[2]}}'
    delete_topic incomplete
    delete_topic empty
    settle
    is "$(leader invalid 0)" 2
    gone incomplete
    gone empty
}

@test "tree, controller and disks agree after an assignment is edited and a new controller is elected" {
    topic t '{"0":[1,2]}'
    settle
    file=$M/brokers/topics/t/.data
    id=$(jq -er .topic_id "$file")
    refused "$EINVAL" put "$file" '{"version":1,"partitions":{"0":[2,3]}}'
    settle
    is "$(assigned t 0) $(cat "$M/.state/topics/t/0/assignment")" "1,2 1,2"
    put "$file" '{"version":1,"partitions":{"0":[1,2],"1":[3]}}'
    settle
    reelect
    kill_broker 2
    start_broker 2
    is "$(assigned t 0) $(cat "$M/.state/topics/t/0/assignment")" "1,2 1,2"
    is "$(leader t 0) $(leader t 1)" "1 3"
    is "$(field "$file" .topic_id)" "$id"
    is "$(replicas_on_disk t)" "1/t-0 2/t-0 3/t-1"
}

@test "an offline partition keeps its ISR across an election and returns with a higher leader epoch" {
    topic t '{"0":[1,2]}'
    settle
    kill_broker 2
    is "$(leader t 0) $(isr t 0)" "1 1"
    kill_broker 1
    reelect
    is "$(leader t 0) $(isr t 0)" "-1 1"
    epoch=$(leader_epoch t 0)
    start_broker 1
    is "$(leader t 0)" 1
    [ "$(leader_epoch t 0)" -gt "$epoch" ]
}

@test "a partition has a leader after its leader restarts ten times in a row" {
    topic t '{"0":[2,1]}'
    settle
    for _ in {1..10}; do
        rm "$M/brokers/ids/2"
        touch "$M/brokers/ids/2"
    done
    settle
    [[ $(leader t 0) == [12] ]]
    delete_topic t
    settle
    gone t
}
