# Copies and guards identify the calling process, which PID namespaces hide or renumber.
load ../../lib/mount

setup() {
    new_cluster
    needs_root 'create a PID namespace'
    unshare -pf true || skip "cannot create a PID namespace"
}

@test "cp -r and the guards work in the daemon's namespace, also when /proc is the outer one's" {
    unshare -pf bash -es "$KAFKAFS" "$C" "$M" 3>&- <<'END'
"$1" -o guard "$2" "$3"
mkdir -p "$3"/brokers/topics/t/partitions/{0..9}
cat "$3/.state/settled"
for copy in 1 2 3 4 5; do cp -r "$3/brokers/topics/t" "$3/brokers/topics/copy$copy"; done
if rm -rf "$3"; then exit 1; fi
grep 'appears to be removing the mount recursively' "$3/.state/errors"
END
}

@test "a copy from outside the daemon's namespace is explained, with a command that works" {
    # shellcheck disable=SC2034 # read by start_kafkafs
    KAFKAFS_WRAPPER=(unshare -pf)
    start_kafkafs
    mkdir -p "$M"/brokers/topics/t/partitions/{0..9}
    settle
    run -1 grep namespace "$M/.state/errors"
    cp -r "$M/brokers/topics/t" "$M/brokers/topics/copy" || true # it races with the controller
    line=$(grep "/brokers/topics/copy: created by a process outside the daemon's PID namespace" "$M/.state/errors")
    command=${line##*: }
    eval "${command/SOURCE/$M/brokers/topics/t}"
    is "$(field "$M/brokers/topics/copy/.data" .partitions)" "$(field "$M/brokers/topics/t/.data" .partitions)"
}
