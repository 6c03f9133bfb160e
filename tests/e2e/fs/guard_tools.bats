# With -o guard, recursive removals, restored copies and editors do no harm. The controls use -o noguard.
# bats file_tags=asan
load ../../lib/mount

setup() {
    new_cluster
    M=$W/work/parent/mnt
    F=$M/config/topics/t
    mkdir -p "$M" "$W/empty"
}

# start OPTIONS: a cluster with nodes that a deliberate command may remove.
start() {
    start_kafkafs -o "$1"
    topic t '{"0":[1]}'
    mkdir -p "$M"/{aaa,zzz,consumers/group/offsets/t}
    echo 7 | tee "$M"/{.data,aaa/f,zzz/.data,consumers/group/offsets/t/0} >/dev/null
    echo segment.ms=800000 >>"$F"
    echo producer_byte_rate=800000 >>"$M/config/clients/c"
    echo producer_byte_rate=800000 >>"$M/config/users/u"
    settle
}

zxid() { cat "$M/.state/settled"; }

# commits N COMMAND...: the command makes N transactions, whatever its exit status.
commits() {
    local before
    before=$(zxid)
    "${@:2}" || true
    is $(($(zxid) - before)) "$1" "transactions of ${*:2}"
}

# stopped TEXT COMMAND...: the command changes nothing, and .state/errors gives this reason.
stopped() {
    begin_command
    commits 0 "${@:2}"
    reason "$1" || fail "${*:2}: '$1' is not logged"
}

# ---- recursive removal ----

