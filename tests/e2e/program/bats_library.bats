# The bats library, used by test files that run in a bats of their own.
# bats file_tags=slow
load ../../lib/mount

setup() {
    new_cluster
    mkdir -p "$W/tmp" "$W/checkout/build" "$W/checkout/controller/program"
    cp "$KAFKAFS" "$W/checkout/build/kafkafs"
    cp -r "$BATS_TEST_DIRNAME/../../../mnt-example" "$W/checkout"
    cp -r "$BATS_TEST_DIRNAME/../../../controller/program/bats" "$W/checkout/controller/program"
    # The outer bats has put its internals into PATH and the environment.
    BATS=(env -i "PATH=$W/checkout/build:/usr/bin:/bin" "TMPDIR=$W/tmp" "HOME=$W/tmp"
        "BATS_LIB_PATH=$W/checkout/controller/program/bats" timeout 50 "$BATS_ROOT/bin/bats" --tap)
}

# run_test STATUS BODY: runs a file with this one test, and checks that nothing of its cluster is left.
run_test() {
    printf '%s\n' 'setup() { bats_load_library kafkafs; }' 'teardown() { kafkafs_stop; }' '@test "inner" {' "$2" '}' >"$W/inner.bats"
    run "-$1" "${BATS[@]}" "$W/inner.bats"
    nothing_is_left
}
nothing_is_left() {
    is "$(grep -F "$W/tmp" /proc/self/mountinfo)" "" mounts
    until_says 0 pgrep -cf "$W/tmp/.*/cluster"
}

@test "the example passes with --jobs 4" {
    run -0 "${BATS[@]}" --jobs 4 "$W/checkout/mnt-example"
    is "$(grep -c ^ok <<<"$output")" "$(grep -c ^@test "$W/checkout/mnt-example/stories.bats")"
    nothing_is_left
}

save_manual_tests() {
    # shellcheck disable=SC2016 # Markdown
    sed -n '/^```bash$/,/^```$/{/^```/!p}' "$BATS_TEST_DIRNAME/../../../docs/guide/bats.md" >"$W/inner.bats"
}

# on_machine CHANGE COMMAND...: runs the command in a mount namespace, after the shell code CHANGE has run there as root.
# /dev/fuse has Debian's usual mode, which it lacks without udev. Files that CHANGE puts in ./bin hide those of /usr/bin.
on_machine() {
    mkdir -p "$W/machine"
    # shellcheck disable=SC2016 # the inner shell expands it
    unshare -m sh -ec 'mount -t tmpfs none "$0"; cd "$0"; mkdir bin; mknod -m 666 fuse c 10 229; mount --bind fuse /dev/fuse
        eval "$1"; shift
        if [ -n "$(ls bin)" ]; then mount -t overlay -o lowerdir=bin:/usr/bin none /usr/bin; fi
        cd /; exec "$@"' "$W/machine" "$@"
}
NO_FUSERMOUNT='mknod bin/fusermount3 c 0 0' # An overlay shows this device as a deleted file.
NO_SETUID='install -m 755 /usr/bin/fusermount3 bin'

give_files_to_user() {
    local dir=$W
    while [ "$dir" != / ] && [ ! -k "$dir" ]; do
        chmod o+x "$dir"
        dir=$(dirname "$dir")
    done
    chown -R nobody "$W"
}

# as_user CHANGE COMMAND...: on_machine as an ordinary user.
as_user() {
    give_files_to_user
    on_machine "$1" runuser -u nobody -- "${@:2}"
}

needs_namespaces() {
    needs_mount_namespace
    as_user : unshare -Urm true || skip 'user namespaces are not for ordinary users here'
}
needs_overlay() {
    on_machine "$NO_FUSERMOUNT" true || skip 'cannot mount an overlay here'
}

@test "the tests that the manual shows pass" {
    save_manual_tests
    run -0 "${BATS[@]}" "$W/inner.bats"
    is "$(grep -c ^ok <<<"$output")" "$(grep -c ^@test "$BATS_TEST_DIRNAME/../../../docs/guide/bats.md")"
    [ ! -e "$W/tmp/.local" ]
}

@test "the example passes as an ordinary user" {
    needs_mount_namespace
    as_user : unshare -Urm true || needs_fusermount_for_users
    run -0 as_user : "${BATS[@]}" --jobs 4 "$W/checkout/mnt-example"
    is "$(grep -c ^ok <<<"$output")" "$(grep -c ^@test "$W/checkout/mnt-example/stories.bats")"
}

@test "without a usable fusermount3, the error names unshare, with which the manual's tests pass" {
    needs_namespaces
    needs_overlay
    save_manual_tests
    for change in "$NO_FUSERMOUNT" "$NO_SETUID"; do
        run -1 as_user "$change" "${BATS[@]}" "$W/inner.bats"
        [[ ${lines[-1]} == '# kafkafs_start: '*'unshare -Urm bats'* ]]
        run -0 as_user "$change" unshare -Urm "${BATS[@]}" "$W/inner.bats"
        nothing_is_left
    done
}

