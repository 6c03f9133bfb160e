# .state/faults and .state/requests as files. Other tests check what the lines do to requests.
load ../../lib/mount

setup() {
    new_cluster
    start_kafkafs
    F=$M/.state/faults
}

add() {
    printf '%s\n' "$1" >>"$F"
}
# holds LINE...: the file has exactly these lines, whatever their hits.
holds() {
    is "$(sed 's/ # hits [0-9]*$//' "$F")" "$(printf '%s\n' "$@")" "the faults"
}
# bad LINE REASON: neither >> nor > takes the line.
bad() {
    local before
    before=$(<"$F")
    refused "$EINVAL" add "$1"
    reason "$2"
    refused "$EINVAL" put_line "$F" "$1"
    is "$(<"$F")" "$before" "the faults after '$1'"
}

@test ">> adds a line, -LINE removes it, and > replaces all" {
    is "$(wc -c <"$F")" 0
    add 'DeleteTopics  error=NOT_CONTROLLER	topic=pay*   # a comment'
    add '# only a comment'
    add '* delay=50ms applied broker=2 client=my%20tool after=0 count=3'
    is "$(<"$F")" 'DeleteTopics error=NOT_CONTROLLER topic=pay* # hits 0
* delay=50ms applied broker=2 client=my%20tool after=0 count=3 # hits 0'
    add "-$(tail -n 1 "$F")"
    holds 'DeleteTopics error=NOT_CONTROLLER topic=pay*'
    bad '-DeleteTopics error=NOT_CONTROLLER' 'there is no line "DeleteTopics error=NOT_CONTROLLER" to remove'
    refused "$EINVAL" put_line "$F" '-DeleteTopics error=NOT_CONTROLLER topic=pay*'
    echo 'Metadata hold' >"$F"
    add 'Metadata hold'
    add '-Metadata hold'
    holds 'Metadata hold'
    echo none >"$F"
    holds
}

@test "none removes all earlier lines, also with >>" {
    add 'Metadata hold'
    add none
    holds
    add 'Metadata hold'
    cat <<<$'ListGroups drop\nnone # all\nDeleteTopics drop' >>"$F"
    holds 'DeleteTopics drop'
    refused "$EINVAL" tee -a "$F" <<<$'none\nbad'
    holds 'DeleteTopics drop'
}

@test "a condition that cannot mean what it says is refused" {
    local pattern
    add 'ListGroups drop'
    for pattern in 'client="app"' "group='g'" 'client=“app”' 'topic="t"'; do bad "* drop $pattern" 'without quotes'; done
    bad '* drop client=a#b' '%23 for #'
    for pattern in a,b 'a|b' '{a,b}' a%20b a/b é '^a' 'a$' '[ab' '[/:]' '[!!-~]' "a\\" . .. "$(printf '?%.0s' {1..250})"; do
        bad "* drop topic=$pattern" "no topic's name can match"
    done
    for pattern in '*' '.*' '?' '[a,b]*' '[!a]' '[]a]' '[[:digit:]]x' 'a\.b' A_-.9 "*$(printf '?%.0s' {1..249})"; do
        add "* drop topic=$pattern"
    done
}

@test "control characters are printed encoded, and such a line can be written back" {
    add $'Metadata drop client=a\e[2J\x7f\xc2\x9bé'
    holds 'Metadata drop client=a%1B[2J%7F%C2%9Bé'
    cp "$F" "$W/saved"
    cp "$W/saved" "$F"
    add $'-Metadata drop client=a\e[2J\x7f\xc2\x9bé'
    holds
}

@test "several lines arrive whole, however they are written" {
    local lines=('Metadata hold' 'CreateTopics drop applied' 'StopReplica error=KAFKA_STORAGE_ERROR broker=3') write
    printf '%s\n' "${lines[@]}" >"$F"
    holds "${lines[@]}"
    cp "$F" "$W/saved"
    sed '1s/^/\xef\xbb\xbf/; s/ /\t/; s/$/\r/' "$W/saved" >"$W/windows"
    cd "$W"
    # shellcheck disable=SC2016
    for write in 'cp saved "$F"' 'cat saved >"$F"' 'cp windows "$F"' 'exact_dd if=saved of="$F" bs=7' 'tee "$F" <saved' \
        '{ head -n 1 saved; tail -n +2 saved; } >"$F"'; do
        echo '* drop' >"$F"
        eval "$write"
        holds "${lines[@]}"
    done
    printf 'Metadata drop' >"$F"
    holds 'Metadata drop'
    is "$(<"$M/.state/lost_writes")" ''
}

# bats test_tags=kernel
@test "a truncation without lines removes all faults, and other opens remove none" {
    local write
    # shellcheck disable=SC2016
    for write in ': >"$F"' 'echo >"$F"' 'cp /dev/null "$F"' 'cat /dev/null >"$F"' 'truncate -s 0 "$F"' 'echo "# no" >"$F"'; do
        add 'Metadata hold'
        : >>"$F"
        : <>"$F"
        holds 'Metadata hold'
        eval "$write"
        holds
    done
}

@test "a line acts while the file is still open, also for a second writer" {
    exec 5>"$F"
    echo 'Metadata hold' >&5
    holds 'Metadata hold'
    add 'ListGroups drop'
    echo 'CreateTopics hold' >&5
    exec 5>&-
    holds 'Metadata hold' 'ListGroups drop' 'CreateTopics hold'
}

