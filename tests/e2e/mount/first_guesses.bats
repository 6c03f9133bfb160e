# What a new user tries first gets an answer in .state/errors, on a hosted mount (H) and on kafka:// (M).
# shellcheck disable=SC2016 # the scripts expand their own variables
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster
    start_hosted -o confirm=all
    cd "$H" || return
    confirmed topic t '{"0":[1,2],"1":[2,3]}'
    confirmed put_line config/topics/t segment.ms=900000
    mkdir .state/groups/g
    confirmed put_line .state/groups/g/offsets 't 0 0'
    C=kafka://$(<.state/bootstrap)
}
confirmed() {
    M=$H "$@" 2>/dev/null || ls "$H/.state/held" >"$H/.state/confirm"
    M=$H settle
}
on_kafka() {
    cd / # the daemon would keep H busy
    start_kafkafs -o "$1",refresh=0
    cd "$M" || return
}
# says TEXT COMMAND...: the command fails, and adds this line in the mount of the working directory.
says() {
    refused "" "${@:2}"
    M=$PWD reason "$1"
}
# silent COMMAND...: it adds no line, whether it works or not.
silent() {
    local before
    before=$(<.state/errors)
    "$@" || true
    is "$(<.state/errors)" "$before" "errors after $*"
}
TABLE=$BATS_TEST_DIRNAME/../../../controller/mount/state/table.c
# try_all TABLE [ATTRIBUTE]
try_all() {
    [ "$EUID" = 0 ] || skip "only root gets past the modes of the files"
    refused "$EPERM" mkdir admin/delete_topics/t
    run -0 python3 -B "$BATS_TEST_DIRNAME/../../lib/state_refusals.py" "$1" "$PWD" "${@:2}"
}

# ---- refusals --------------------------------------------------------------------------------------------------------

# bats test_tags=slow
@test "each kind of refusal has a line, on each row of .state: hosted" {
    try_all "$TABLE"
    is "$output" $'absent last\nabsent tables/quorum\nabsent views/quorum'
}

# bats test_tags=slow
@test "each kind of refusal has a line, on each row of .state: kafka://" {
    on_kafka confirm=all
    try_all "$TABLE"
    is "$output" $'absent requests\nabsent faults\nabsent repair\nabsent tables/quorum\nabsent views/quorum\nabsent brokers/B/replication\nabsent brokers/B/deletion'
}

# bats test_tags=slow
@test "control: a row that is not tried, and a refusal without a line, are found" {
    sed 's/^    {"metrics"/    {"new\/X", "a row", .read = NULL},\n&/' "$TABLE" >"$W/table.c"
    try_all "$W/table.c" user.zk.version # cp -a copies this attribute, so it has no line
    grep -Fx 'absent new/X' <<<"$output"
    grep -F 'unexplained setxattr of .state/admin/throttle: EOPNOTSUPP' <<<"$output"
}

@test "a refusal in .state says what to do instead" {
    [ "$EUID" = 0 ] || skip "only root gets past the modes of the files"
    says 'echo none > .state/admin/throttle' rm .state/admin/throttle
    says 'echo none > .state/admin/max_moves' rm -f .state/admin/max_moves
    says 'none >> .state/groups/g/offsets' rm .state/groups/g/offsets
    says 'rmdir .state/groups/g' rm -rf .state/groups/g
    says admin/delete_topics rm -rf .state/topics/t
    says 'sed -i. To set an offset' sed -i s/0/1/ .state/groups/g/offsets
    says 'read-only. To move replicas' put_line .state/topics/t/0/assignment 2,3
    mkdir ".state/groups/it's"
    says "rmdir .state/groups/'it'\\''s'" rm ".state/groups/it's/lag"
}