@test "without user namespaces either, the error names fuse3 and not unshare" {
    needs_mount_namespace
    needs_overlay
    save_manual_tests
    give_files_to_user
    # The kernel gives a process in a chroot no user namespace.
    # shellcheck disable=SC2016 # the inner shell expands it
    run -1 on_machine "$NO_FUSERMOUNT" sh -ec 'mkdir "$0"; mount --rbind / "$0"; exec chroot "$0" runuser -u nobody -- "$@"' \
        "$W/machine/root" "${BATS[@]}" "$W/inner.bats"
    [[ ${lines[-1]} == '# kafkafs_start: '*'Install the package fuse3'* && $output != *'unshare -Urm'* ]]
}

@test "without /dev/fuse or access to it, the error names the remedy" {
    needs_mount_namespace
    save_manual_tests
    run -1 as_user 'chmod 600 fuse' "${BATS[@]}" "$W/inner.bats"
    [[ ${lines[-1]} == '# kafkafs_start: /dev/fuse: '*'chmod 666 /dev/fuse'* ]]
    run -1 as_user 'mkdir dev; cp -a /dev/null /dev/urandom /dev/fd dev; mount --bind dev /dev' "${BATS[@]}" "$W/inner.bats"
    [[ ${lines[-1]} == '# kafkafs_start: /dev/fuse: '*'--device /dev/fuse'*'modprobe fuse'* ]]
}

@test "a mount that fails for another reason blames nothing on the machine" {
    run_test 1 'kafkafs_start -- -o umask=9'
    [[ ${lines[-1]} == '# kafkafs: '*umask* ]]
}

@test "without fusermount3, a killed test and a killed daemon leave no mount" {
    needs_namespaces
    needs_overlay
    # shellcheck disable=SC2016
    printf '%s\n' 'setup() { bats_load_library kafkafs; kafkafs_start; }' \
        '@test "stop" { kafkafs_stop; [ -z "$(findmnt "$KAFKAFS_MOUNT")" ]; }' \
        '@test "daemon" { kill -9 "$(cat "$KAFKAFS_CLUSTER/metadata/lock")"; kafkafs_stop || true
            [ -z "$(grep -F "$KAFKAFS_MOUNT" /proc/self/mounts)" ]; }' \
        '@test "shell" { kill -9 $$; }' >"$W/inner.bats"
    # The mounts are not visible from here, but a daemon ends only with its mount.
    run -1 on_machine "$NO_FUSERMOUNT" "${BATS[@]}" "$W/inner.bats"
    [[ $output == *$'\nok 1 stop\nok 2 daemon'* ]]
    nothing_is_left
    run -1 as_user "$NO_FUSERMOUNT" unshare -Urm "${BATS[@]}" "$W/inner.bats"
    [[ $output == *$'\nok 1 stop\nok 2 daemon'* ]]
    nothing_is_left
}

@test "settings, options and the bootstrap address reach the cluster; a passing test prints nothing" {
    # shellcheck disable=SC2016
    run_test 0 'kafkafs_start --brokers=2 default.replication.factor=2 log.retention.ms=5 -- -o notify
        mkdir -p "$KAFKAFS_MOUNT/brokers/topics/t/partitions/0"
        echo segment.ms=7 >>"$KAFKAFS_MOUNT/config/topics/t"
        kafkafs_settle
        cat "$KAFKAFS_MOUNT"/.state/brokers/*/config/topics/t | grep -xE "retention.ms=5|segment.ms=7" | wc -l | grep -x 4
        kcat -L -b "$KAFKAFS_BOOTSTRAP" | grep "2 brokers"'
    is "$output" $'1..1\nok 1 inner'
}

@test "a clone is started, and its source stays as it was" {
    start_kafkafs
    topic t '{"0":[1,2]}'
    stop_kafkafs
    run_test 0 "kafkafs_start --clone='$C' -- -o guard
        cd \"\$KAFKAFS_MOUNT\"
        mkdir admin/delete_topics/t
        kafkafs_settle
        [ ! -e brokers/topics/t ]"
    is "$(replicas_on_disk t)" "1/t-0 2/t-0"
}

@test "a clone can have the offsets of its source" {
    start_kafkafs
    topic t '{"0":[1,2]}'
    settle
    echo 't 0 5 70 -' >"$M/.state/topics/t/offsets"
    run_test 0 "run kafkafs_start --with-offsets
        [ \$status = 2 ]
        kafkafs_start --clone='kafka://$(cat "$M/.state/bootstrap")' --with-offsets
        grep -x 't 0 5 70 -' \"\$KAFKAFS_MOUNT/.state/topics/t/offsets\""
}

@test "a failing test shows the errors of each cluster, which ends even while it is in use" {
    # shellcheck disable=SC2016
    run_test 1 'kafkafs_start
        mkdir "$KAFKAFS_MOUNT/brokers/topics/first bad name" || true
        kafkafs_start
        exec 9<"$KAFKAFS_MOUNT/controller"
        mkdir "$KAFKAFS_MOUNT/brokers/topics/second bad name"'
    [[ $output == *"EINVAL /brokers/topics/first bad name"*"EINVAL /brokers/topics/second bad name"* ]]
}

@test "a failing test shows the problems of each cluster, and no heading for an empty file" {
    # shellcheck disable=SC2016
    run_test 1 'kafkafs_start
        for topic in first second; do
            kafkafs_start default.replication.factor=3
            mkdir -p "$KAFKAFS_MOUNT/brokers/topics/$topic/partitions/0"
            rm "$KAFKAFS_MOUNT/brokers/ids/3"
            mkdir "$KAFKAFS_MOUNT/admin/delete_topics/$topic"
        done
        false'
    [[ $output == *'deletion-stuck first '*'deletion-stuck second '* ]]
    # Whether a request of the controller fails depends on which broker was the leader.
    is "$(sed -n 's,^# --- .*/\.state/,,p' <<<"$output" | grep -vx requests | xargs)" 'tables/problems tables/problems' headings
}

