# What a half-done deletion leaves behind, and what is printed for it. tests/unit/diagnosis/check/test_leftovers.c has
# the trees in which a directory must not be reported, and tests/live/leftovers.py a real Kafka.
# bats file_tags=asan,tsan
load ../../lib/mount
load ../../lib/ensemble
load ../../lib/proxy

setup() {
    new_cluster
    start_kafkafs
    cd "$M" || return
    topic kept '{"0":[1,2]}'
    topic t '{"0":[1,2],"1":[2,3]}'
    echo retention.ms=1000 >config/topics/t
    settle
}
remove_by_hand() {
    rm -r "$M/brokers/topics/$1"
    settle
}
# dirs_of RULE: reads a report, and prints the directories of the rule's findings like replicas_on_disk.
dirs_of() {
    grep "^note $1 " | grep -o "$D/[^ ]*" | sed "s|^$D/||" | sort | xargs
}
# The brokers then no longer cache a removed topic.
restart_brokers() {
    local b
    for b in 1 2 3; do kill_broker $b && start_broker $b; done
}
unmounted() {
    cd / || return
    stop_kafkafs
}

# ---- a hosted cluster ------------------------------------------------------------------------------------------------

@test ".state/check names the logs, the config and the caches, and the way out ends them all" {
    grep '^nothing found' .state/check
    remove_by_hand t
    mkdir "$D/1/old-0.0123456789abcdef0123456789abcdef-stray" "$D/1/going-0.0123456789abcdef0123456789abcdef-delete"
    report=$(<.state/check)
    is "$(dirs_of log-dir-leftover <<<"$report")" '1/t-0 2/t-0 2/t-1 3/t-1'
    is "$(dirs_of log-dir-stray <<<"$report")" 1/old-0.0123456789abcdef0123456789abcdef-stray
    grep '^note topic-cache-leftover /brokers/topics/t: .* brokers 1,2,3 ' <<<"$report"
    grep '^note topic-config-orphan /config/topics/t: .* keeps the config' <<<"$report"
    run -1 grep -E '^ *rm -r|may (be newer|still be)' <<<"$report"
    sh .state/repair
    gone t
    grep '^nothing found' .state/check
    is "$(replicas_on_disk kept)" '1/kept-0 2/kept-0'
}

@test "a replica that was moved away while its broker was down is a leftover" {
    kill_broker 2
    put_line admin/reassign_partitions '{"version":1,"partitions":[{"topic":"kept","partition":0,"replicas":[1,3]}]}'
    settle
    is "$(dirs_of log-dir-leftover <.state/check)" 2/kept-0
    start_broker 2
    is "$(dirs_of log-dir-leftover <.state/check)" 2/kept-0
    grep 'moved away$' .state/check
}

@test "the logs of a removed topic were not moved away, although a new topic has its name" {
    remove_by_hand t
    rm controller
    topic t '{"0":[3],"1":[1]}'
    settle
    cat .state/check >"$W/mounted"
    unmounted
    "$KAFKAFS" --check "$C" >"$W/unmounted"
    for report in "$W"/{mounted,unmounted}; do
        is "$(grep 'left over from a deleted topic of the same name$' "$report" | dirs_of log-dir-leftover)" '1/t-0 2/t-0 2/t-1 3/t-1'
    done
}

@test "a deletion that waits, and topics that are being created, leave nothing" {
    kill_broker 3
    delete_topic t
    settle
    for i in {1..200}; do topic "new$i" '{"0":[1,2]}'; done &
    writer=$!
    for _ in {1..30}; do cat .state/check; done >"$W/reports"
    wait $writer
    run -1 grep leftover "$W/reports"
}