# bats test_tags=slow
@test "a recursive removal of the mount or of its parent changes nothing" {
    start guard
    git init -q "$W/work"
    is "$(find "$M" | sort | uniq -d)" "" # also fills the kernel's cache
    for top in "$M" "$W/work/parent"; do
        stopped recursive rm -rf "$top"
        stopped recursive rm -rf "${top:?}"/*
        stopped recursive find "$top" -delete
        stopped recursive find "$top" -type f -delete
        stopped recursive rsync -r --delete "$W/empty/" "$top/"
        stopped recursive python3 -c 'import shutil, sys; shutil.rmtree(sys.argv[1], ignore_errors=True)' "$top"
    done
    stopped controller_epoch python3 -c 'import shutil, sys; shutil.rmtree(sys.argv[1])' "$M"
    stopped recursive git -C "$W/work" clean -fdx
}

@test "control: without the guard a recursive removal removes nodes" {
    start noguard
    run ! rm -rf "$M"
    [ ! -e "$F" ]
}

# bats test_tags=kernel
@test "deliberate removals work after a recursive removal was stopped" {
    start guard
    cd "$M"
    stopped recursive rm -rf "$M"
    rm config/topics/t config/clients/c
    rm -r consumers/group
    find . -name f -delete
    rsync -r --delete "$W/empty/" zzz/
    is "$(find aaa zzz consumers config/topics config/clients -mindepth 1)" ""
    rm controller
    settle
    is "$(cat controller_epoch)" 2
}

@test "all threads of a recursive removal are stopped" {
    start guard
    stopped recursive python3 -c '
import os, sys, threading
for path in sys.argv[1:]:
    thread = threading.Thread(target=os.unlink, args=[path])
    thread.start()
    thread.join()' "$M/controller_epoch" "$F"
}

@test "callers outside the daemon's PID namespace do not block each other" {
    needs_root 'create a PID namespace'
    unshare -pf true || skip "cannot create a PID namespace"
    # shellcheck disable=SC2034 # read by start_kafkafs
    KAFKAFS_WRAPPER=(unshare -pf)
    start guard
    refused "$EPERM" rm "$M/controller_epoch"
    rm "$F"
}

@test "with hidepid, root's recursive removal of a user's mount is stopped" {
    needs_mount_namespace
    needs_fusermount_for_users
    unshare -pf --mount-proc true || skip "cannot create a PID namespace"
    # Newer sanitizers abort at the start if their user cannot reach the directory for reports.
    W=/mnt log_sanitizers
    unshare -pfm bash -es "$KAFKAFS" "$W" 3>&- <<'END'
exec 5<"$1"
mount -t proc -o hidepid=2 proc /proc
mount -t tmpfs -o dev none /mnt && cd /mnt
trap 'find /mnt -maxdepth 1 -name "sanitizer.*" -exec cp -t "$2" {} +' EXIT
mknod -m 666 fuse c 10 229 && mount --bind fuse /dev/fuse
echo user_allow_other >fuse.conf && mount --bind fuse.conf /etc/fuse.conf
cat <&5 >kafkafs && chmod 755 kafkafs
install -d -o nobody cluster mnt
printf '%s\n' broker.id=1 log.dirs=/mnt/cluster/logs >cluster/server-1.properties
setpriv --reuid=nobody --regid=nogroup --clear-groups ./kafkafs -o guard,allow_other,listen=none cluster mnt
echo producer_byte_rate=800000 >>mnt/config/clients/c
if rm -rf mnt; then exit 1; fi
python3 -c '
import os, threading
for path in "mnt/controller_epoch", "mnt/config/clients/c":
    thread = threading.Thread(target=os.unlink, args=[path])
    thread.start()
    thread.join()'
grep -q 'appears to be removing the mount recursively' mnt/.state/errors
rm mnt/config/clients/c
END
}

@test "a process that reuses the pid of a stopped removal is not blocked" {
    needs_root 'create a PID namespace'
    unshare -pf --mount-proc test -w /proc/sys/kernel/ns_last_pid || skip "cannot choose pids in a PID namespace"
    unshare -pf --mount-proc bash -es "$KAFKAFS" "$C" "$M" 3>&- <<'END'
as_pid_900() { echo 899 >/proc/sys/kernel/ns_last_pid; "$@" & [ $! = 900 ] && wait $!; }
"$1" -o guard "$2" "$3"
touch "$3/f"
cat "$3/.state/settled"
as_pid_900 rm -rf "$3" || grep -q 'process 900' "$3/.state/errors"
sleep 0.02 # start times are counted in ticks of 10 ms
as_pid_900 rm "$3/f"
END
}

# ---- copies ----

as_owner() { setpriv --reuid 4242 --regid 4242 --clear-groups "$@"; }

# Leaves ./backup with both kinds of marker, for topics that have been created again since.
old_backup() {
    start "$1,allow_other,uid=4242,gid=4242"
    cd "$W/work/parent" || return
    topic dir '{"0":[1,3]}'
    topic file '{"0":[1,3]}'
    settle
    kill_broker 3
    as_owner mkdir mnt/admin/delete_topics/dir
    as_owner sh -c ': >mnt/admin/delete_topics/file'
    as_owner touch mnt/admin/delete_topics/{dir,file}
    settle
    cp -a mnt backup
    start_broker 3
    gone dir
    gone file
    topic dir '{"0":[1]}'
    topic file '{"0":[1]}'
    settle
}

# bats test_tags=slow
@test "a restored copy starts no deletion" {
    needs_root 'act as another user'
    old_backup guard
    is "$(stat -c %a backup/admin/delete_topics/* | xargs)" "555 444"
    tar cf backup.tar -C backup .
    # Rust's cp uses absolute paths, and the owner may not enter the directories above this one.
    for user in env $(has_rust_coreutils || echo as_owner); do
        stopped "copied delete marker" "$user" cp -r backup/admin mnt
        stopped "copied delete marker" "$user" cp -a backup/admin mnt
        stopped "copied delete marker" "$user" tar xf backup.tar -C mnt ./admin
    done
    for option in -r -a --inplace; do
        stopped "copied delete marker" rsync -r $option backup/admin mnt
    done
    stopped "mkdir 'admin/delete_topics/dir'" python3 -c 'import os; os.mkdir("mnt/admin/delete_topics/dir", 0o555)'

    echo segment.ms=700000 >>"$F"
    run ! tar xf backup.tar -C mnt
    settle
    grep 700000 "$F"
    is "$(replicas_on_disk dir) $(replicas_on_disk file)" "1/dir-0 1/file-0"

    python3 -c 'import os; os.mkdir("mnt/admin/delete_topics/dir", 0o755)'
    as_owner touch mnt/admin/delete_topics/file
    settle
    gone dir
    gone file
}

# bats test_tags=slow
@test "busybox and Python copy no marker, but can make one" {
    start guard
    cd "$W" || return
    mkdir -p {dir,file}/admin/delete_topics
    mkdir -m 555 dir/admin/delete_topics/t
    install -m 444 /dev/null file/admin/delete_topics/t
    ln -s "$(command -v busybox)" cp
    for kind in dir file; do
        tar cf saved.tar -C $kind admin/delete_topics/t
        stopped "copied delete marker" busybox cp -r $kind/admin "$M"
        stopped "copied delete marker" busybox cp -a $kind/admin "$M"
        stopped "copied delete marker" ./cp -r $kind/admin "$M"
        stopped "copied delete marker" busybox tar xf saved.tar -C "$M"
    done
    stopped "copied delete marker" python3 -c "import shutil; shutil.copytree('file', '$M', dirs_exist_ok=True)"

    for name in u v w; do topic $name '{"0":[1]}'; done
    stop_kafkafs
    start_kafkafs -o guard
    cd "$M/admin/delete_topics" || return
    busybox mkdir t
    busybox touch u
    busybox ash -c ': >v; [ ! -e v ]'
    python3 -c 'open("w", "w").close()'
    is "$(ls "$M/brokers/topics")" ''
}

@test "control: without the guard, a copy of the markers by name deletes their topics" {
    needs_root 'act as another user'
    old_backup noguard
    cp -r backup/admin/delete_topics/* mnt/admin/delete_topics
    gone dir
    gone file
}

# ---- editors ----

# edit SETTINGS COMMAND FILE. By default vim makes no backup below /tmp.
edit() {
    HOME=$W/empty vi -u NONE -N -es -i NONE --cmd "set backupskip= $1" -c "$2" -c wq -c cq "$3" </dev/null
}

@test "vim saves a config in one transaction, however it makes its backup" {
    start guard
    for file in "$F" "$M"/config/{clients/c,users/u/.data}; do
        n=800000
        for settings in backupcopy={auto,yes,no} 'backupcopy=no noswapfile' 'backup backupext=.bak'; do
            commits 1 edit "$settings" "%s/$n/$((n + 1))/" "$file"
            n=$((n + 1))
            grep $n "$file"
        done
    done
}

@test "vim saves a config without the guard" {
    start noguard
    commits 1 edit '' %s/800000/700000/ "$F"
    grep 700000 "$F"
    edit '' %s/700000/600000/ "$F"
}

@test "an invalid edit with a backup leaves the config unchanged" {
    start guard
    stopped forever sed -i.bak s/800000/forever/ "$F"
    stopped forever perl -pi.bak -e s/800000/forever/ "$F"
    stopped "backup with this name" sed -ie s/800000/forever/ "$F"
    created=$(getfattr -n user.zk.czxid "$F")
    for settings in backupcopy={auto,no} 'backupcopy=no noswapfile'; do
        run ! edit "$settings" %s/800000/forever/ "$F"
        grep 800000 "$F"
        is "$(getfattr -n user.zk.czxid "$F")" "$created"
    done
}

@test "control: without the guard an invalid sed -i.bak loses the config" {
    start noguard
    run ! sed -i.bak s/800000/forever/ "$F"
    is "$(ls "$M/config/topics")" t.bak
}

@test "sed -i.bak and perl -i.bak make one transaction and a private backup" {
    start guard
    for file in "$F" "$M/config/users/u/.data"; do
        commits 1 sed -i.bak s/800000/700000/ "$file"
        commits 1 perl -pi.bak -e s/700000/600000/ "$file"
        grep 600000 "$file"
        is "$(find "$M" -name '*.bak')" ""
        mv "$file.bak" "$file"
        grep 700000 "$file"
    done
}

@test "backup and probe files create no node" {
    start guard
    cd "$M/config/clients"
    for name in c~ '#c#' .c.swp c.~1~; do
        stopped "in memory only" cp c "$name"
        cmp c "$name"
        rm "$name"
        refused "$EPERM" mv c "$name"
    done
    stopped "editor's backup" cp c c.bak
    refused "$EPERM" mv c c.bak
    for probe in "$M"/{.,admin,admin/delete_topics,brokers/ids,config/users/u}/{4913,5036}; do
        refused "$EPERM" dd if=/dev/null of="$probe" conv=excl oflag=nofollow
    done
}

@test "topics may be called t.bak and 4913" {
    start guard
    sed -i.bak s/800000/700000/ "$F"
    for name in t.bak 4913; do
        topic $name '{"0":[1]}'
        commits 1 put_line "$M/config/topics/$name" segment.ms=500000
    done
    stopped "backup with this name" sed -i.bak s/700000/600000/ "$F"
    commits 1 edit '' %s/700000/600000/ "$F"
    touch "$M"/admin/delete_topics/{t.bak,4913}
    settle
    gone t.bak
    gone 4913
}

@test "FILE.tmp can be renamed over FILE, and never reaches the cluster" {
    start guard
    commits 1 sh -c "sed s/800000/7/ '$F' >'$F.tmp' && mv '$F.tmp' '$F'"
    is "$(jq -c .config "$F")" '{"segment.ms":"7"}'
}

# ---- lines that are written in pieces ----

in_pieces() {
    "$1" -c "{ env printf retention.ms=86; printf 400; : >/dev/null; printf %s \$(echo 000); } $2 '$F'"
}

# bats test_tags=kernel
@test "half a line is not applied when a subshell closes the file" {
    start guard
    for shell in bash dash; do
        commits 1 in_pieces $shell '>>'
        commits 1 in_pieces $shell '>'
    done
    is "$(jq -c .config "$F")" '{"retention.ms":"86400000"}'
    stop_kafkafs
    start_kafkafs -o noguard
    commits 3 in_pieces bash '>>'
}

@test "a line without a newline is applied when its writer outlasts the opener's close" {
    start guard
    python3 -S - "$F" <<'END'
import subprocess, sys
with open(sys.argv[1], 'a') as file:
    writer = subprocess.Popen('cat', stdin=subprocess.PIPE, stdout=file)
writer.communicate(b'flush.ms=77')
assert '"77"' in open(sys.argv[1]).read()
END
}

@test "a file with a rate of 0 is written back without another warning" {
    start guard
    echo leader.replication.throttled.rate=0 >>"$M/config/brokers/1"
    sed -i '' "$M/config/brokers/1"
    is "$(grep -c 'tightest throttle' "$M/.state/errors")" 1
}
