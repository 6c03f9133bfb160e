# A daemon unmounts only its own mount.
# shellcheck disable=SC2016 # The commands expand their own variables.
load ../../lib/mount

setup() {
    needs_root 'mount another filesystem'
    new_cluster
}
types_at() { awk -v at="$1" '$2 == at { print $3 }' /proc/self/mounts | xargs; }
# end_with SIGNAL: returns when the daemon and its guardian have ended.
end_with() {
    local guardian
    guardian=$(pgrep -P "$DAEMON" -x kafkafs-guard)
    kill -"$1" "$DAEMON"
    daemon_ends "$([ "$1" = KILL ] && echo 137 || echo 0)"
    until_says '' pgrep -r R,S,D -s "$guardian"
}

@test "after umount -l, the filesystem that has taken the mount point stays" {
    local busy story
    for story in rw:TERM auto_unmount:TERM auto_unmount:KILL; do
        start_kafkafs -o "${story%:*}"
        exec {busy}<"$M"
        umount -l "$M"
        mount -t tmpfs tmpfs "$M"
        end_with "${story#*:}"
        exec {busy}<&-
        is "$(types_at "$M")" tmpfs "$story"
        umount "$M"
    done
}

@test "a filesystem that covers the mount stays" {
    start_kafkafs
    mount -t tmpfs tmpfs "$M"
    end_with TERM
    is "$(types_at "$M")" 'fuse.kafkafs tmpfs'
}

@test "a moved mount is unmounted at its new place" {
    local story
    # A mount can be moved only if its parent is not shared.
    mkdir "$W/private"
    mount -t tmpfs --make-private tmpfs "$W/private"
    M=$W/private/old
    mkdir "$M" "$W/private/new"
    for story in rw:TERM auto_unmount:KILL; do
        start_kafkafs -o "${story%:*}"
        mount --move "$M" "$W/private/new"
        mount -t tmpfs tmpfs "$M"
        end_with "${story#*:}"
        is "$(types_at "$M"),$(types_at "$W/private/new")" tmpfs, "$story"
        umount "$M"
    done
}

@test "--run leaves a filesystem that its command has put in place of the mount" {
    XDG_RUNTIME_DIR=$W run -0 "$KAFKAFS" --run "$C" -- sh -ec 'exec 5<.
        sleep 60 </dev/null >/dev/null 2>&1 3>&- 4>&- & echo $!
        umount -l "$KAFKAFS_MOUNT"; mount -t tmpfs tmpfs "$KAFKAFS_MOUNT"; echo "$KAFKAFS_MOUNT"'
    kill "${lines[0]}" || true
    is "$(types_at "${lines[1]}")" tmpfs
}
