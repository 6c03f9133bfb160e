# Sequential nodes: a prefix makes the next one, a full name makes that one.
load ../../lib/mount

NOTE='{"version":2,"entity_path":"clients/c"}'

@test "the exact prefix makes the next node, ten digits, in ascending order" {
    for _ in 1 2 3; do put_line "$M/config/changes/config_change_" "$NOTE"; done
    mapfile -t names < <(ls "$M/config/changes")
    is ${#names[@]} 3
    for name in "${names[@]}"; do [[ $name =~ ^config_change_[0-9]{10}$ ]]; done
    is "$(printf '%s\n' "${names[@]}" | sort -u | wc -l)" 3
    is "$(cat "$M/config/changes/${names[0]}")" "$NOTE"
    [ ! -e "$M/config/changes/config_change_" ]
}

@test "the real name of the node just made is user.zk.path of what was opened" {
    exec 7>"$M/config/changes/config_change_"
    printf '%s' "$NOTE" >&7
    path=$(python3 -c 'import os; print(os.getxattr(7, "user.zk.path").decode())')
    exec 7>&-
    [[ $path =~ ^/config/changes/config_change_[0-9]{10}$ ]]
    is "$(cat "$M$path")" "$NOTE"
}

@test "a full name makes that node" {
    put_line "$M/config/changes/config_change_0000000042" "$NOTE"
    is "$(ls "$M/config/changes")" config_change_0000000042
    set -C
    run ! put_line "$M/config/changes/config_change_0000000042" "$NOTE"
    set +C
}

@test "with -o raw, a creation fails if its number was taken by hand, as in ZooKeeper" {
    local prefix
    remount_with -o raw
    mkdir -p "$M/kafka-acl-changes"
    for prefix in "$M/config/changes/config_change_" "$M/kafka-acl-changes/acl_changes_"; do
        put "${prefix}0000000001" "$NOTE"
        refused "$EEXIST" exact_dd of="$prefix" <<<"$NOTE" # A raw write is stored at close.
        rm "${prefix}0000000001"
        put "$prefix" "$NOTE"
        is "$(echo "$prefix"?*)" "${prefix}0000000001"
    done
    echo none >"$M/.state/lost_writes"
}

@test "without -o raw, a new notification is numbered above one that was named by hand" {
    local prefix=$M/config/changes/config_change_
    put "${prefix}12231" "$NOTE"
    put "$prefix" "$NOTE"
    [ -e "${prefix}0000012232" ]
}

@test "the other sequential parents" {
    topic t '{"0":[1,2]}'
    settle
    # both are read by the controller, and removed
    put_line "$M/isr_change_notification/isr_change_" '{"version":1,"partitions":[{"topic":"t","partition":0}]}'
    put_line "$M/log_dir_event_notification/log_dir_event_" '{"version":1,"broker":2,"event":1}'
    settle
    is "$(ls "$M/isr_change_notification" 2>&1)$(ls "$M/log_dir_event_notification" 2>&1)" ""
    is "$(leader t 0)" 1
}

@test "the error for an invalid name gives the directory's prefix" {
    local prefix
    mkdir -p "$M"/{kafka-acl-changes,kafka-acl-extended-changes,delegation_token/token_changes}
    for prefix in config/changes/config_change_ isr_change_notification/isr_change_ log_dir_event_notification/log_dir_event_ \
        kafka-acl{,-extended}-changes/acl_changes_ delegation_token/token_changes/token_change_; do
        refused "$EINVAL" put_line "$M/${prefix%/*}/note_1" "$NOTE"
        reason "prefix ${prefix##*/}, alone or followed by a sequence number"
    done
}

@test "four writers at once: every note becomes a node of its own" {
    writers=()
    for w in 1 2 3 4; do
        (for _ in {1..25}; do put_line "$M/config/changes/config_change_" "$NOTE"; done) 3>&- &
        writers+=($!)
    done
    for pid in "${writers[@]}"; do wait "$pid"; done
    is "$(ls "$M/config/changes" | wc -l)" 100
}
