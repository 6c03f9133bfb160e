# The files of .state have their true size, so tools that trust stat work, and each read shows the present state.
load ../../lib/mount

replicate() { echo "$1" >"$M/.state/brokers/2/replication"; }

# bats test_tags=slow
@test "stat gives the size of every file and link in .state" {
    topic t '{"0":[1,2,3]}'
    settle
    stop_broker 2
    cd "$M/.state"
    [ -s partitions/under_replicated ]
    [ ! -s partitions/unavailable ]
    is "$(find partitions -name 'un*' -empty ! -name under_min_isr)" partitions/unavailable
    refused 'Invalid argument' cat plans/drain/1
    is "$(stat -c %s settled plans/drain/1 | xargs)" '4096 4096'
    while read -r size path; do
        cat "$path" >"$W/text" || truncate -s 4096 "$W/text"
        is "$path $size" "$path $(wc -c <"$W/text")"
    done < <(find . -type f ! -name settled ! -name metrics ! -name errors ! -path './plans/*' -printf '%s %p\n')
    while read -r size target; do
        is "$size" "${#target}"
    done < <(find . -type l -printf '%s %l\n')
}

@test "tar, rsync, cp, tail, wc and sendfile get the whole content" {
    topic t '{"0":[1,2,3]}'
    settle
    cd "$M/.state"
    is "$(tar cf "$W/all.tar" metrics check partitions topics controller 2>&1)" ""
    is "$(tar xOf "$W/all.tar" topics/t/0/assignment)" 1,2,3
    is "$(tar xOf "$W/all.tar" metrics | tr -cd '\0' | wc -c)" 0
    cp README "$W/cp"
    cp --sparse=always README "$W/sparse"
    python3 -c 'import os; os.sendfile(1, os.open("README", os.O_RDONLY), 0, 1 << 20)' >"$W/sent"
    dd if=README of="$W/dd" status=none
    for copy in cp sparse sent; do cmp "$W/dd" "$W/$copy"; done
    is "$(tail -n 2 README) $(wc -c <README)" "$(tail -n 2 "$W/dd") $(wc -c <"$W/dd")"
    # rsync skips a file of the same size whose time is in the same second.
    rsync -a controller/ "$W/saved"
    kill_broker 1
    rsync -a controller/ "$W/saved"
    chmod u+w "$W/saved" # Otherwise only root could remove the copy.
    is "$(cat "$W/saved/epoch")" 2
}

@test "an open file hides no change from another reader, nor from a read after a rewind" {
    local file=$M/.state/brokers/2/replication value
    exec 7<"$file" 8<"$file"
    read -r value <&7
    is "$value" running
    replicate paused
    read -r value <"$file"
    is "$value $(stat -c %s "$file") $(cat <&8)" "paused 7 paused"
    is "$(python3 -c 'import os; print(os.pread(7, 99, 0).decode())')" paused
    exec 7<&- 8<&-
}

# bats test_tags=slow
@test "concurrent readers of a changing file each get one whole value and its size" {
    cat >"$W/readers.py" <<'PY'
import os, sys
from concurrent.futures import ThreadPoolExecutor
path, values = sys.argv[1], (b'paused\n', b'running\n')

def write():
    for i in range(200):
        with open(path, 'wb') as f:
            f.write(values[i % 2])

def read():
    for _ in range(300):
        assert os.stat(path).st_size in (7, 8)
        with open(path, 'rb', buffering=0) as f:
            value = f.read()
            assert value in values and os.fstat(f.fileno()).st_size == f.seek(0, os.SEEK_END) == len(value)

with ThreadPoolExecutor(4) as pool:
    for job in [pool.submit(f) for f in (write, read, read, read)]:
        job.result()
PY
    python3 "$W/readers.py" "$M/.state/brokers/2/replication"
}

@test "a listing is fresh, also in the working directory" {
    cd "$M/.state/topics"
    for name in a b c; do
        is "$(ls)" "$(ls "$M/brokers/topics")"
        topic $name '{"0":[1]}'
        settle
    done
    is "$(echo *)" "a b c"
}

@test "SIGCHLD does not make test -s fail" {
    for _ in {1..100}; do
        /bin/true 3>&- &
        for _ in {1..10}; do [ -s "$M/.state/controller/epoch" ]; done
    done
}

@test "SIGCHLD does not make a glob empty or a link unreadable" {
    topic t '{"0":[1]}'
    settle
    cd "$M/.state"
    # This shell has no traps of bats, so it spends most of its time in the requests.
    bash -c 'shopt -s nullglob
        for _ in {1..300}; do
            [ $SECONDS -lt 30 ] || break # The delays of `tests/run release --only=lag` would add up to minutes.
            /bin/true &
            for _ in {1..10}; do
                names=(topics/*)
                [ "${names[*]}" = topics/t ] || exit 1
                cd -P brokers/1/logs/t-0 && cd "$OLDPWD" || exit 2
            done
        done' 3>&-
}
