# A daemon in the background keeps none of its caller's descriptors.
load ../../lib/mount

setup() {
    new_cluster
}

@test "pipes end and locks are released when the mount is ready, also with -o auto_unmount" {
    for options in rw auto_unmount; do
        # shellcheck disable=SC2016 # the inner shell expands it
        timeout 20 flock "$W/lock" bash -c '"$@" 3>&1 200>&1 2>&1 | cat' - "$KAFKAFS" -o "$options" "$C" "$M"
        flock -n "$W/lock" true
        settle
        fusermount3 -u "$M"
        flock -w 20 "$C/metadata/lock" true
    done
}

@test "an inherited descriptor can still be an argument" {
    mkdir "$W/empty"
    "$KAFKAFS" -b /dev/fd/7 "$W/empty" "$M" 7<"$C/server-2.properties"
    is "$(ls "$M/brokers/ids")" 2
}
