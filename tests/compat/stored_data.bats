#!/usr/bin/env bats
# Data that earlier releases wrote opens whole. See README.md.
# bats file_tags=early
load ../lib/mount
load tree

setup() {
    new_cluster
}

# unpack RELEASE NAME: C is the directory, if NAME has one; $OLD.{dump,tree,loaded} are what the release showed of it.
unpack() {
    rm -rf "$W/old"
    mkdir "$W/old"
    tar -C "$W/old" --no-same-owner -xmf "$BATS_TEST_DIRNAME/data/$1.tar.gz"
    OLD=$W/old/$2
    C=$OLD
    # The directory has moved (4596372 wrote absolute log dirs), and fixed ports would collide with other tests.
    sed -i -E "s|^log.dirs=/srv/|log.dirs=$W/old/|; /^listeners=/s/[0-9]+\$/0/" "$W"/old/*/*.properties
    # This is the changelog's upgrade step for brokers with an authorizer.
    sed -i '/^authorizer.class.name=/a super.users=User:ANONYMOUS' "$W"/old/*/*.properties
    grep -q '^/brokers/topics/orders ' "$OLD.dump"
    grep -q '^./brokers/topics/orders user.zk.czxid=' "$OLD.tree"
}

# for_each FUNCTION [NAME...]: calls it for these items (default: cluster and clone) of each release that has them.
for_each() {
    local archive release name names=("${@:2}") missing
    [ $# -gt 1 ] || names=(cluster clone)
    for name in "${names[@]}"; do
        missing=$name
        for archive in "$BATS_TEST_DIRNAME"/data/*.tar.gz; do
            release=$(basename "$archive" .tar.gz)
            [[ $(tar -tf "$archive") =~ (^|$'\n')"$name.dump" ]] || continue
            echo "--- $name of $release"
            unpack "$release" "$name"
            "$1"
            missing=
        done
        is "$missing" '' 'items that no release has'
    done
}

# The stored notifications must not expire, however old the archive is.
mount_writable() {
    start_kafkafs -o config_change_expiry=3000000000 "$@"
}

append() {
    echo "$2" >>"$1"
}

# dumps_as SOURCE FILE
dumps_as() {
    "$KAFKAFS" --dump "$1" >"$W/dump" && diff -a "$2" "$W/dump"
}

# read_tree SOURCE: into $W/tree.
read_tree() {
    C=$1 start_kafkafs -o ro,raw
    show_tree "$M" >"$W/tree"
    stop_kafkafs
}

# same_tree [PATTERN]: compares $W/tree with the release's, except for lines that match.
same_tree() {
    diff -a <(grep -avE "${1:-^$}" "$OLD.tree") <(grep -avE "${1:-^$}" "$W/tree")
}

opens_whole() {
    dumps_as "$C" "$OLD.dump"
    read_tree "$C"
    same_tree
    "$KAFKAFS" --check --fail-on= "$C"
}

# Leaves the tree of the mounted dump in $W/tree.
dump_is_read() {
    dumps_as "$OLD.dump" "$OLD.dump"
    "$KAFKAFS" --load "$W/old/loaded" <"$OLD.dump"
    dumps_as "$W/old/loaded" "$OLD.loaded"
    read_tree "$OLD.dump"
}

kafka_dump_opens_whole() {
    dump_is_read
    same_tree
}

dump_opens_whole() {
    local path
    dump_is_read
    # A mounted dump keeps its ephemeral nodes; the recorded mount of the directory had none.
    same_tree '^\./(controller|brokers/ids/[12]) |^(\.|\./brokers/ids) user.zk.numChildren='
    while read -r path _; do
        grep -q "^\\.$path user.zk.ephemeralOwner=\"[^\"]*[1-9]" "$W/tree"
    done < <(grep -a ' ephemeralOwner=' "$OLD.dump")
}

configs_are_effective() {
    mount_writable
    grep -Fx retention.ms=60000 "$M/.state/brokers/1/config/topics/orders"
    grep -Fx log.cleaner.threads=2 "$M/.state/brokers/1/config/brokers/1"
    grep -Fx message.max.bytes=2000000 "$M/.state/brokers/2/config/brokers/2"
    grep -Fx log.retention.hours=7 "$M/.state/brokers/2/config/brokers/2"
    is "$(xargs <"$M/.state/brokers/1/quotas/anna/app")" "consumer_byte_rate=2000 producer_byte_rate=1000"
    # Six notifications were made, and the last two removed.
    put_line "$M/config/changes/config_change_" '{"version":2,"entity_path":"topics/orders"}'
    is "$(cd "$M/config/changes" && echo *)" "$(echo config_change_000000000{0,1,2,3,6})"
    stop_kafkafs
}

deletion_finishes() {
    local changing='^/(admin/delete_topics|brokers/ids|brokers/topics|config/topics|controller|controller_epoch)? '
    changing+='|^/brokers/ids/|^[^ ]*/(payments[ /]|state )|^/isr_change_notification'
    if [[ $C == */clone ]]; then
        mount_writable
    else
        [ -f "$C/broker-3/payments-1/partition.metadata" ]
        mv "$C/server-3.properties" "$W" # a mount would start broker 3 and finish at once
        mount_writable
        [ -d "$C/broker-3/payments-1" ]
    fi
    is "$(cd "$M/brokers/ids" && echo *)" "1 2"
    is "$(cut -d: -f1 "$M/.state/topics/payments/deletion")" ineligible
    [ -e "$M/admin/delete_topics/payments" ]
    if [[ $C == */clone ]]; then
        start_broker 3
    else
        stop_kafkafs
        mv "$W/server-3.properties" "$C"
        mount_writable
    fi
    D=$C gone payments
    is "$(cd "$C" && echo broker-*/orders*)" "broker-1/orders-0 broker-2/orders-0 broker-2/orders-1 broker-3/orders-1"
    is "$(in_sync orders 1)" 2,3
    stop_kafkafs
    # Writing to the old store must leave every unrelated node as it was.
    "$KAFKAFS" --dump "$C" >"$W/dump"
    grep -avE "$changing" "$OLD.dump" >"$W/unrelated"
    run grep -avFxf "$W/dump" "$W/unrelated"
    is "$status $output" "1 " "changed or lost nodes"
}

restored_dump_works() {
    if [[ $C == */clone ]]; then return; fi # a dump does not record a clone's stopped brokers
    rm -r "$C/metadata"
    "$KAFKAFS" --load "$C" <"$OLD.dump"
    deletion_finishes
    configs_are_effective
}

# The clone of a Kafka 4 cluster, whose broker 9 was dead while a move waited for it.
kraft_clone_works() {
    local ratio=0.5
    mount_writable -o guard
    is "$(cd "$M/brokers/ids" && echo *)" "1 2"
    grep -Fx retention.ms=60000 "$M/.state/brokers/2/config/topics/orders"
    grep -Fx num.io.threads=9 "$M/.state/brokers/1/config/brokers/1"
    is "$(xargs <"$M/.state/brokers/1/quotas/anna/cloned")" "consumer_byte_rate=7000 producer_byte_rate=1000"
    is "$(cat "$M/.state/partitions/reassigning")" moving-0
    start_broker 9
    is "$(in_sync moving 0) $(cat "$M/.state/partitions/reassigning")" "1,9 "
    # /cluster/clone: Kafka 4 has a higher minimum than 3.9, and DescribeConfigs prints values in its own way.
    refused "$EINVAL" append "$M/config/topics/orders" segment.bytes=1000
    append "$M/config/topics/orders" min.cleanable.dirty.ratio=.50
    [[ $C != */kraft-clone ]] || ratio=.50
    is "$(field "$M/config/topics/orders" '.config["min.cleanable.dirty.ratio"]')" "$ratio"
    stop_kafkafs
}

# /cluster/origin tells a new clone to print values as the original did.
kafka_dump_is_cloned() {
    C=$W/old/new-clone
    "$KAFKAFS" --clone "$OLD.dump" "$C"
    use_free_ports "$C"
    kraft_clone_works
}

# apply FILE SOURCE [OPTION...]: copies a topics file into a temporary mount.
apply() {
    XDG_STATE_HOME=$W/state "$KAFKAFS" "${@:3}" --run "$2" -- cp "$1" .state/admin/topics 3>&- 4>&-
}

# has_topics FILE: M has the topics of this file, both in its own topics file and in its znodes.
has_topics() {
    local name want
    diff "$1" "$M/.state/admin/topics"
    while read -r name want; do
        is "$(field "$M/brokers/topics/$name/.data" '.partitions | [length, (.["0"] | length)]')" "$want" "counts of $name"
    done < <(gojq -r '.topics | to_entries[] | "\(.key) \(.value.partitions),\(.value.replication_factor)"' "$1")
    is "$(field "$M/config/topics/orders" .config)" "$(field "$1" .topics.orders.config)"
}

topics_file_shows_no_drift() {
    "$KAFKAFS" --cat "$C" .state/admin/topics | diff "$OLD.topics" -
    apply "$OLD.topics" "$C" -o confirm=all
    run -1 apply "$OLD.edit" "$C" -o confirm=all
}

# Applies both files to an empty cluster: in its own mount, or through kafka:// if THROUGH_KAFKA is set.
topics_files_apply() {
    local pair
    C=$W/cluster
    rm -rf "$C/metadata" "${D:?}"/*/{*,.lock}
    start_kafkafs
    for pair in topics:topics edit:edited; do
        if [ -n "${THROUGH_KAFKA-}" ]; then
            apply "$OLD.${pair%:*}" "kafka://$(<"$M/.state/bootstrap")" -o write
            settle
        else
            cp "$OLD.${pair%:*}" "$M/.state/admin/topics"
        fi
        has_topics "$OLD.${pair#*:}"
    done
    stop_kafkafs
}

# A later release may add rows, but those of the release must keep their levels.
problems_keep_their_levels() {
    "$KAFKAFS" --ignore="$OLD.ignore" --run "$C" -- cut -d' ' -f1-3 .state/tables/problems >"$W/problems" 3>&- 4>&-
    grep -q ^ignored "$OLD.problems"
    run grep -vFxf "$W/problems" "$OLD.problems"
    is "$status $output" "1 " "changed or lost rows"
}

ignore_file_has_its_effect() {
    problems_keep_their_levels
    "$KAFKAFS" --check --json --fail-on= --ignore="$OLD.ignore" "$C" >"$W/report"
    is "$(field "$W/report" '[.accepted, (.findings[] | select(.rule == "topic-config-orphan"))]')" 1
}

# on_directory COMMAND DIRECTORY [OPTION...]: runs --save, --diff or --apply against the mounted cluster.
on_directory() {
    XDG_STATE_HOME=$W/state "$KAFKAFS" "$1" "${@:3}" "kafka://$(<"$M/.state/bootstrap")" "$2" 3>&- 4>&-
}

# is_managed_as FILE: M has the topics, quotas and ACLs that the release showed in this file.
is_managed_as() {
    settle
    show_managed "$M" >"$W/managed"
    diff "$1" "$W/managed"
}

# without_effects FILE: KIND, ID and PATH of its lines of --diff, sorted.
without_effects() {
    cut -d' ' -f1-3 "$1" | sort
}

saved_directory_shows_no_drift() {
    mount_writable
    is_managed_as "$OLD.before"
    on_directory --diff "$OLD.saved"
    on_directory --save "$W/old/saved-again"
    diff -r "$OLD.saved" "$W/old/saved-again"
    stop_kafkafs
}

saved_directory_fills_an_empty_cluster() {
    local result=0
    rm -r "$C/metadata" "$C"/broker-*/*
    start_kafkafs
    is "$(show_managed "$M")" '' 'the empty cluster'
    on_directory --diff "$OLD.saved" -o noguard >"$W/changes" || result=$?
    is $result 1 'exit status of --diff'
    on_directory --apply "$OLD.saved" -o noguard --expect="$W/changes"
    is_managed_as "$OLD.before"
    stop_kafkafs
}

edited_directory_applies() {
    local result=0
    mount_writable
    on_directory --diff "$OLD.edit" >"$W/changes" || result=$?
    is $result 1 'exit status of --diff'
    diff <(without_effects "$OLD.changes") <(without_effects "$W/changes")
    on_directory --apply "$OLD.edit" --expect="$OLD.changes"
    is_managed_as "$OLD.after"
    grep -q SCRAM-SHA-512 "$M/config/users/anna/.data"
    stop_kafkafs
}

# Runs the changelog's command for undo scripts, exactly as it is printed.
migrate_undo_scripts() {
    local command
    command=$(sed -n 's/^ *\(sed .* undo-\*\.sh\)$/\1/p' "$BATS_TEST_DIRNAME/../../docs/CHANGELOG.md")
    (cd "$W/old" && sh -ec "${command:?}")
}

# Runs the script as the command that --run has printed. Only a script of 0.8.0 needs the changelog's step.
undo_script_reverts() {
    cp "$OLD.undo" "$W/old/undo-1.sh"
    migrate_undo_scripts
    [ "$release" = 17f95af ] || cmp "$OLD.undo" "$W/old/undo-1.sh"
    mount_writable -o guard
    show_undoable "$M" | diff "$OLD.after" -
    run -1 cmp "$OLD.before" "$OLD.after"
    XDG_STATE_HOME=$W/state "$KAFKAFS" -o write --run "kafka://$(<"$M/.state/bootstrap")" -- sh "$W/old/undo-1.sh" 3>&- 4>&-
    settle
    show_undoable "$M" | diff "$OLD.before" -
    stop_kafkafs
}

# bats test_tags=slow
@test "directories and clones have every node, with its data and stat fields" {
    for_each opens_whole cluster clone kraft-clone kafka-clone offsets-clone watched managed limited changed
}

# bats test_tags=slow
@test "dumps load and mount with every node" {
    for_each dump_opens_whole cluster clone kraft-clone kafka-clone offsets-clone
}

# bats test_tags=slow
@test "a dump of kafka:// loads and mounts with every node, and can be cloned" {
    for_each kafka_dump_opens_whole kafka
    for_each kafka_dump_is_cloned kafka
}

# bats test_tags=slow
@test "clones of a KRaft cluster keep its dead broker, its move, its configs and its rules" {
    for_each kraft_clone_works kraft-clone kafka-clone
}

@test "control: without /cluster/clone or /cluster/origin, the original's rules are lost" {
    unpack 4f8e332 kafka-clone
    rm -r "$C/metadata"
    grep -v '^/cluster/clone ' "$OLD.dump" | "$KAFKAFS" --load "$C"
    mount_writable -o guard
    append "$M/config/topics/orders" segment.bytes=1000
    stop_kafkafs
    grep -v '^/cluster/origin ' "$W/old/kafka.dump" | "$KAFKAFS" --clone - "$W/new-clone"
    "$KAFKAFS" --dump "$W/new-clone" | grep '^/cluster/clone .*"parsed_values":false'
}

# bats test_tags=slow
@test "stored configs and quotas are effective, and sequence numbers continue" {
    for_each configs_are_effective
}

# bats test_tags=slow
@test "a stored deletion is pending, then finishes down to the disk" {
    for_each deletion_finishes
}

# bats test_tags=slow
@test "a dump loaded beside the old log dirs finishes the deletion and applies the configs" {
    for_each restored_dump_works
}

@test "groups, ACL lines and a password of c748ae4 keep their meaning, also in a clone" {
    local name groups=$M/.state/groups
    for name in cluster clone; do
        unpack c748ae4 $name
        mount_writable -o guard
        is "$(ls "$groups")" $'active\nbilling\nnight shift'
        is "$(cut -d' ' -f1-3 "$groups"/{billing,'night shift'}/offsets | xargs)" 'orders 0 5 orders 1 5000000000 orders 1 7'
        is "$(cat "$groups"/active/{state,members,lag} | xargs)" 'Stable app - - orders-1 0'
        refused "$EBUSY" rmdir "$groups/active"
        refused "$EBUSY" append "$M/.state/admin/delete_records" 'orders 0 6'
        append "$groups/billing/offsets" 'orders 0 4'
        is "$(<"$M/consumers/billing/offsets/orders/0")" 4
        append "$M/kafka-acl/Topic/orders" '-Allow Read * User:shop'
        is "$(<"$M/.state/tables/acls")" 'kafka-acl/Topic/orders Deny Write * User:CN=a b'
        [ $name = clone ] || grep '"SCRAM-SHA-512":"salt=.*,iterations=4096"' "$M/config/users/shop/.data"
        stop_kafkafs
    done
}

@test "staged offsets and sizes of 3d71102 keep their meaning" {
    unpack 3d71102 cluster
    mount_writable -o guard
    is "$(head -n 2 "$M/.state/topics/clicks/offsets" | xargs)" 'clicks 0 100 5000000000 2026-12-01T00:00:00Z clicks 1 7 7 -'
    is "$(grep '^clicks 0' "$M/.state/tables/replicas" | xargs)" 'clicks 0 1 6000000000 clicks 0 2 5'
    is "$(<"$M/.state/groups/audit/lag")" 10
    refused "$EBUSY" append "$M/.state/admin/delete_records" 'clicks 0 latest'
    append "$M/.state/admin/delete_records" 'clicks 0 200'
    grep '^clicks 0 200 5000000000 ' "$M/.state/topics/clicks/offsets"
}

@test "a clone with offsets of 3d71102 keeps its offsets, sizes, disks and groups" {
    unpack 3d71102 offsets-clone
    mount_writable -o guard
    grep -x 'orders 4574 90 2026-12-29T20:54:31Z 1' "$M/.state/tables/topics"
    is "$(<"$M/.state/groups/billing/offsets")" 'orders 0 40 100 60'
    is "$(awk '$1 == 1 { print $4, $4 - $3 - $2 }' "$M/.state/tables/disks")" '12636766208 15818249' 'total and other bytes'
}

@test "the offsets that 3d71102 has stored outlast their topic" {
    unpack 3d71102 offsets-clone
    mount_writable -o guard
    delete_topic orders
    settle
    [ ! -e "$M/brokers/topics/orders" ]
    is "$(<"$M/consumers/billing/offsets/orders/0")" 40
}

@test "staged members and disks of 2ef2be9 keep their meaning" {
    local groups=$M/.state/groups
    unpack 2ef2be9 cluster
    mount_writable -o guard
    is "$(cat "$groups"/web/{state,members})" $'Stable\nweb-1 web /10.0.0.6 visits-0'
    is "$(cat "$groups"/team%2Fapp/{state,members})" $'Stable\napp/1 my%20client /10.0.0.5 visits-0,visits-1'
    refused "$EBUSY" rmdir "$groups/web"
    is "$(head -n 2 "$M/.state/tables/disks" | cut -d' ' -f1-4 | xargs)" '1 6000000000 3000000000 10000000000 2 5 100 1000'
    append "$M/.state/tables/replicas" 'clicks 0 2 55'
    grep '^2 55 50 1000 ' "$M/.state/tables/disks"
}

@test "commits of 2ef2be9 keep their group ids and metadata, and go with their topic unless they were written by hand" {
    local groups=$M/.state/groups
    unpack 2ef2be9 cluster
    mount_writable -o guard
    is "$(grep ' visits . [0-9]' "$M/.state/tables/offsets" | cut -d' ' -f1,3,4 | sort | xargs)" \
        'a%252Fb 1 30 by-hand 0 40 team%2Fapp 1 20 web 0 10'
    append "$groups/web/members" none
    append "$groups/team%2Fapp/members" none
    append "$groups/web/offsets" 'visits 0 11'
    grep -F 'visits 0 10 metadata=a%20note' "$M/.state/undo"
    delete_topic visits
    settle
    stop_kafkafs
    "$KAFKAFS" --dump "$C" >"$W/dump"
    is "$(grep -ao '^[^ ]*/visits/[^ ]*' "$W/dump")" /consumers/by-hand/offsets/visits/0
}

@test "a clone with offsets of 2ef2be9 still knows that it has only the time of each last write" {
    unpack 2ef2be9 offsets-clone
    mount_writable -o guard
    is "$(<"$M/.state/groups/billing/offsets")" 'orders 0 40 100 60'
    is "$(<"$M/.state/groups/team%2Fapp/offsets")" 'orders 0 50 100 50'
    append "$M/.state/groups/billing/offsets" 'orders 0 2026-01-01T00:00:00Z'
    grep 'WARN /.state/groups/billing/offsets: .*guess' "$M/.state/errors"
}

@test "a saved topics file still equals its cluster" {
    for_each topics_file_shows_no_drift watched
}

@test "a saved topics file and an edited one give the same topics as before" {
    for_each topics_files_apply watched
}

@test "the same topics files give the same topics through kafka://" {
    THROUGH_KAFKA=1 for_each topics_files_apply watched
}

@test "an ignore file ignores the same problems and findings as before, and no others" {
    for_each ignore_file_has_its_effect watched
}

@test "the limits in an ignore file cover the same problems as before, and no others" {
    for_each problems_keep_their_levels limited
}

@test "a directory of --save still equals its cluster, and saving again changes no byte" {
    for_each saved_directory_shows_no_drift managed
}

@test "a directory of --save gives an empty cluster the same topics, quotas and ACLs" {
    for_each saved_directory_fills_an_empty_cluster managed
}

@test "an edited directory with .kafkafsignore gives the same lines, and applies with the old file of --expect" {
    for_each edited_directory_applies managed
}

@test "the field delete of 17f95af deletes only the topic with its id" {
    unpack 17f95af managed
    is "$(grep -c '"delete"' "$OLD.edit/topics.json")" 3
    mount_writable
    [ -d "$M/brokers/topics/retired" ]
    on_directory --apply "$OLD.edit" --expect="$OLD.changes"
    settle
    D=$C gone retired
    [ -d "$M/brokers/topics/recreated" ]
}

@test "the field path of 17f95af gives an empty cluster the full names" {
    local long
    long=long$(printf 'x%.0s' {1..300})
    unpack 17f95af managed
    saved_directory_fills_an_empty_cluster
    "$KAFKAFS" --dump "$C" >"$W/dump"
    grep "^/config/clients/$long .*producer_byte_rate" "$W/dump"
    grep "^/kafka-acl/Group/$long .*User:anna" "$W/dump"
}

@test "a saved undo script reverts configs, quotas, ACLs, offsets and a move" {
    for_each undo_script_reverts changed
}

@test "control: without the changelog's step, an undo script of 0.8.0 fails, and names the line to write" {
    unpack 17f95af changed
    mount_writable -o guard
    XDG_STATE_HOME=$W/state run -1 "$KAFKAFS" -o write --run "kafka://$(<"$M/.state/bootstrap")" -- sh "$OLD.undo" 3>&- 4>&-
    [[ $output == *'echo -max.message.bytes >> config/topics/orders'* ]]
}

@test "long and encoded names of c748ae4 keep their files" {
    local name long short
    long=long$(printf '%%40%.0s' {1..300})
    short=${long:0:200}%~$(printf %s "$long" | sha256sum | cut -c1-32)
    for name in kraft-clone kafka-clone; do
        unpack c748ae4 $name
        mount_writable -o guard
        grep -x consumer_byte_rate=31 "$M/.state/brokers/1/quotas/nobody/$short"
        grep User:slash "$M/kafka-acl/Topic/x%2Fy"
        grep User:percent "$M/kafka-acl/Topic/x%252Fy"
        append "$M/config/clients/$short" consumer_byte_rate=32
        stop_kafkafs
        "$KAFKAFS" --dump "$C" >"$W/dump"
        is "$(sed -n "s|^/config/clients/$long .* data=||p" "$W/dump")" '{"version":1,"config":{"consumer_byte_rate":"32"}}'
    done
}

@test "a directory of --save has long and encoded names under their names in a mount" {
    local long short
    long=long$(printf '%%40%.0s' {1..300})
    short=${long:0:200}%~$(printf %s "$long" | sha256sum | cut -c1-32)
    unpack c748ae4 kafka-clone
    mount_writable
    on_directory --save "$W/saved"
    grep User:slash "$W/saved/access/kafka-acl/Topic/x%2Fy"
    grep User:percent "$W/saved/access/kafka-acl/Topic/x%252Fy"
    is "$(field "$W/saved/access/config/clients/$short" .config)" '{"consumer_byte_rate":"31"}'
    on_directory --diff "$W/saved"
}

@test "metadata/brokers of 690d6de still protects log dirs outside the directory" {
    unpack 690d6de cluster
    mount_writable
    refused "$EPERM" touch "$M/brokers/ids/4"
    reason /srv/elsewhere/logs
    stop_kafkafs
    echo "log.dirs=$W/outside" >>"$C/server-1.properties"
    refused /srv/cluster "$KAFKAFS" "$C" "$M" 3>&- 4>&-
}

@test "control: both comparisons detect a lost node, changed data and a changed stat field" {
    local edit want
    unpack 4596372 cluster
    for edit in '' '\|^/app/50% |d' '\|^/app/empty |s/ data=$//' '\|^/app/null |s/$/ data=/' \
        '\|^/app/binary |s/xff/xfe/' '\|^/app/large |s/ mtime=1/ mtime=2/' '\|^/config/changes |s/cversion=8/cversion=4/'; do
        echo "--- $edit"
        rm -r "$C/metadata"
        sed -e "$edit" "$OLD.dump" | "$KAFKAFS" --load "$C"
        read_tree "$C"
        if [ -z "$edit" ]; then want=0; else want=1; fi
        # --load drops the ephemeral nodes, which counts as a change of their parents.
        run "-$want" same_tree '^(\.|\./brokers/ids) user.zk.cversion='
        run "-$want" dumps_as "$C" "$OLD.loaded"
    done
}
