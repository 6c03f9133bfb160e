# Trees that are copied into the mount, while the controller works on them: cp, tar, rsync, shutil.copytree.
# bats file_tags=slow
load ../../lib/mount

T() { echo "$M/brokers/topics/$1"; }

PARTITIONS='{"0":[1,2],"1":[2,3],"2":[3,1],"3":[1,3],"4":[2,1],"5":[3,2],"6":[1,2],"7":[2,3],"8":[3,1],"9":[1,3],"10":[2,1],"11":[3,2]}'

copytree() {
    python3 -c 'import shutil, sys; shutil.copytree(sys.argv[1], sys.argv[2], dirs_exist_ok=len(sys.argv) > 3)' "$@"
}

# copy HOW FROM TO: all of them make TO.
copy() {
    case $1 in
    cp*) $1 "$2" "$3" ;;
    rsync*) $1 "$2/" "$3" ;;
    copytree) copytree "$2" "$3" ;;
    tar) mkdir "$W/tar" && tar -C "$(dirname "$2")" -cf "$W/tar/t" "$(basename "$2")" &&
        tar -C "$(dirname "$3")" --transform "s,^$(basename "$2"),$(basename "$3")," -xf "$W/tar/t" && rm -r "$W/tar" ;;
    esac
}
HOW=("cp -r" "cp -a" "rsync -a" copytree tar)

# copied FROM TO: the partitions and replicas of the one, leaders, and an id of its own.
copied() {
    is "$(field "$(T "$2")/.data" '.partitions | tostring')" "$(field "$(T "$1")/.data" '.partitions | tostring')" "partitions of $2"
    cat "$(T "$2")"/partitions/*/state | jq -es "length == $(field "$(T "$1")/.data" '.partitions | length') and all(.leader > 0)" >/dev/null ||
        fail "$2 has no leaders: $(cat "$(T "$2")"/partitions/*/state)"
    [ "$(field "$(T "$1")/.data" .topic_id)" != "$(field "$(T "$2")/.data" .topic_id)" ]
}