@test "kafkafs_stop names a file that it cannot read, and fails neither for a problem nor for that table" {
    # shellcheck disable=SC2016
    run_test 0 'kafkafs_start
        rm "$KAFKAFS_MOUNT"/brokers/ids/*
        kafkafs_stop
        kafkafs_start
        timeout() { [[ $3 != */problems ]] || return 124; }
        kafkafs_stop >"$BATS_TEST_TMPDIR/said"
        grep -e "^--- .*/problems cannot be read" "$BATS_TEST_TMPDIR/said"
        grep "has not responded" "$BATS_TEST_TMPDIR/said"'
}

@test "a broker that cannot start, a wrong argument and a daemon that dies fail the test" {
    run_test 1 'kafkafs_start log.dirs=/dev/null/logs'
    [[ $output == *"state:failed: "* ]]
    run_test 1 'kafkafs_start -o notify'
    [[ $output == *"options for kafkafs follow --"* ]]
    # shellcheck disable=SC2016
    run_test 1 'kafkafs_start; kill -9 "$(cat "$KAFKAFS_CLUSTER/metadata/lock")"'
    [[ $output == *"kafkafs_stop"*"failed"* ]]
    [[ $output == *"/errors cannot be read"*"/problems cannot be read"* ]]
}

@test "a broker whose state cannot be read fails the test" {
    # This stands for kafkafs. It makes a directory where the file should be.
    # shellcheck disable=SC2016
    printf '%s\n' '#!/bin/sh' 'mkdir -p "$1/metadata" "$2/.state/brokers/1/state"; touch "$2/.state/settled" "$2/.state/bootstrap"' \
        >"$W/checkout/build/kafkafs"
    run_test 1 kafkafs_start
    [[ $output == *'brokers/1/state: Is a directory'* ]]
}

@test "a test that is killed leaves no mount" {
    # shellcheck disable=SC2016
    run_test 1 'kafkafs_start; kill -9 $$'
}

@test "a cluster from setup_file serves all tests of the file" {
    # shellcheck disable=SC2016
    printf '%s\n' 'setup_file() { bats_load_library kafkafs; kafkafs_start; }' 'teardown_file() { kafkafs_stop; }' \
        '@test "write" { echo 1 >"$KAFKAFS_MOUNT/shared"; }' '@test "read" { grep 1 "$KAFKAFS_MOUNT/shared"; }' >"$W/inner.bats"
    run -0 "${BATS[@]}" "$W/inner.bats"
    nothing_is_left
}

@test "kafkafs_start takes --wait=none, and works without ports" {
    # shellcheck disable=SC2016 # The inner test expands them.
    run_test 0 'kafkafs_start --wait=none -- -o listen=none
        [ -z "$KAFKAFS_BOOTSTRAP" ]
        run mkdir "$KAFKAFS_MOUNT/admin/delete_topics/typo"
        [ "$status" = 1 ]'
}

@test "kafkafs_stop prints a lost write, and fails the test" {
    # shellcheck disable=SC2016 # The inner test expands them.
    run_test 1 'kafkafs_start
        echo "{" >"$KAFKAFS_MOUNT/brokers/topics/t"'
    [[ $output == *'/.state/lost_writes'*'/brokers/topics/t: an incomplete value was discarded'* ]]
}
