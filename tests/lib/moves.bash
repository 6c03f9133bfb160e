# shellcheck shell=bash
# Moves on a hosted cluster H, through the mount that is the working directory. Loaded after mount.bash and proxy.bash.
# A move to a broker whose replication is paused stays in progress.

# shellcheck disable=SC2034 # the tests read these
LEADER=leader.replication.throttled FOLLOWER=follower.replication.throttled PLAN=admin/reassign_partitions

# other COMMAND: another client's change.
other() { (cd "$H" && eval "$1" && cat .state/settled >/dev/null); }
throttle() { echo "$1" >.state/admin/throttle; }
max_moves() { echo "$1" >.state/admin/max_moves; }
# plan PARTITION:REPLICAS...: a plan for topic t, or for TOPIC.
plan() {
    local move entries=
    for move; do entries+=",{\"topic\":\"${TOPIC:-t}\",\"partition\":${move%:*},\"replicas\":[${move#*:}]}"; done
    echo "{\"version\":1,\"partitions\":[${entries#,}]}"
}
apply() { plan "$@" >$PLAN; }
# The throttles in the hosted cluster, such as: 1 leader.rate=700 t follower.replicas=7:1
configs() {
    find "$H"/config/{brokers,topics} -type f | sort | xargs -r gojq -r '.config | select(length > 0) |
        (input_filename | sub(".*/"; "")), (to_entries | sort_by(.key)[] | "\(.key)=\(.value)")' |
        sed s/replication.throttled.// | xargs
}
rates() { echo "$1 follower.rate=$2 leader.rate=$2"; }
# mount_again NAME OPTION...: a kafka:// mount of H at $W/NAME, which the teardown removes.
mount_again() {
    mkdir -p "$W/$1"
    env -C / "$KAFKAFS" -o write,refresh=0 "${@:2}" "kafka://$(cat "$H/.state/bootstrap")" "$W/$1" 3>&- 4>&-
}
# at NAME COMMAND: runs it in that mount.
at() { (cd "$W/$1" && eval "$2"); }