# bats test_tags=kernel
@test "a topic is copied within the mount" {
    topic t "$PARTITIONS"
    settle
    for round in $(seq $((LONG ? 3 : 1))); do
        for how in "${HOW[@]}"; do
            copy "$how" "$(T t)" "$(T "c${how//[^a-z]/}$round")"
        done
    done
    settle
    for copy in "$(T c)"*; do copied t "$(basename "$copy")"; done
    is "$(ls "$(T "")" | wc -l)" $((1 + round * ${#HOW[@]}))
    is "$(cat "$M/.state/errors" 2>&1)" ""
}

@test "a topic is copied from a directory, whatever comes first there" {
    topic t "$PARTITIONS"
    settle
    cp -r "$(T t)" "$W/data-first"
    mkdir -p "$W"/partitions-first/partitions/{11,3,0,1,10,2,4,5,6,7,8,9}
    for p in "$W"/partitions-first/partitions/*; do cp "$(T t)/partitions/$(basename "$p")/state" "$p/"; done
    cp "$(T t)/.data" "$W/partitions-first/"
    for from in data-first partitions-first; do
        for how in "${HOW[@]}"; do
            copy "$how" "$W/$from" "$(T "c${how//[^a-z]/}-$from")"
        done
    done
    settle
    for copy in "$(T c)"*; do copied t "$(basename "$copy")"; done
    [ ! -e "$M/admin/reassign_partitions" ]
}

@test "the partitions are placed before the assignment comes: they move" {
    topic t '{"0":[3],"1":[2]}'
    settle
    python3 - "$(T t)" "$(T u)" <<'P'
import os, shutil, sys
source, target = sys.argv[1:]
os.makedirs(target + "/partitions/0")
os.makedirs(target + "/partitions/1")
shutil.copy(source + "/.data", target + "/.data")
P
    settle
    copied t u
    is "$(replicas_on_disk u)" "2/u-1 3/u-0"
}

@test "two copies of one topic at once" {
    topic t "$PARTITIONS"
    settle
    cp -r "$(T t)" "$(T u)" 3>&- &
    cp -r "$(T t)" "$(T v)"
    wait $!
    settle
    copied t u
    copied t v
}

@test "a saved topic comes back after its deletion, with its configuration; not while it goes" {
    topic t '{"0":[1,2],"1":[2,3]}'
    put_line "$M/config/topics/t" retention.ms=5000
    settle
    tar -C "$M" -cf "$W/t.tar" brokers/topics/t config/topics/t
    cp -r "$(T t)" "$W/t"
    kill_broker 3
    delete_topic t
    settle
    refused "$EBUSY" cp -r "$W/t/partitions/." "$(T t)/partitions/7"
    start_broker 3
    gone t
    tar -C "$M" -xf "$W/t.tar"
    settle
    is "$(assigned t 1) $(leader t 1)" "2,3 2"
    is "$(field "$M/config/topics/t" '.config["retention.ms"]')" 5000
}

@test "for others than the program that makes the topic a partition is taken" {
    mkdir "$(T t)"
    put_line "$(T t)/.data" '{"version":1,"partitions":{"0":[1]}}'
    settle
    refused "$EEXIST" mkdir "$(T t)/partitions"
    refused "$EEXIST" mkdir "$(T t)/partitions/0"
    refused "" bash -c 'set -C; echo x >"$0"' "$(T t)/partitions/0/state"
    # Neither a copied assignment nor an earlier copy of a tree makes a program a copier.
    python3 - "$(T '')" <<'P'
import os, pathlib, shutil, sys
os.chdir(sys.argv[1])
shutil.copytree("t", "whole")
shutil.copytree("t", "bare", ignore=shutil.ignore_patterns("partitions"))
os.mkdir("written")
pathlib.Path("written/.data").write_text('{"version":1,"partitions":{"0":[1]}}')
os.mkdir("copied")
shutil.copy("t/.data", "copied/.data")
for topic in "whole", "bare", "written", "copied":
    os.stat(topic + "/partitions/0/state")
    try:
        os.mkdir(topic + "/partitions")
        sys.exit(topic + ": made twice")
    except FileExistsError:
        pass
P
}

extracts_over_cluster() {
    topic t '{"0":[1,2]}'
    state=$(cluster_state)
    tar -C "$M" --exclude=.state -cf "$W/saved.tar" .
    tar -C "$M" -xf "$W/saved.tar"
    (cd "$M" && python3 -m zipfile -c "$W/saved.zip" brokers controller controller_epoch)
    unzip -qo "$W/saved.zip" -d "$M"
    mkdir "$W/none"
    rsync -r --delete "$W/none/" "$M/brokers/ids"
    reason 'WARN /brokers/ids/1: not removed'
    is "$(cluster_state)" "$state"
}

# bats test_tags=kernel
@test "tar, unzip and rsync stop no broker" {
    extracts_over_cluster
}

@test "nothing reads a caller's system call or memory" {
    needs_root 'mount under strace'
    needs_ptrace
    stop_kafkafs
    KAFKAFS_WRAPPER=(strace -D -f -qq -o "$W/calls" -e 'trace=/^open,process_vm_readv' -E ASAN_OPTIONS=detect_leaks=0)
    start_kafkafs
    extracts_over_cluster
    grep -q '/comm"' "$W/calls"
    run ! grep -E '/(syscall|mem)"|process_vm_readv' "$W/calls"
}

# back HOW: the saved tree over what is there now.
back() {
    case $1 in
    cp*) $1 "$W/saved/." "$M/" ;;
    rsync*) $1 "$W/saved/" "$M/" ;;
    copytree) copytree "$W/saved" "$M" over ;;
    tar) tar -C "$W/saved" -cf "$W/saved.tar" . && tar -C "$M" -xf "$W/saved.tar" ;;
    esac
}

cluster_state() {
    cat "$(T t)"/partitions/*/state "$M/controller" "$M/controller_epoch" "$M"/brokers/ids/*
}

@test "a saved tree is copied back over a running cluster, which goes on as it is" {
    topic t '{"0":[1,2],"1":[2,3]}'
    put_line "$M/config/topics/t" retention.ms=5000
    settle
    cp -a "$M" "$W/saved"
    kill_broker 1
    start_broker 1
    kill_broker 3
    for how in "${HOW[@]}"; do
        # Programs that set a file's attributes by its name fail at a broker that is saved, but not there.
        [[ $how == @('cp -r'|rsync*) ]] || [ -e "$M/brokers/ids/3" ] || start_broker 3
        state=$(cluster_state)
        rm "$M/config/topics/t"
        back "$how"
        settle
        is "$(cluster_state)" "$state" "after $how"
        is "$(field "$M/config/topics/t" '.config["retention.ms"]')" 5000
    done
    grep -q 'WARN /brokers/ids/3: not copied' "$M/.state/errors"
    grep -q 'WARN /controller_epoch: not copied' "$M/.state/errors"
}

@test "a saved tree is copied into a new cluster" {
    topic t '{"0":[1,2],"1":[2,3]}'
    put_line "$M/config/topics/t" retention.ms=5000
    settle
    cp -a "$M" "$W/saved"
    for how in "cp -r" "rsync -a" copytree; do
        stop_kafkafs
        rm -r "$C/metadata" "$D"
        mkdir -p "$D"/{1,2,3}
        start_kafkafs
        back "$how"
        settle
        is "$(assigned t 0) $(assigned t 1) $(in_sync t 0) $(in_sync t 1)" "1,2 2,3 1,2 2,3" "after $how"
        is "$(replicas_on_disk t)" "1/t-0 2/t-0 2/t-1 3/t-1"
        is "$(field "$M/config/topics/t" '.config["retention.ms"]')" 5000
    done
}

@test "a saved tree is copied into one without brokers, and they begin where it ended" {
    topic t '{"0":[1,2]}'
    rm "$M/controller"
    kill_broker 1
    settle
    cp -r "$M" "$W/saved"
    stop_kafkafs
    rm -r "$C/metadata"
    mkdir "$W/files"
    mv "$C"/*.properties "$W/files/"
    "$KAFKAFS" "$C" "$M"
    cp -r "$W/saved/." "$M/"
    is "$(diff -r "$W/saved" "$M" | grep -v 'brokers/ids: [23]$')" "Only in $W/saved: controller"
    umount "$M"
    mv "$W"/files/* "$C/"
    start_kafkafs
    is "$(cat "$M/cluster/id")" "$(cat "$W/saved/cluster/id")"
    [ "$(cat "$M/controller_epoch")" -gt "$(cat "$W/saved/controller_epoch")" ]
    is "$(leader t 0)" 2
}

@test "a copied state that no controller has seen is begun by the next one" {
    stop_kafkafs
    start_kafkafs -o raw
    for b in 1 2 3; do kill_broker $b; done
    mkdir -p "$(T t)/partitions/0"
    put "$(T t)/partitions/0/state" '{"version":1,"leader":-1,"leader_epoch":7,"controller_epoch":0,"isr":[]}'
    put "$(T t)/.data" '{"version":1,"partitions":{"0":[2,1]}}'
    start_broker 1
    start_broker 2
    settle
    is "$(in_sync t 0)" 1,2
    [ "$(leader_epoch t 0)" -gt 7 ]
}