@test "a missing name has a line only if it is the argument of a command" {
    says 'ENOENT /.state/plans/drain/1,1: the name must be' cat .state/plans/drain/1,1
    says 'not registered' cat .state/plans/drain/9
    says 'no such topic' cat .state/plans/replicas/typo/2
    says 'replication factor' cat .state/plans/replicas/t/two
    says 'ENOENT /.state/held/abcdef: ' rm .state/held/abcdef
    is "$(grep -c held/abcdef .state/errors)" 1
    says 'ENOENT /.state/groups/typo: ' rmdir .state/groups/typo
    silent rm -f .state/held/*
    silent ls .state/{typo,held/abcdef,groups/typo,plans/drain/.git} brokers/topics/typo
}

@test "what tools try routinely has no line" {
    silent python3 -c 'import os; os.getxattr(".state/README", "user.note")'
    silent python3 -c 'import os; os.setxattr("config/topics/t", "user.zk.version", b"1")'
    silent python3 -c 'import os; os.open(".state/admin/.throttle.swp", os.O_RDWR | os.O_CREAT | os.O_EXCL)'
    silent python3 -c 'import os; os.open(".state/admin/4913", os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW)'
}

@test "what the store refuses has a line too" {
    mkdir "$W/plain"
    C=$W/plain start_kafkafs --brokers 1
    cd "$M"
    mkdir -p a/b
    says 'ENOTEMPTY /a: the directory is not empty' rmdir a
    echo 1 >a/file
    says 'ESTALE /a/file: ' bash -c 'exec 5>>a/file; rm a/file; echo 2 >&5'
    says 'EOPNOTSUPP /a: cannot change user.note' python3 -c 'import os; os.setxattr("a", "user.note", b"1")'
}

@test "mkdir of a group says so if its existence is unknown" {
    on_kafka write
    rm "$H"/brokers/ids/*
    M=$H settle
    says 'EEXIST /.state/groups/new: nothing was created, because it is unknown' busybox mkdir .state/groups/new
}

# ---- rm -r of a topic ------------------------------------------------------------------------------------------------

removals_name_the_way() {
    local script
    for script in 'rm -r brokers/topics/t' 'rm -rf brokers/topics/t/' 'rm -r brokers/topics/t/partitions' \
        'rm -rf brokers/topics/*' 'cd brokers/topics; rm -r t' 'find brokers/topics/t -delete' 'rmdir brokers/topics/t'; do
        says 'mkdir admin/delete_topics/t' bash -c "$script"
    done
    # Whoever wants to be rid of one partition is not told to delete them all.
    says reassign_partitions rm -r brokers/topics/t/partitions/1
    [[ $(reasons . | grep -F /partitions/1) != *delete_topics* ]]
}

@test "rm -r of a topic ends with the way to delete it" {
    removals_name_the_way
    on_kafka write
    removals_name_the_way
}

# ---- mkdir of a topic ------------------------------------------------------------------------------------------------

warned() { sed -n 's|.* WARN /brokers/topics/\([^:]*\): nothing was created.*|\1|p' .state/errors | xargs; }

@test "a topic's directory without a partition gets one warning at settled, whose command creates the topic" {
    on_kafka write
    mkdir -p brokers/topics/{whole/partitions/0,bare,half/partitions,removed,written}
    rmdir brokers/topics/removed
    put_line brokers/topics/written/.data '{"version":1,"partitions":{"0":[1]}}'
    settle
    is "$(warned)" 'bare half'
    settle
    is "$(warned)" 'bare half'
    eval "$(sed -n '$s/.*To create the topic: //p' .state/errors)"
    M=$H settle
    [ -e "$H/brokers/topics/half/partitions/0/state" ]
}

# bats test_tags=slow
@test "the warning comes by itself, but not after a creation that is held" {
    on_kafka confirm=all
    says 'held as' mkdir -p brokers/topics/held/partitions/0
    mkdir brokers/topics/bare
    until_says '*bare' warned
    is "$(warned)" bare
}

@test "--run prints the warning at its end, and fails" {
    run -1 "$KAFKAFS" -o write --run "$C" -- mkdir brokers/topics/bare
    is "$(grep -c 'WARN /brokers/topics/bare: .* mkdir -p brokers/topics/bare/partitions/0$' <<<"$output")" 1
}

# ---- a login ---------------------------------------------------------------------------------------------------------

@test "a SASL login at a hosted broker is told that there is none" {
    printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN sasl.username=u sasl.password=p >"$W/login"
    refused 'does not use SASL: set security.protocol=PLAINTEXT' \
        "$KAFKAFS" --command-config="$W/login" --dump "$C"
}
