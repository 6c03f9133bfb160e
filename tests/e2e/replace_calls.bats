# The rules of a replacement hold for any program, so these tests make the calls themselves.
# shellcheck disable=SC2016 # Inner shells expand their own variables.
load ../lib/mount
load ../lib/proxy
load ../lib/held
load ../lib/replacements

in_own_namespace() {
    needs_root 'create a PID namespace'
    unshare -pf true || skip 'cannot create a PID namespace'
    # shellcheck disable=SC2034 # read by start_kafkafs
    KAFKAFS_WRAPPER=(unshare -pf)
}

# ---- random calls ----

random_calls() {
    echo 'a 0 0 100 -' >.state/topics/a/offsets
    "$BATS_TEST_DIRNAME/../lib/random_replacements.py" "$A" "$T" --seed "${SEED:-1}" --rounds "${ROUNDS:-60}" "$@"
}

@test "random calls of three processes lose no value, and undo no other's change" {
    needs_to_trace_others
    hosted confirm
    random_calls
    run -1 random_calls --control
    [[ $output == *'has None, want one of'* ]]
    run -1 random_calls --control --limit 0
    [[ $output == *'rounds were discarded as too slow' ]]
}

@test "the same holds for callers that cannot be identified" {
    in_own_namespace
    hosted confirm
    random_calls --unidentified
}

@test "among such callers, a shell or another user does not undo an rm, and an rm after a failure works" {
    in_own_namespace
    hosted allow_other,umask=0
    rm "$T"
    refused "$EINVAL" put_line "$T" "$BAD"
    one_process 'os.setuid(65534); assert save(T, BAD) == "EINVAL"'
    [ ! -e "$T" ]
    one_process 'os.remove(A); save(A, BAD); os.remove(A)'
    [ ! -e "$A" ]
    reason 'just restored is being removed again'
}

# ---- what takes the place of the file ----

each_attempt() {
    while read -r attempt; do
        for file in "$T" config/users/u/.data; do
            echo "$file: $attempt"
            old=$(<"$file")
            run ! one_process "file = '$file'; os.remove(file); $attempt"
            reason 'old value was restored'
            has "$file" "$old"
        done
    done <<'END'
os.symlink("a", file)
os.link(A, file)
os.mkfifo(file)
os.mknod(file)
os.mkdir(file)
os.rename("brokers/topics/z", file)
os.rename("brokers/topics/z/.data", file)
os.rename(".state/status", file)
fd = os.open(file, os.O_WRONLY | os.O_CREAT); os.utime(fd); os.close(fd)
assert not save(file, "no such key=1", "ab")
END
}

@test "each refused attempt to take its place restores a file on a hosted cluster" {
    hosted wait
    echo producer_byte_rate=5000 >>config/users/u
    each_attempt
}

# bats test_tags=slow
@test "each refused attempt to take its place restores a file on kafka://" {
    live write
    echo producer_byte_rate=5000 >>config/users/u
    each_attempt
}

@test "a poll between the removal and a link or a special file does no harm" {
    needs_to_trace_others
    live write
    for attempt in 'symlink("a", T)' 'link(A, T)' 'mkfifo(T)' 'mknod(T)' 'mkdir(T)'; do
        run ! one_process "os.remove(T); open('.state/settled').read(); os.$attempt"
        has "$T" "$OLD"
    done
}

@test "a link from another filesystem restores the file, and a copy can follow it" {
    needs_to_trace_others
    hosted noguard
    put_line "$W/t" "$NEW"
    refused 'cross-device link' busybox ln -f "$W/t" "$T"
    has "$T" "$OLD"
    one_process "
os.remove(T)
try: os.link('$W/t', T)
except OSError: assert save(T, NEW, 'xb') is None"
    has "$T" "$NEW"
    refused "$ENOENT" one_process 'os.remove(T); os.link(T, "other")'
    [ ! -e "$T" ]
}

# ---- the cleanup after a failed copy ----

FAILED_COPY='os.remove(T); assert save(T, BAD, "xb") == "EINVAL"; os.remove(T)'

second_attempts() {
    for flags in O_EXCL O_TRUNC O_APPEND O_CLOEXEC; do
        echo $flags
        attempt="$FAILED_COPY; file = os.open(T, os.O_WRONLY | os.O_CREAT | os.$flags)"
        begin_command
        one_process "$attempt; assert save(file, 'flush.ms=soon\n'); os.remove(T)"
        reason 'the file stays'
        has "$T" "$OLD"
        one_process "$attempt; assert not save(file, 'segment.ms=900000\n')"
        has "$T" '{"version":1,"config":{"segment.ms":"900000"}}'
        given "$T" "$OLD"
    done
}

