# A deletion that has begun, with one broker dead, and hands and elections that would bring half of the topic back.
load ../lib/mount

# begun TOPIC: broker 3 is dead and has the last replica.
begun() {
    topic "$1" '{"0":[1,2,3]}'
    settle
    kill_broker 3
    delete_topic "$1"
    settle
    is "$(replicas_on_disk "$1")" "3/$1-0"
}

# take_back TOPIC: the command succeeds, the mark is there again, and it is said.
take_back() {
    begin_command
    rmdir "$M/admin/delete_topics/$1"
    reason "WARN /admin/delete_topics/$1: the deletion has already started and cannot be cancelled; the delete marker was restored"
    [ -d "$M/admin/delete_topics/$1" ]
    is "$(ls "$M/admin/delete_topics")" "$1"
}

@test "an election, the mark removed, the broker back: the topic is deleted" {
    begun t
    rm "$M/controller"
    settle
    take_back t
    take_back t
    settle
    [[ $(cat "$M/.state/topics/t/deletion") == "ineligible: broker 3 is not running"* ]]
    start_broker 3
    gone t
}

@test "the mark removed while no broker runs, and kill -9 at once" {
    begun t
    kill_broker 1
    kill_broker 2
    take_back t
    kill_kafkafs
    start_kafkafs
    gone t
}

@test "the mark removed in a raw mount, or as the file that touch makes" {
    topic t '{"0":[1,3]}'
    settle
    kill_broker 3
    touch "$M/admin/delete_topics/t"
    settle
    refused 'resource busy' mv "$M/admin/delete_topics/t" "$M/consumers/t"
    mv "$C/server-3.properties" "$W"
    stop_kafkafs
    start_kafkafs -o raw
    rm "$M/admin/delete_topics/t"
    [ -f "$M/admin/delete_topics/t" ]
    rm "$M/controller"
    settle
    mv "$W/server-3.properties" "$C"
    start_broker 3
    gone t
}

@test "a mark that is written to has not begun: it is taken back, and the topic stays" {
    topic t '{"0":[1,2]}'
    settle
    for b in 1 2 3; do kill_broker $b; done
    for text in once twice; do echo $text >"$M/admin/delete_topics/t"; done
    rm "$M/admin/delete_topics/t"
    [ ! -e "$M/admin/delete_topics/t" ]
    for b in 1 2 3; do start_broker $b; done
    [ "$(leader t 0)" -gt 0 ]
    is "$(replicas_on_disk t)" "1/t-0 2/t-0"
}

@test "deletion is switched off meanwhile: the topic waits, says so, and keeps its last replica" {
    begun t
    stop_kafkafs
    sed -i '$a delete.topic.enable=false' "$C"/server-?.properties
    start_kafkafs
    is "$(cat "$M/.state/topics/t/deletion")" \
        "ineligible: delete.topic.enable is false on broker 1, the controller"
    [ -d "$M/admin/delete_topics/t" ]
    touch "$M/admin/delete_topics/t"
    settle
    [[ $(replicas_on_disk t) == *3/t-0 ]]
    is "$(leader t 0)" -1
    stop_kafkafs
    sed -i '/delete.topic.enable/d' "$C"/server-?.properties
    start_kafkafs
    gone t
}
