# An old deletion request, and the files that a deletion leaves behind, do not affect later topics.
# bats file_tags=asan
load ../../lib/mount

setup() {
    new_cluster
}

configure_brokers() {
    local b
    for b in 1 2 3; do broker_file "$b" "$@" >"$C/server-$b.properties"; done
}
all() {
    local b
    for b in 1 2 3; do "$1" "$b"; done
}
# renamed BROKER: the number of its directories that wait for removal.
renamed() {
    find "$D/$1" -maxdepth 1 -name '*-delete' | wc -l
}

@test "enabling deletion does not carry out requests made while it was disabled" {
    configure_brokers delete.topic.enable=false
    start_kafkafs -o raw
    topic t '{"0":[1,2]}'
    settle
    delete_topic t
    settle
    all stop_broker
    delete_topic t
    all start_broker
    [ ! -e "$M/admin/delete_topics/t" ]
    all stop_broker
    configure_brokers delete.topic.enable=true
    all start_broker
    [ ! -e "$M/admin/delete_topics/t" ]
    is "$(leader t 0)" 2
    is "$(replicas_on_disk t)" "1/t-0 2/t-0"
}

@test "a topic recreated after a blocked deletion survives an election and a restart" {
    start_kafkafs
    topic t '{"0":[1,2]}'
    put_line "$M/config/topics/t" retention.ms=7
    settle
    touch "$D/1/t-0/old"
    kill_broker 2
    delete_topic t
    settle
    start_broker 2
    gone t
    topic t '{"0":[2,1]}'
    settle
    rm "$M/controller"
    settle
    all stop_broker
    all start_broker
    is "$(leader t 0)" 2
    [ ! -e "$M/admin/delete_topics/t" ]
    [ ! -e "$M/config/topics/t" ]
    [ ! -e "$D/1/t-0/old" ]
}

@test "a running broker removes the shortened -delete directory of a 249-character topic" {
    configure_brokers log.segment.delete.delay.ms=100
    start_kafkafs
    name=$(printf 'x%.0s' {1..249})
    topic "$name" '{"0":[1]}'
    settle
    [ -d "$D/1/$name-0" ]
    delete_topic "$name"
    settle
    until_says 0 renamed 1
    gone "$name"
    is "$(broker_state 1)" running
}

@test "a -delete directory left by a crash is removed without harming a new topic of that name" {
    configure_brokers log.segment.delete.delay.ms=600000
    start_kafkafs
    topic t '{"0":[2]}'
    settle
    delete_topic t
    settle
    kill_broker 2
    is "$(renamed 2)" 1
    configure_brokers log.segment.delete.delay.ms=1000
    start_broker 2
    [ ! -e "$M/brokers/topics/t" ]
    [ ! -e "$D/2/t-0" ]
    topic t '{"0":[2]}'
    settle
    echo new >"$D/2/t-0/new"
    until_says 0 renamed 2
    is "$(cat "$D/2/t-0/new")" new
    is "$(leader t 0)" 2
}

@test "a topic can be deleted and restored from the same archive repeatedly" {
    start_kafkafs
    topic t '{"0":[1,2],"1":[2,3]}'
    put_line "$M/config/topics/t" retention.ms=5000
    settle
    tar -C "$M" -cf "$W/t.tar" brokers/topics/t config/topics/t
    for _ in {1..6}; do
        delete_topic t
        settle
        gone t
        tar -C "$M" -xf "$W/t.tar"
        settle
    done
    is "$(assigned t 1) $(leader t 1)" "2,3 2"
    is "$(field "$M/config/topics/t" '.config["retention.ms"]')" 5000
}
