# What the kernel keeps of a kafka:// mount so that globs are cheap, and that none of it outlasts a change. H is the
# hosted cluster behind the mount.
# bats file_tags=slow
load ../../lib/mount
load ../../lib/proxy

# shellcheck disable=SC2034 # start_kafkafs reads C
setup() {
    new_cluster
    start_hosted
    other 'mkdir -p brokers/topics/t{1..100}/partitions/0'
    C=kafka://127.0.0.1:$(field "$H/brokers/ids/1" .port)
}

writable() {
    start_kafkafs -o write,refresh=0
    cd "$M" || return
}
other() { (cd "$H" && eval "$1" && cat .state/settled >/dev/null); }

# thread_reads: the read(2) calls of each thread. A thread can end before grep opens its file.
thread_reads() { grep -sH syscr /proc/"$DAEMON"/task/*/io | grep .; }

# requests COMMAND: how many FUSE requests it takes for each topic. The FUSE loop is the thread with the most reads.
requests() {
    thread_reads >"$W/before"
    bash -c "$1" >"$W/output"
    thread_reads |
        awk 'NR == FNR { n[$1] = $2; next } $2 - n[$1] > most { most = $2 - n[$1] } END { print int(most / 100) }' \
            "$W/before" -
}

@test "a glob over the sizes takes at most eight requests for each file" {
    writable
    cat .state/topics/t1/size
    count=$(requests 'grep . .state/topics/*/size')
    is "$(grep -c ':0$' "$W/output")" 100
    echo "$count requests"
    ((count >= 4 && count <= 8))
}

@test "a glob over the assignments of a writable mount takes eight requests for each file" {
    writable
    count=$(requests 'cat brokers/topics/*/.data')
    is "$(grep -c partitions "$W/output")" 100
    echo "$count requests"
    ((count >= 4 && count <= 8))
}

@test "an own deletion shows at once in all that the globs have seen" {
    writable
    grep . .state/topics/*/size brokers/topics/*/.data config/topics/* >/dev/null
    # Python looks sooner after the system call than a shell can.
    python3 - <<'END'
import os
for t in range(1, 21):
    paths = [f'.state/topics/t{t}', f'.state/topics/t{t}/size', f'.state/topics/t{t}/deletion', f'brokers/topics/t{t}',
             f'brokers/topics/t{t}/.data', f'config/topics/t{t}']
    paths = paths[t % len(paths):] + paths[:t % len(paths)]
    assert all(map(os.path.exists, paths))
    os.mkdir(f'admin/delete_topics/t{t}')
    left = list(filter(os.path.exists, paths))
    assert not left, left
END
}

@test "an own creation and new partitions show at once, with their size" {
    writable
    cat brokers/topics/*/.data .state/topics/*/size >/dev/null
    mkdir brokers/topics/t1/partitions/1 admin/delete_topics/t2
    is "$(stat -c %s brokers/topics/t1/.data)" "$(wc -c < <(cat brokers/topics/t1/.data))"
    is "$(field brokers/topics/t1/.data '.partitions | length')" 2
    [ ! -e .state/topics/t2 ]
    M=$H settle
    mkdir -p brokers/topics/t2/partitions/{0..2}
    is "$(field brokers/topics/t2/.data '.partitions | length')" 3
    [ -e .state/topics/t2/size ]
}

@test "another client's deletion and new topic of the same name show after settled" {
    writable
    cat brokers/topics/*/.data .state/topics/*/size >/dev/null
    other 'mkdir admin/delete_topics/t{1,2}'
    other 'mkdir -p brokers/topics/t2/partitions/{0..2}'
    cd .state/topics/t1
    settle
    refused "$ENOENT" cat size
    refused "$ENOENT" cat deletion
    cd "$M"
    refused "$ENOENT" stat .state/topics/t1
    refused "$ENOENT" stat brokers/topics/t1/.data
    is "$(stat -c %s brokers/topics/t2/.data)" "$(wc -c < <(cat brokers/topics/t2/.data))"
    is "$(wc -l <.state/topics/t2/offsets)" 3
}

@test "in a glob, a size that is unknown or of a deleted topic does not look empty" {
    writable
    other 'mkdir admin/delete_topics/t50'
    other 'echo stopped >.state/brokers/2/state'
    lost=$(grep -l '"0":\[2\]' "$H"/brokers/topics/*/.data | wc -l)
    stat -c %s .state/topics/*/size >"$W/sizes"
    is "$(grep -cx 4096 "$W/sizes") $(grep -cx 2 "$W/sizes")" "$((lost + 1)) $((99 - lost))"
}

@test "ls -l of the lists reads the cluster once, and a read after it asks again" {
    start_proxy
    writable
    cat .state/partitions/unavailable
    one=$(grep -cx DescribeLogDirs "$P/requests")
    ls -l .state/partitions
    # Each list may need its own reading if the machine stalls for a second, but not all of them.
    (($(grep -cx DescribeLogDirs "$P/requests") - one < 4 * one))
    other 'echo stopped >.state/brokers/2/state'
    [ -s .state/partitions/unavailable ]
    is "$(stat -c %s .state/partitions/* | xargs)" "$(for f in .state/partitions/*; do wc -c < <(cat "$f"); done | xargs)"
}
