# Topics that were saved in another cluster, or during a move. tests/live/topics.py has a real Kafka.
# shellcheck disable=SC2016 # held evaluates its script
load ../../lib/mount
load ../../lib/held

setup() {
    new_cluster
}
hosted() {
    start_kafkafs "$@"
    cd "$M" || return
}
# on_kafka OPTIONS: the working directory becomes a kafka:// mount of the hosted brokers, which does not poll.
on_kafka() {
    mkdir "$W/live"
    "$KAFKAFS" -o "$1,refresh=0" "kafka://$(<"$M/.state/bootstrap")" "$W/live" 3>&- 4>&-
    cd "$W/live" || return
}
# save TOPIC PARTITIONS [ADDING REMOVING]
save() {
    mkdir -p "$W/$1"
    echo "{\"version\":2,\"partitions\":{$2},\"adding_replicas\":{${3-}},\"removing_replicas\":{${4-}}}" >"$W/$1/.data"
}
# run_remedy WORDS: runs the command that last followed these words in .state/errors.
run_remedy() {
    cat .state/settled
    eval "$(sed -n "s/.*$1: //p" .state/errors | tail -n 1)"
    settle
}

# ---- other brokers ---------------------------------------------------------------------------------------------------

@test "kafka:// refuses a partition without a running broker, with a command that works" {
    hosted
    on_kafka write
    save all '"0":[11,12],"1":[12,11]'
    mkdir -p "$W"/all/partitions/{0,1}
    refused "$EINVAL" cp -r "$W/all" brokers/topics
    grep 'brokers \[11,12] .* brokers \[1,2,3]' .state/errors
    is "$(ls "$M/brokers/topics")" ''
    run_remedy 'let the cluster choose'
    is "$(replicas_on_disk all | wc -w)" 4
    save one '"0":[1],"1":[11]'
    refused "$EINVAL" cp "$W/one/.data" brokers/topics/one
    run_remedy 'let the cluster choose'
    is "$(replicas_on_disk one | wc -w)" 2
}

@test "one running broker is enough, even if the mount has not seen it yet" {
    hosted
    kill_broker 3
    on_kafka write
    save t '"0":[11,3]'
    refused "$EINVAL" cp -r "$W/t" brokers/topics
    start_broker 3
    settle
    cp "$W/t/.data" brokers/topics/t
    is "$(leader t 0)" 3
}

@test "a copy is previewed as a creation, and its brokers are checked before and after it is held" {
    hosted
    on_kafka confirm=all
    save foreign '"0":[11]'
    refused "$EINVAL" cp -r "$W/foreign" brokers/topics
    save t '"0":[1,2],"1":[2,3]'
    held '*: creates topic t with 2 partitions, replication factor 2' 'cp -r "$W/t" brokers/topics'
    confirm "$ID"
    save late '"0":[3]'
    held '*: creates topic late *' 'cp -r "$W/late" brokers/topics'
    kill_broker 3
    settle
    refused "$EINVAL" confirm "$ID"
    is "$(ls "$M/brokers/topics")" t
}

# ---- during a move ---------------------------------------------------------------------------------------------------

six() { seq -s , -f "\"%g\":$1" 0 5; }

warns_of_saved_moves() {
    save grown '"0":[1,2]' '"0":[2]'
    cp -r "$W/grown" brokers/topics
    run -1 grep 'during a move' .state/errors
    save small '"0":[2,1]' '"0":[2]' '"0":[1]'
    cp "$W/small/.data" brokers/topics/small
    run_remedy 'To drop the extra replicas'
    is "$(replicas_on_disk small)" 2/small-0
    save large "$(six '[2,1]')" "$(six '[2]')" "$(six '[1]')"
    cp -r "$W/large" brokers/topics
    run_remedy 'To drop the extra replicas'
    is "$(replicas_on_disk large | wc -w)" 6
}

@test "a topic that was saved during a move gets a warning, whose command works" {
    hosted
    warns_of_saved_moves
}

@test "the same with guards" {
    hosted -o guard
    warns_of_saved_moves
}

@test "the same on kafka://" {
    hosted
    on_kafka write
    warns_of_saved_moves
}

@test "a preview and Kafka's refusal both name the saved move" {
    hosted
    on_kafka confirm=all
    save t '"0":[2,1]' '"0":[2]' '"0":[1]'
    held '*creates topic t *saved during a move*' 'cp -r "$W/t" brokers/topics'
    save uneven '"0":[2,1],"1":[1]' '"0":[2]' '"0":[1]'
    refused "$EINVAL" cp -r "$W/uneven" brokers/topics
    grep 'EINVAL .*same number of replicas.*saved during a move' .state/errors
}

@test "a topic's own move gives no warning" {
    hosted
    topic t '{"0":[1]}'
    kill_broker 3
    plan t 0 3 >admin/reassign_partitions
    settle
    jq '.partitions["1"] = [1, 2]' brokers/topics/t/.data >"$W/grown"
    is "$(jq -c .removing_replicas "$W/grown")" '{"0":[1]}'
    cp "$W/grown" brokers/topics/t/.data
    run -1 grep 'during a move' .state/errors
}