# bats test_tags=kernel
@test "a cleanup leaves the file, and a second attempt starts empty, on a hosted cluster" {
    hosted noguard
    second_attempts
}

@test "on a live cluster a cleanup fails, and the process then sees the file that has stayed" {
    live write
    refused "$EPERM" one_process "$FAILED_COPY"
    reason 'the file stays'
    has "$T" "$OLD"
    one_process '
os.remove(T); save(T, BAD, "xb")
try: os.remove(T)
except PermissionError: assert not save(T, "segment.ms=900000\n", "ab")'
    has "$T" '{"version":1,"config":{"flush.ms":"1","segment.ms":"900000"}}'
    rm "$T"
}

@test "a held write can be confirmed after its program's cleanup" {
    hosted confirm
    refused "$EPERM" one_process 'os.remove(T); assert save(T, RISKY, "xb") == "EPERM"; os.remove(T)'
    reason 'the file stays'
    is_held "$T: *flush.ms 1 *"
    confirm "$ID"
    has "$T" "$RISKY"
}

@test "a second attempt does not empty what another client has written since the cleanup" {
    needs_to_trace_others
    hosted noguard
    one_process "$FAILED_COPY"'
os.system("printenv NEW >$T")
assert save(T, OLD, "xb") == "EEXIST"
save(T, "segment.ms=900000\n", "ab")'
    is "$(field "$T" .config)" '{"flush.ms":"2","segment.ms":"900000"}'
}

@test "--run exits with 1 if the file has stayed, but not after a second attempt" {
    hosted noguard
    cd / && stop_kafkafs
    export -f one_process
    run -1 "$KAFKAFS" --run "$C" -- bash -c "one_process '$FAILED_COPY'"
    [[ $output == *'the file was kept with its old value'* ]]
    run -0 "$KAFKAFS" --run "$C" -- bash -c "one_process '$FAILED_COPY; assert not save(T, NEW, \"xb\")'"
}

# ---- a new topic of the same name ----

# The cluster itself gets these changes, so a mount of kafka:// has not seen them.
CREATE='os.makedirs(f"{H}/brokers/topics/t/partitions/0"); open(f"{H}/.state/settled").read()'
RECREATE='os.mkdir(f"{H}/admin/delete_topics/t"); open(f"{H}/.state/settled").read(); '$CREATE

recreate_and_fail() {
    one_process "os.remove(T); $RECREATE; os.remove(A); assert save(A, '{]')"
    has "$A" "$OLD"
    is "$(grep -s flush.ms "$H/$T")" ''
}

@test "a new topic gets no restored value on a hosted cluster" {
    hosted noguard
    recreate_and_fail
}

@test "a new topic gets no restored value on kafka://, although the mount has not seen it yet" {
    live write
    recreate_and_fail
    reason "its topic has been deleted or created since the removal; the old value was $OLD"
}

touch_twice() {
    one_process "import pathlib; marker = pathlib.Path('admin/delete_topics/t'); marker.touch(); $CREATE; marker.touch()"
    M=$H settle
    M=$H gone t
    ! may_trace_others || one_process 'open("admin/delete_topics/a", "a").close(); os.utime("admin/delete_topics/a")'
}

@test "the marker of a new topic is a real one on a hosted cluster" {
    hosted wait
    touch_twice
}

@test "the marker of a new topic is a real one on kafka://" {
    live write,wait
    touch_twice
}

# ---- a restoration that fails ----

@test "the reason has the old value, without secrets" {
    hosted noguard
    mkdir config/users/u
    at_once producer_byte_rate=5000 'SCRAM-SHA-256=[password=sesame]' >>config/users/u/.data
    grep -q salt= config/users/u/.data
    one_process '
os.remove("config/users/u/.data"), os.remove(T)
os.system("$KAFKAFS -o write --run kafka://$(cat .state/bootstrap) -- sh -c \"echo producer_byte_rate=1 >>config/users/u\"")
save(T, BAD)'
    reason 'the old value was {"version":1,"config":{"producer_byte_rate":"5000"}}, and a secret for SCRAM-SHA-256'
    run ! grep -E 'salt|sesame' .state/errors
}