@test "an editor saves the file, and sed -i and rm say what to do" {
    printf '%s\n' 'Metadata hold' 'ListGroups drop' >"$F"
    vim -u NONE -i NONE -es -c 1d -c wq "$F"
    holds 'ListGroups drop'
    refused "$EPERM" sed -i d "$F"
    reason 'not even the temporary one of sed -i'
    refused "$EINVAL" python3 -c 'import os, sys; os.truncate(sys.argv[1], 0)' "$F"
    refused "$EPERM" rm "$F"
    reason 'echo none > .state/faults'
    holds 'ListGroups drop'
}

@test "a refused write changes nothing, and tells if earlier writes have" {
    add 'ListGroups drop'
    printf '%s\n' 'Metadata hold' 'Metadata hald' >"$W/lines"
    refused "$EINVAL" cp "$W/lines" "$F"
    reason '"Metadata hald": unknown effect or condition "hald": did you mean hold?'
    holds 'ListGroups drop'
    refused "$EINVAL" exact_dd if="$W/lines" of="$F" bs=14
    reason 'stopped after earlier lines were applied'
    holds 'Metadata hold'
}

@test "a line that could never act is refused" {
    add 'ListGroups drop'
    bad 'DeleteTopic drop' 'did you mean DeleteTopics?'
    bad 'DeleteTopics error=NOT_CONTROLER' 'did you mean NOT_CONTROLLER?'
    bad 'DeleteTopics drop brokr=1' 'did you mean broker=?'
    bad 'DeleteTopics drop count=0' 'count= takes a number from 1'
    bad 'Produce drop' 'hosted brokers do not serve Produce'
    bad 'DeleteTopics drop broker=4' 'the cluster has no broker 4'
    kill_broker 3
    add 'DeleteTopics drop broker=3'
}

@test "the file has at most 1000 lines" {
    seq -f 'Metadata drop client=%g' 1000 >"$W/lines"
    cp "$W/lines" "$F"
    refused "$EINVAL" add 'Metadata hold'
    reason 'at most 1000 lines'
    is "$(wc -l <"$F")" 1000
    sed 's/^/-/' "$W/lines" >>"$F"
    holds
}

@test "faults are not held for confirmation, and end with the mount" {
    remount_with -o confirm
    add 'Metadata hold'
    holds 'Metadata hold'
    remount_with
    holds
}

@test "only a hosted cluster has the two files" {
    is "$(cd "$M/.state" && echo fault? request?)" 'faults requests'
    refused "$EACCES" put_line "$M/.state/requests" x
    remount_with -o ro
    is "$(cd "$M/.state" && echo fault? request?)" 'fault? request?'
    refused "$ENOENT" cat "$F"
    refused "$ENOENT" cat "$M/.state/requests"
}

# ---- with clients ----

# client PYTHON: `broker` is a connection to the first broker (tests/lib/kafka_wire.py), and `log` is the path of the log.
client() {
    local address
    address=$(cut -d, -f1 "$M/.state/bootstrap")
    PYTHONPATH=$BATS_TEST_DIRNAME/../../lib python3 -B -c "import os, select, sys
from kafka_wire import Broker
broker, log = Broker(int(sys.argv[1]), client_id='my tool'), sys.argv[2]
$1" "${address##*:}" "$M/.state/requests" 3>&- 4>&-
}

@test "the manual's example of a fault is true" {
    topic payments '{"0":[1]}'
    cd "$M"
    export KAFKAFS XDG_STATE_HOME=$W
    "$BATS_TEST_DIRNAME/../../lib/manual.py" reference/rehearsing.md tests/e2e/brokers/faults_file.bats 3>&- 4>&-
}

@test "a held request holds up no write, outlasts an edit, and goes on when the file is emptied" {
    add 'ListGroups hold client=my%20t*'
    client 'broker.ask("ListGroups", 0)' &
    until_says '* # hits 1' cat "$F"
    add 'Metadata drop'
    grep ListGroups "$F" >"$W/lines"
    cp "$W/lines" "$F"
    is "$(<"$F")" 'ListGroups hold client=my%20t* # hits 1'
    client 'broker.ask("ApiVersions", 0)'
    run -1 grep ListGroups "$M/.state/requests"
    : >"$F"
    wait $!
    grep ' my%20tool User:ANONYMOUS ListGroups ok fault$' "$M/.state/requests"
}

@test "poll wakes for a request, and the log drops its oldest lines" {
    client '
import threading
fd = os.open(log, os.O_RDONLY)
while os.read(fd, 65536): pass
poll = select.poll()
poll.register(fd, select.POLLIN)
assert not poll.poll(0)
threading.Timer(0.05, broker.ask, ("ListGroups", 0)).start()
assert poll.poll(20000)
assert b" ListGroups ok -\n" in os.read(fd, 65536)'
    exec 7<"$M/.state/requests"
    client 'for n in range(300): broker.ask("DescribeGroups", 0, Groups=[f"{i:0250}" for i in range(20)])'
    grep -qE '^lost [0-9]+$' <&7
    exec 7<&-
    [ "$(wc -c <"$M/.state/requests")" -le 1100000 ]
}
