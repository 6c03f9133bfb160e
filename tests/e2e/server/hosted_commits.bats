# What a hosted cluster keeps of a commit, and for how long.
load ../../lib/mount
load ../../lib/held

G=.state/groups

setup() {
    new_cluster
    start_kafkafs -o guard
    cd "$M" || return
    create t
    create other
}
create() {
    topic "$1" '{"0":[1,2],"1":[2,3]}'
    settle
    echo "$1 * 0 100 -" >".state/topics/$1/offsets"
}
recreate() {
    delete_topic "$1"
    settle
    create "$1"
}
restart() {
    cd /
    stop_kafkafs
    start_kafkafs "$@"
    cd "$M" || return
    settle
}
# commit GROUP LINE...
commit() {
    mkdir -p "$G/$1"
    at_once "${@:2}" >>"$G/$1/offsets"
}
offsets() { cut -d' ' -f1-4 .state/tables/offsets | paste -sd,; }
# through_broker SCRIPT: runs it in a kafka:// mount of the hosted brokers.
through_broker() {
    XDG_STATE_HOME=$W/state "$KAFKAFS" -o write --run "kafka://$(<"$M/.state/bootstrap")" -- bash -ec "$1"
}

@test "commits go with their topic, and a group without members with its last offset" {
    commit both 't * 40' 'other 0 7'
    commit only 't 0 40'
    commit team%2Fapp 't 0 40'
    commit running 't 0 40'
    echo 'app-1 app host t-0' >$G/running/members
    through_broker "mkdir $G/client; echo 't 1 9' >>$G/client/offsets"
    is "$(cd $G && echo *)" 'both client only running team%2Fapp'
    recreate t
    is "$(offsets)" 'both other 0 7,running t 0 -'
    is "$(cd $G && echo *)" 'both running'
    is "$(cd consumers/both && echo */*)" 'commits/other offsets/other'
    echo none >$G/running/members
    echo 't * latest' >.state/admin/delete_records
}

@test "offsets that were written by hand stay, also over a commit, until the next commit" {
    commit g 't * 40'
    echo 40 >consumers/g/offsets/t/0
    mkdir -p consumers/{old,later}/offsets/t
    echo 5 | tee consumers/{old,later}/offsets/t/0
    commit later 't 0 6'
    commit noted 't 0 1'
    echo mine >consumers/noted/note
    recreate t
    is "$(offsets)" 'g t 0 40,old t 0 5'
    is "$(ls consumers/noted)" note
    recreate t
    is "$(offsets)" 'g t 0 40,old t 0 5'
}

@test "offsets go when a deletion begins, although it waits for a broker" {
    commit g 't 0 40'
    kill_broker 3
    delete_topic t
    settle
    [ -e brokers/topics/t ]
    [ ! -e consumers/g/offsets/t ]
    restart
    [ ! -e brokers/topics/t ]
    is "$(ls consumers)" ''
}

@test "a dump and a clone know which offsets were committed" {
    commit g 't * 40'
    commit team%2Fapp 't 0 1' 'other 0 2'
    echo 41 >consumers/g/offsets/t/1
    cd /
    stop_kafkafs
    "$KAFKAFS" --dump "$C" | "$KAFKAFS" --load "$W/loaded"
    "$KAFKAFS" --clone "$C" "$W/clone"
    for C in "$W/loaded" "$W/clone"; do
        [ "$C" = "$W/clone" ] || for b in 1 2 3; do broker_file $b "log.dirs=$C/$b" >"$C/server-$b.properties"; done
        use_free_ports "$C"
        start_kafkafs
        cd "$M"
        settle
        recreate t
        is "$(offsets)" 'g t 1 41,team%2Fapp other 0 2'
        cd /
        stop_kafkafs
    done
}

@test "a group can have any id, and an id that looks encoded is another group" {
    local name names=(% %2E %2E%2E %00 .data a%0Ab a%252Fb a%2Fb a%2Foffsets %F0%9F%98%80) n=0
    for name in "${names[@]}"; do commit "$name" "t 0 $((++n))"; done
    restart
    n=0
    for name in "${names[@]}"; do is "$(<"$G/$name/offsets")" "t 0 $((++n)) 100 $((100 - n))"; done
    is "$(<consumers/a%2Fb/offsets/t/0) $(<cluster/staged_groups/a%2Fb/offsets/t/0)" '7 8'
    through_broker 'cat .state/tables/offsets' | diff .state/tables/offsets -
    through_broker "echo 't 1 3' >>$G/%00/offsets; rmdir $G/a%2Fb"
    is "$(grep -c . .state/tables/groups) $(<$G/%00/lag) $(<$G/a%252Fb/lag)" '9 193 93'
    run -1 grep -E 'staged|consumers' .state/check
}

@test "a commit keeps its metadata string, until the offset is written again" {
    commit g 't 0 40 metadata=a%00%20%25b' 't 1 40 metadata=note'
    echo 41 >consumers/g/offsets/t/1
    restart -o guard
    commit g 't * 50'
    reason 'the metadata string of 1 offset was cleared'
    grep -F 't 0 40 metadata=a%00%20%25b' .state/undo
    run -1 grep note .state/undo
}
