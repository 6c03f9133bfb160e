# Callers whose requests wait for a silent broker. H is a hosted cluster behind the proxy whose faults are in P.
# bats file_tags=asan,tsan
# shellcheck disable=SC2016 # The variables are Perl's.
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster
    start_hosted -o notify
    M=$H topic t '{"0":[1]}'
    M=$H topic u '{"0":[1]}'
    echo 't 0 0 5 2020-12-01T00:00:00Z' >"$H/.state/topics/t/offsets"
    mkdir "$H/.state/groups/g"
    echo 't 0 2' >"$H/.state/groups/g/offsets"
    start_proxy
    echo request.timeout.ms=60000 >"$W/patient" # No timeout may end a request for the test.
    start_kafkafs -o write,refresh=0 --command-config="$W/patient"
    cd "$M" || return
}

# hold REQUEST...: the brokers answer none of these until `release`.
hold() {
    : >"$P/requests"
    for request; do touch "$P/held.$request"; done
}
release() { rm "$P"/held.*; }
# call CODE: CALLER runs this Perl code, and handles SIGCHLD and SIGHUP.
call() {
    perl -e '$SIG{CHLD} = $SIG{HUP} = sub {};' -e "$1" 3>&- &
    CALLER=$!
}
sent() { until_says "*$1*" cat "$P/requests"; }
# After a harmless signal, the kernel puts the caller into a sleep from which it reports no other.
disturb() {
    kill "-${1:-CHLD}" "$CALLER"
    until_says 'D*' ps -o state= -p "$CALLER"
}
dies_of() {
    local status=0 limit=$((SECONDS + 20))
    kill "-$1" "$CALLER"
    wait "$CALLER" || status=$?
    [ $SECONDS -lt $limit ]
    is "$status" $((128 + $(kill -l "$1")))
}
# The daemon takes requests in order, so it holds that of a caller that sleeps through a later one.
is_held() {
    local before
    before=$(grep -E '^(State|voluntary)' "/proc/$CALLER/status")
    stat -f . >/dev/null
    [[ $before == *sleep* && $before == "$(grep -E '^(State|voluntary)' "/proc/$CALLER/status")" ]] && echo yes
}
# queue TOPIC: CALLER's write waits behind the one that the brokers do not answer.
queue() {
    call "$(append "$1")"
    until_in_call "$CALLER" '* 0xb *'
    until_says yes is_held
}
append() { echo "open F, '>>', 'config/topics/$1' or die \$!; syswrite F, qq(flush.ms=7).chr 10 or die \$!"; }

# bats test_tags=kernel
@test "a read and a lookup end at a fatal signal that follows SIGCHLD" {
    for signal in KILL TERM; do
        hold ListOffsets
        call 'open F, ".state/topics/t/offsets"; sysread F, $_, 99'
        sent ListOffsets
        disturb
        dies_of $signal
        release
        settle
    done
    hold DescribeGroups ListGroups
    call 'stat ".state/groups/missing"'
    sent Group
    disturb
    dies_of KILL
    release
}

# A lookup that waits for the directory's lock would not reach the daemon, and could not be killed.
# bats test_tags=kernel
@test "a waiting lookup blocks no lookup of another name" {
    hold DescribeGroups ListGroups
    call '-d ".state/groups/g" or die'
    sent Group
    local first=$CALLER
    call 'open F, ".state/groups/other"'
    until_says yes is_held
    dies_of KILL
    release
    wait "$first"
}

# bats test_tags=slow
@test "a killed writer ends: a change that was sent goes on, and one that has not begun is dropped" {
    local first
    hold IncrementalAlterConfigs
    call "$(append t)"
    sent IncrementalAlterConfigs
    disturb
    first=$CALLER
    queue u
    dies_of KILL
    CALLER=$first dies_of TERM
    reason '/config/topics/t: the writer was killed, but its change may still be made'
    release
    settle
    reason '/config/topics/u: this change was not made, because its writer was killed'
    is "$(cd "$H/config/topics" && grep -l flush.ms -- *)" t
}

@test "a killed mkdir frees its directory, and settled waits for its change" {
    hold DeleteTopics
    call 'mkdir "admin/delete_topics/u"'
    sent DeleteTopics
    dies_of TERM
    ls admin/delete_topics
    release
    settle
    is "$(echo brokers/topics/*)" brokers/topics/t
}

# bats test_tags=slow
@test "a handled signal does not end a write, which the program would then repeat" {
    hold IncrementalAlterConfigs
    call "$(append t)"
    sent IncrementalAlterConfigs
    disturb HUP
    local survivor=$CALLER
    queue u # Its death shows that the first writer has had the time to be let go.
    dies_of KILL
    release
    wait "$survivor"
    is "$(grep -c 'may still be made' .state/errors)" 1
}
