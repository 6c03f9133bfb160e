# shellcheck shell=bash disable=SC2034 # start_kafkafs reads C.
# Three configs to replace. H is the cluster itself, where "another client" writes. M is the mount under test: the same
# one, or the cluster through kafka://. Loaded after mount.bash and proxy.bash.
export A=config/topics/a T=config/topics/t Z=config/topics/z
export OLD='{"version":1,"config":{"flush.ms":"1"}}' NEW='{"version":1,"config":{"flush.ms":"2"}}'
export BAD='{"version":1,"config":{"flush.ms":"soon"}}' RISKY='{"version":1,"config":{"retention.ms":"7"}}'

setup() {
    export KAFKAFS XDG_STATE_HOME=$BATS_TEST_TMPDIR/state
    new_cluster "${AUTHORIZER[@]}"
}

fill() {
    for name in a t z; do M=$H topic $name '{"0":[1]}'; done
    M=$H settle
    mkdir -p "$H/kafka-acl/Topic"
    echo 't 0 0 100 -' >"$H/.state/topics/t/offsets"
    tee "$H"/config/topics/{a,t,z} <<<"$OLD" >/dev/null
    M=$H settle
}
# hosted OPTIONS, live OPTIONS [proxy]: starts the cluster, and enters the mount.
hosted() {
    export H=$M
    start_kafkafs -o "$1"
    fill
    cd "$M" || return
}
live() {
    start_hosted -o notify
    fill
    C=kafka://$(<"$H/.state/bootstrap")
    [ -z "${2-}" ] || start_proxy
    export H P
    start_kafkafs -o "$1",refresh=0
    cd "$M" || return
}

others_write() {
    put_line "$H/$1" "$2"
    M=$H settle
}
given() {
    others_write "$@"
    settle
}
# has FILE TEXT: both the mount and the cluster have this value.
has() {
    is "$(<"$1")" "$2" "$1 in the mount"
    M=$H settle
    is "$(<"$H/$1")" "$2" "$1 in the cluster"
}
# one_process CODE: runs Python code, in which save(FILE, TEXT) returns the name of its error, or None.
one_process() {
    python3 -S - <<END
import errno, os, time
globals().update(os.environ)
def save(file, text, mode='wb'):
    try:
        with open(file, mode, buffering=0) as f:
            f.write(text.encode())
    except OSError as e:
        return errno.errorcode[e.errno]
$1
END
}
