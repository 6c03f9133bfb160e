# What a write of a config, quota or ACL file says about its effects. H is a hosted cluster, and L a kafka:// mount of it.
# Each is another client for the other.
load ../../lib/mount
load ../../lib/proxy
load ../../lib/moves

F=config/topics/t Q=config/clients/app A=kafka-acl/Topic/t

# start OPTIONS: those of H.
start() {
    start_hosted -o "$1"
    M=$H topic t '{"0":[1]}'
    other "echo flush.ms=1 >$F; echo producer_byte_rate=1 >$Q; mkdir -p kafka-acl/Topic
        printf 'Allow Read * User:%s\n' a \"b'c\" >>$A"
    start_proxy
    start_kafkafs -o write,refresh=0
    L=$M
}
setup() { new_cluster "${AUTHORIZER[@]}"; }
# enter MOUNT
enter() {
    cd "$1" && cat "$H/.state/settled" "$L/.state/settled" >/dev/null
}
# elsewhere COMMAND: runs it in the other mount.
elsewhere() {
    local there=$H
    [ "$PWD" != "$H" ] || there=$L
    (enter "$there" && eval "$1")
    enter "$PWD"
}
# says COUNT PATTERN COMMAND: the command adds so many matching lines to .state/errors. They are then in SAID.
says() {
    local before
    before=$(wc -l <.state/errors)
    eval "$3"
    SAID=$(tail -n +$((before + 1)) .state/errors | grep -e "$2") || true
    is "$(grep -c . <<<"$SAID")" "$1" "lines with '$2' after '$3' in $PWD: $(tail -n 3 .state/errors)"
}
# follow WORDS: runs the commands that SAID has after these words.
follow() { sh -ec "$(sed -n "s/.*$1: //p" <<<"$SAID")"; }
fails() { ! "$@"; }
sorted() { gojq -c '.config // (.acls | sort)' "$H/$1"; }

# bats test_tags=slow
@test "a revert gets a warning after any number of reads and changes, whichever program writes" {
    local mount program file key
    start guard
    for mount in "$L" "$H"; do
        enter "$mount"
        for file in $F:flush.ms $Q:producer_byte_rate; do
            key=${file#*:} file=${file%:*}
            echo "$key=1" >"$W/old"
            cp "$W/old" "$file"
            elsewhere "echo $key=2 >>$file"
            elsewhere "echo $key=3 >>$file"
            cp "$file" "$W/present"
            for program in cp 'rsync -I'; do
                says 0 reverts "$program $W/present $file"
                says 1 "reverts $key" "diff -q $W/old $file || $program $W/old $file"
                follow 'To restore that change'
                cmp "$file" "$W/present"
            done
            says 0 reverts "echo $key=1 >>$file; echo $key=4 >$file; cp $W/old $file"
        done
    done
}

# bats test_tags=slow
@test "so does a reverted ACL entry" {
    local mount theirs
    start guard
    for mount in "$L" "$H"; do
        enter "$mount"
        cp $A "$W/old"
        says 0 reverts "echo 'Allow Write * User:own' >>$A; cp $W/old $A"
        elsewhere "printf '%s\n' 'Allow Read * User:new' \"-Allow Read * User:b'c\" >>$A"
        theirs=$(sorted $A)
        says 2 'reverts the entry' "diff -q $W/old $A || cp $W/old $A"
        follow 'To restore that change'
        is "$(sorted $A)" "$theirs"
        cp "$W/old" $A
    done
}

# bats test_tags=slow
@test "a write that changes nothing has no record, and still notifies" {
    local mount before notifications
    records() { grep 'what undoes it' .state/events || true; cksum <.state/undo; }
    start guard
    other 'echo text >plain'
    for mount in "$L" "$H"; do
        enter "$mount"
        elsewhere "echo retention.ms=${#mount} >>$F"
        before=$(records) notifications=$(ls "$H/config/changes")
        for file in $F $Q $A brokers/topics/t/.data; do
            gojq . "$file" >"$W/same"
            cp "$W/same" "$file"
        done
        printf '%s\n' flush.ms=1 "-$LEADER.replicas" >>$F
        echo "retention.ms=+$(gojq -r '.config."retention.ms"' $F)" >>$F
        throttle none
        max_moves none
        apply 0:1
        echo '{"version":1,"partitions":[{"topic":"t","partition":0}]}' >admin/preferred_replica_election
        [ "$mount" = "$L" ] || echo text 1<>plain
        is "$(records)" "$before"
        [ "$(ls "$H/config/changes")" != "$notifications" ]
        echo "consumer_byte_rate=${#mount}" >>$Q
        [ "$(records)" != "$before" ]
    done
}

@test "--run reports a change only if there was one" {
    start notify
    export XDG_STATE_HOME=$W/state
    gojq '.acls |= reverse' "$H/$A" >"$W/same"
    is "$("$KAFKAFS" -o write --run "$C" -- sh -c "cp $W/same $A; echo flush.ms=01 >$F" 2>&1)" ''
    "$KAFKAFS" -o write --run "$C" -- sh -c "echo flush.ms=2 >$F" 2>&1 | grep 'the cluster was changed'
}

@test "another spelling does not keep an earlier write from being undone" {
    start guard
    enter "$H"
    echo producer_byte_rate=01 >>$Q
    run -1 sh .state/undo # The new topic stays.
    is "$(sorted $Q)" '{}'
}

# bats test_tags=slow
@test "dropping the throttle of a move gets a warning, whose command restores it" {
    local mount command lists="$FOLLOWER.replicas=0:3 $LEADER.replicas='*'" throttled
    start notify
    enter "$L"
    echo '{"version":1,"config":{}}' >"$W/empty"
    says 0 'full speed' "printf '%s\n' $lists >$F; cp $W/empty $F; printf '%s\n' $lists >$F"
    throttled=$(sorted $F)
    echo 31 >"$P/error.ListPartitionReassignments"
    says 1 'may be moving' "cp $W/empty $F"
    follow 'To restore the throttle'
    rm "$P/error.ListPartitionReassignments"
    other 'echo paused >.state/brokers/3/replication; apply 0:3'
    for mount in "$L" "$H"; do
        cd "$mount"
        for command in "cp $W/empty $F" "echo -$FOLLOWER.replicas >$F" "echo -$LEADER.replicas >>$F" "rm $F" \
            "sed -i s/0:3// $F"; do
            says 1 'topic t is moving' "$command"
            follow 'To restore the throttle'
            is "$(sorted $F)" "$throttled"
        done
        says 0 'full speed' "printf '%s\n' $lists >$F"
    done
}

# bats test_tags=slow
@test "the mount's own throttle is not another client's change" {
    start notify
    enter "$L"
    cp $F "$W/old"
    other 'echo paused >.state/brokers/3/replication'
    says 0 'full speed' 'throttle 1K; apply 0:3; throttle none; throttle 2K'
    says 0 reverts "cp $W/old $F"
    grep 'topic t is moving' .state/errors
}

@test "a rate of 0 gets a warning" {
    local mount
    start notify
    for mount in "$L" "$H"; do
        enter "$mount"
        says 0 tightest "echo $LEADER.rate=10 >>config/brokers/1"
        says 1 tightest "echo $LEADER.rate=00 >config/brokers/1"
        follow 'To remove the limit'
        is "$(sorted config/brokers/1)" '{}'
    done
}

@test "a saved password cannot be copied, and the reason says how to set one" {
    local mount user
    start guard
    other 'mkdir config/users/u; echo "SCRAM-SHA-256=[password=secret]" >>config/users/u/.data'
    echo '{"version":1,"config":{"plugin.secret":"[hidden]"}}' >"$W/broker"
    for mount in "$L" "$H"; do
        enter "$mount"
        user=config/users/${mount##*/}
        says 1 'EINVAL.*passwords cannot be copied' "mkdir $user; fails exact_dd bs=4096 of=$user/.data <$L/config/users/u/.data"
        PASSWORD=secret follow 'To set one'
        grep stored_key "$H/$user/.data"
        says 1 'EINVAL.*passwords cannot be copied' "fails tee -a config/brokers/2 <<<'plugin.other=[hidden]'"
        says 1 'passwords cannot be copied' "exact_dd if=$W/broker of=config/brokers/1 || [ $mount = $L ]"
        VALUE='a b' follow 'To set the real value'
        is "$(sorted config/brokers/1)" '{"plugin.secret":"a b"}'
    done
    says 0 'cannot be copied' 'cp -r config/users/u config/users/whole'
    enter "$L"
    says 1 'EPERM.*passwords cannot be copied' "fails exact_dd bs=4096 of=config/users/u/.data <$H/config/users/u/.data"
}

@test "rm of an ACL file advises the lines that remove its entries" {
    local mount
    start guard
    cp "$H/$A" "$W/saved"
    for mount in "$L" "$H"; do
        enter "$mount"
        says 1 "EPERM.*'-Allow Read" "fails rm $A"
        [[ $SAID != *noguard* ]]
        follow '\(mean that\|remove them\)'
        [ ! -e "$H/$A" ]
        cp "$W/saved" "$H/$A"
    done
}
