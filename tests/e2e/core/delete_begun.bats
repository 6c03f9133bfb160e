# A deletion that has begun, and waits for a dead broker.
# bats file_tags=asan
load ../../lib/mount

# begun TOPIC: broker 3 is dead and has the last replica.
begun() {
    topic "$1" '{"0":[1,2,3]}'
    settle
    kill_broker 3
    delete_topic "$1"
    settle
    is "$(replicas_on_disk "$1")" "3/$1-0"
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

@test "deletion is switched off meanwhile: the next controller removes the marker" {
    begun t
    stop_kafkafs
    sed -i '$a delete.topic.enable=false' "$C"/server-?.properties
    start_kafkafs
    is "$(ls "$M/admin/delete_topics") $(cat "$M/.state/topics/t/deletion")" ' none'
    [[ $(replicas_on_disk t) == *3/t-0 ]]
}