# bats test_tags=slow
@test "a disk that hangs is not checked, and delays one read" {
    needs_ptrace
    needs_to_trace_others
    remove_by_hand t
    strace -f -p "$DAEMON" -P "$D/2" -e trace=getdents64 -e inject=getdents64:delay_enter=600s -o /dev/null 2>"$W/strace" 3>&- &
    tracer=$!
    until_says '*attached*' cat "$W/strace"
    reports=$(cat .state/check .state/check)
    problems=$(cat .state/tables/problems)
    scans=$(grep -lx scan "/proc/$DAEMON"/task/*/comm | wc -l)
    kill -9 $tracer
    is "$(grep -c '^not checked: .*(a disk does not respond)' <<<"$reports") $scans" '2 1'
    grep '^unknown replica-missing - .*a disk does not respond' <<<"$problems"
    until_says '*log-dir-leftover*' cat .state/check
}

# ---- --check ---------------------------------------------------------------------------------------------------------

@test "--check finds them in a cluster directory, and warns that a dump may be old" {
    remove_by_hand t
    unmounted
    run -0 "$KAFKAFS" --check "$C"
    is "$(dirs_of log-dir-leftover <<<"$output")" '1/t-0 2/t-0 2/t-1 3/t-1'
    [[ $output != *'may be newer'* ]]
    "$KAFKAFS" --dump "$C" >"$W/dump"
    run -0 "$KAFKAFS" --check -b "$C/server-2.properties" "$W/dump"
    is "$(grep 'The topic may be newer' <<<"$output" | dirs_of log-dir-leftover)" '2/t-0 2/t-1'
    [[ $output == *'not checked: '*'log dirs of brokers '*1* ]]
}

@test "--check takes the broker's id from its log dir if the properties have none" {
    unmounted
    "$KAFKAFS" --dump "$C" >"$W/dump"
    sed /^broker.id/d "$C/server-2.properties" >"$W/generated.properties"
    mkdir "$D/2/kept-7"
    run "$KAFKAFS" --check -b "$W/generated.properties" "$W/dump"
    is "$(dirs_of log-dir-leftover <<<"$output")" 2/kept-7
    [[ $output == *'kept-7 on broker 2 '* ]]
}

@test "on kafka://, the brokers report the logs, and the note says that the deletion may be in progress" {
    remove_by_hand t
    restart_brokers
    run -0 "$KAFKAFS" --check "kafka://$(<.state/bootstrap)"
    is "$(grep 'deletion may still be in progress' <<<"$output" | dirs_of log-dir-leftover)" \
        '1/t-0 2/t-0 2/t-1 3/t-1'
    is "$(grep -c 'left out /controller_epoch' <<<"$output")" 1
}

through_proxy() {
    cd / || return # The proxy would keep the mount busy.
    H=$M start_proxy
}
# unproven REASON ARGUMENT...: --check has no finding about t, and says why.
unproven() {
    "$KAFKAFS" --check "${@:2}" >"$W/report"
    grep "^not checked: .*possible leftovers of t ($1" "$W/report"
    run -1 grep -e -leftover -e 'rm -r' "$W/report"
}

# bats test_tags=slow
@test "the logs of a topic that ACLs hide are no leftovers, also with -b" {
    properties=$C/server-2.properties
    through_proxy
    echo t 29 >"$P/hide.Metadata"
    unproven 'this user lacks the Describe permission' "$C"
    unproven 'this user lacks the Describe permission' -b "$properties" "$C"
    echo t 3 >"$P/hide.Metadata"
    run -0 "$KAFKAFS" --check -b "$properties" "$C"
    is "$(dirs_of log-dir-leftover <<<"$output")" '1/t-0 2/t-0 2/t-1 3/t-1'
    [[ $output != *'possible leftovers'* ]]
}

@test "a dump of kafka:// does not show that a topic is deleted" {
    properties=$C/server-2.properties
    through_proxy
    echo t 29 >"$P/hide.Metadata"
    "$KAFKAFS" --dump "$C" >"$W/dump"
    unproven 'a copy of kafka://' -b "$properties" "$W/dump"
}

# bats test_tags=slow
@test "one broker that has the topic, or does not say that it is gone, keeps its logs from being leftovers" {
    through_proxy
    for case in '0:known to a broker' '5:known to a broker' 7:REQUEST_TIMED_OUT {missing,starting,hangup}':no response'; do
        echo "t ${case%:*} $(field "$M/brokers/ids/2" .port)" >"$P/hide.Metadata"
        unproven "${case#*:}" "$C"
    done
}

@test "--check does not name a deleted topic to a server that would create it" {
    remove_by_hand t
    restart_brokers
    through_proxy
    touch "$P/create.Metadata"
    unproven 'this server creates' "$C"
    run -1 grep -x t "$P/named"
}

# in_ensemble BROKER...: an ensemble has the cluster's id, and these brokers, but no topic.
in_ensemble() {
    local b
    cd / || return # The ensemble would keep the mount busy.
    start_ensemble
    for b; do zk create "/brokers/ids/$b" "$(<"$M/brokers/ids/$b")"; done
    zk create /cluster
    zk create /cluster/id "$(<"$M/cluster/id")"
}

@test "on zk://, local log dirs come first, and a silent broker is not checked" {
    in_ensemble 1 2 3
    kill_broker 3
    run -0 "$KAFKAFS" --check --fail-on= -b "$C/server-1.properties" "zk://$Z"
    is "$(dirs_of log-dir-leftover <<<"$output")" '1/kept-0 1/t-0 2/kept-0 2/t-0 2/t-1'
    [[ $output == *'topic-cache-leftover /brokers/topics/t: '*' brokers 1,2 '*'# stop broker 2 when '*'# start broker 2'* ]]
    [[ $output == *'not checked: '*'logs (no response: broker 3), metadata caches (no response: broker 3)'* ]]
}

@test "on zk://, the repair of a cached topic makes safe_to_stop say yes" {
    topic alone '{"0":[3]}'
    settle
    in_ensemble 1 2 3
    for name in kept t; do zk create "/brokers/topics/$name" "$(<"$M/brokers/topics/$name/.data")"; done
    zk create /config/topics/alone '{"version":1,"config":{}}'
    run -0 "$KAFKAFS" --check --fail-on= "zk://$Z"
    [[ $output == *'not needed: rm -f config/topics/alone'*'# stop broker 3 when '* ]]
    is "$("$KAFKAFS" --cat "zk://$Z" .state/brokers/3/safe_to_stop)" 'no: alone-0 would have no leader'
    zk delete /config/topics/alone
    is "$("$KAFKAFS" --cat "zk://$Z" .state/brokers/3/safe_to_stop)" yes
}

# check_while COMMAND...: the command runs after --check has read the ensemble, and before it has read the log dirs.
# The check waits there for its broker's properties, which are a FIFO.
check_while() {
    mkfifo "$W/properties"
    "$KAFKAFS" --check --fail-on= -b "$W/properties" "zk://$Z" >"$W/report" 2>&1 3>&- &
    local check=$!
    {
        "$@"
        cat "$C/server-1.properties" >&5
    } 5>"$W/properties"
    wait $check
}

@test "a topic that is created while --check runs is no leftover" {
    in_ensemble 1
    check_while zk create /brokers/topics/t "$(<"$M/brokers/topics/t/.data")"
    is "$(dirs_of log-dir-leftover <"$W/report")" 1/kept-0
    run -1 grep 'topic-cache-leftover /brokers/topics/t:' "$W/report"
}

@test "if the topics cannot be read again, nothing is called a leftover" {
    in_ensemble 1
    check_while zk deny /brokers/topics
    run -1 grep '^note .*-leftover' "$W/report"
    grep '^not checked: .*possible leftovers .*could not be read again' "$W/report"
}
