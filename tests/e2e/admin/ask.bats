# -i: what is asked, and what the answers do. ask_terminal.bats has shells, editors, signals and job control.
# shellcheck disable=SC2016 # The shell in the terminal expands the variables.
# bats file_tags=slow,early,tsan
load ../../lib/mount
load ../../lib/run
load ../../lib/ensemble
load ../../lib/proxy
load ../../lib/terminal

# config TOPIC: the keys that it has in the cluster.
config() { if [ -e "$M/config/topics/$1" ]; then field "$M/config/topics/$1" '.config | to_entries | map("\(.key)=\(.value)") | sort'; fi; }
more_topics() {
    local name
    for name; do topic "$name" '{"0":[1,2]}'; done
    settle
}
# Ends the hosted mount, so that -i can mount its directory.
release_directory() {
    cd "$W" && stop_kafkafs
}

@test "-i needs a terminal and a source that can be written" {
    run -125 setsid -w "$KAFKAFS" -i "$LIVE" -- touch "$W/ran"
    [[ $output == 'kafkafs: -i needs a terminal'* ]]
    "$KAFKAFS" --dump "$LIVE" >dump
    open_terminal
    enter '"$KAFKAFS" -i -o ro $LIVE -- touch $W/ran'
    sees $'-o ro allows none*\nouter 125>'
    enter '"$KAFKAFS" --interactive dump -- touch $W/ran'
    sees $'is read-only*\nouter 125>'
    [ ! -e ran ]
}

@test "a file of topics is one question, with a line for each changed topic" {
    more_topics same
    echo '{"topics":{"same":{"partitions":1},"orders":{"partitions":9,"config":{"retention.ms":"7"}},"new":{"partitions":1}}}' >"$W/doc"
    open_terminal
    interact
    enter 'cp $W/doc .state/admin/topics'
    asked 1 $'adds partitions to 1 topic\n new: creates topic new with 1 partition\n orders: partitions of orders * -> 9; retention.ms * no group'
    [ ! -e "$M/brokers/topics/new" ]
    enter y
    sees $'/N] y\ninner 0>'
    is "$(config orders) $(field "$M/.state/admin/topics" '[.topics.new, .topics.orders | .partitions]')" 'retention.ms=7 1,9'
}

@test "yes applies the write, every other answer discards it, and nothing stays held" {
    local answer n=0
    open_terminal
    interact
    for answer in '' n 'y y' ja yes! 'y and Ctrl-D'; do
        enter 'echo retention.ms=7 >>config/topics/orders'
        asked $((++n)) 'config/topics/orders: retention.ms 604800000 (7 days, default) -> 7 (7 ms); read by no group'
        if [[ $answer == *Ctrl-D ]]; then terminal send-keys y C-d; else enter "$answer"; fi
        sees $'\nbash: echo: write error: Operation not permitted\ninner 1>'
    done
    is "$(config orders)$(ls "$I/.state/held")" ''
    grep 'EPERM /config/topics/orders: nothing was applied, because the answer was no' "$I/.state/errors"
    [[ $(screen) != *EPERM* ]]
    enter 'echo retention.ms=7 >>config/topics/orders'
    asked $((++n))
    enter ' YES '
    sees $'YES\ninner 0>'
    is "$(config orders)" retention.ms=7
    enter 'echo retention.ms=7 >>config/topics/orders; echo retention.ms=soon >>config/topics/orders'
    sees 'EINVAL*soon*Invalid argument*inner 1>'
    is "$(questions)" $n 'questions after a write without effect and an invalid one'
}

@test "each kind of call asks once, and changes nothing before a yes" {
    local write before n=0
    echo flush.ms=1 >>"$M/config/topics/orders"
    mkdir "$M/.state/groups/g"
    echo 'orders 0 0' >"$M/.state/groups/g/offsets"
    echo '{"version":1,"config":{"flush.ms":"2"}}' >new
    settle
    before=$("$KAFKAFS" --dump "$LIVE" 2>/dev/null | sed 's/ czxid.*cversion=[0-9]*//')
    open_terminal
    interact
    while read -r write; do
        enter "$write; echo ended $((++n))"
        asked $n
        enter n
        sees "ended $n"$'\ninner 0>'
    done <<'END'
touch admin/delete_topics/orders
echo why >admin/delete_topics/orders
: >admin/delete_topics/orders
echo '{"version":1,"topics":["orders"]}' >admin/delete_topics/.data
cp $W/new config/topics/orders
rsync -I $W/new config/topics/orders
sed -i 's/"1"/"2"/' config/topics/orders
printf flush.ms=2 >>config/topics/orders
printf '%s\n' flush.ms=2 segment.ms=900000 >config/topics/orders
python3 -c 'f = open("config/topics/orders", "a"); f.write("flush.ms=2\n"); f.flush()' 2>/dev/null
rm config/topics/orders
echo '{"partitions":1}' >brokers/topics/new
echo '{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[3]}]}' >admin/reassign_partitions
echo 'orders 0 none' >.state/groups/g/offsets
rmdir .state/groups/g
END
    is "$(questions) $(ls "$I/.state/held")" "$n "
    is "$("$KAFKAFS" --dump "$LIVE" 2>/dev/null | sed 's/ czxid.*cversion=[0-9]*//')" "$before"
    is "$(cut -d' ' -f1-3 "$M/.state/groups/g/offsets")" 'orders 0 0'
}

@test "the question does not use the command's input or output, and the call returns the real outcome" {
    H=$M start_proxy
    open_terminal
    enter "echo y | \"\$KAFKAFS\" -i $C -- bash -c 'mkdir admin/delete_topics/orders; cat' >out 2>err"
    asked 1 'admin/delete_topics/orders: deletes orders with 0 messages*'
    echo 29 >"$P/error.DeleteTopics"
    enter y
    sees 'outer 0>'
    is "$(<out)" y
    grep 'mkdir: .*Permission denied' err
}

@test "a script under set -e runs to its end, and so does its undo command" {
    printf '%s\n' 'echo segment.ms=900000 >>config/topics/orders' 'echo segment.ms=800000 >>config/topics/orders' \
        'printf "%s\n" flush.ms=5 flush.messages=6 >>config/topics/orders' >script
    open_terminal
    enter '"$KAFKAFS" -i $LIVE -- bash -e $W/script'
    for n in 1 2 3 4; do asked $n && enter y; done
    sees 'the cluster was changed. To undo that: * -i kafka://* -- sh *outer 0>'
    is "$(config orders)" flush.messages=6,flush.ms=5,segment.ms=800000
    [[ $(screen) != *'kafkafs: changed '* ]]
    enter "cd /; $(screen | sed -n 's/.*To undo that: //p')"
    for n in 5 6 7; do asked $n && enter y; done # Both writes of segment.ms are one step.
    sees 'outer 0>'
    is "$(config orders)" ''
}

@test "a covers the same keys and values on other entities, and nothing else" {
    more_topics a b c
    echo 'c 0 0 100 2026-01-01T00:00:00Z' >"$M/.state/topics/c/offsets"
    open_terminal
    interact
    enter 'for t in orders a b c; do echo retention.ms=7 >>config/topics/$t; done'
    asked 1 && enter a
    asked 2 'config/topics/c: * up to 100 of 100 messages expire*'
    sees $'\nconfig/topics/a: *\nconfig/topics/b: *\nconfig/topics/c: *[[]y/N]'
    enter a # It is not offered here.
    sees 'inner 1>'
    is "$(config a) $(config b) $(config c)" 'retention.ms=7 retention.ms=7 '
    enter 'echo flush.ms=1 >>config/topics/a; echo flush.ms=2 >>config/topics/b; echo flush.ms=1 >>config/topics/b'
    asked 3 && enter a
    asked 4 'config/topics/b: flush.ms * -> 2 (2 ms)'
    enter n
    asked 5 'config/topics/b: flush.ms * -> 1 (1 ms)' # A no ends the series.
    enter n
    sees 'inner 1>'
    enter 'mkdir admin/delete_topics/{a,b}'
    asked 6 && sees '[[]y/N]' && enter y
    asked 7 && enter n
    sees 'inner 1>'
    settle
    is "$(cd "$M/brokers/topics" && echo *)" 'b c orders'
}

@test "a does not cover a warning, an internal topic, a default, a broker, or a topic with other settings" {
    local first second n=0
    more_topics a __transaction_state
    topic single '{"0":[1]}'
    settle
    open_terminal
    interact
    while IFS=';' read -r first second; do
        enter "$first; $second"
        asked $((++n)) && sees '[[]y/N/a]' && enter a
        asked $((++n)) && enter n
        sees 'inner 1>'
    done <<'END'
echo min.insync.replicas=2 >>config/topics/a;echo min.insync.replicas=2 >>config/topics/single
echo flush.ms=1 >>config/topics/a;echo flush.ms=1 >>config/topics/__transaction_state
echo producer_byte_rate=9 >>config/clients/app;echo producer_byte_rate=9 >>'config/clients/<default>'
echo '{"partitions":1,"replication_factor":2}' | cat >brokers/topics/x;echo '{"partitions":1,"replication_factor":1}' | cat >brokers/topics/y
END
    enter 'echo log.flush.interval.ms=1 >>config/brokers/1'
    asked $((++n)) && sees '[[]y/N]' && enter n
    sees 'inner 1>'
}

@test "a question escapes the characters that reverse the direction of text" {
    open_terminal
    interact
    enter 'G=.state/groups/$(printf "a\342\200\256b"); mkdir $G; echo orders 0 0 >>$G/offsets'
    asked 1 '*groups/a\\xe2\\x80\\xaeb/offsets*' && enter n
    sees 'inner 1>'
    [[ $(screen) != *$'\xe2\x80\xae'* ]]
}

@test "a ends when no repetition has come for two seconds" {
    more_topics a
    open_terminal
    interact
    enter 'echo flush.ms=1 >>config/topics/a; sleep 2.1; echo flush.ms=1 >>config/topics/orders'
    asked 1 && enter a
    asked 2 'config/topics/orders: *'
}

# One answer creates two topics with their partitions, but does not cover those of another topic.
creates_with_one_answer() {
    enter 'mkdir -p brokers/topics/{x,y}/partitions/{0..2} brokers/topics/orders/partitions/1'
    asked 1 '*creates topic x*'
    enter a
    asked 2 '*partitions of orders 1 -> 2*'
    enter n
    sees 'inner 1>'
}

@test "a covers mkdir -p of new topics" {
    open_terminal
    interact
    creates_with_one_answer
    settle
    is "$(cd "$M/brokers/topics" && echo */partitions/*)" "$(echo orders/partitions/0 {x,y}/partitions/{0..2})"
}

@test "a hosted cluster asks too, and -o confirm only about losses" {
    release_directory
    open_terminal
    interact "$C"
    creates_with_one_answer
    enter 'cat .state/settled >/dev/null; echo brokers/topics/y/partitions/*; exit'
    sees 'brokers/topics/y/partitions/2*outer 0>'
    interact -o confirm "$C"
    enter 'echo flush.ms=1 >>config/topics/x; : >admin/delete_topics/y'
    asked 3 'admin/delete_topics/y: deletes y with any messages*'
    enter y
    sees 'inner 0>'
    enter 'cat .state/settled >/dev/null; echo brokers/topics/* $(grep -c flush config/topics/x)'
    sees $'brokers/topics/orders brokers/topics/x 1\ninner 0>'
}

@test "zk:// asks too" {
    start_ensemble
    zk create /brokers/topics/t '{"version":1,"partitions":{"0":[1]}}'
    zk create /config/topics/t '{"version":1,"config":{}}'
    open_terminal
    interact "zk://$Z"
    enter 'echo flush.ms=1 >>config/topics/t; mkdir admin/delete_topics/t'
    asked 1 'config/topics/t: flush.ms unset -> 1 (1 ms)*'
    sees "Apply to ${Z}[?] *"
    enter y
    asked 2 && enter n
    sees 'inner 1>'
    "$KAFKAFS" --dump "zk://$Z" >dump
    grep '^/config/topics/t .*"flush.ms":"1"' dump
    run -1 grep '^/admin/delete_topics/t' dump
}

@test "a write that has become stale is asked again, with its new line" {
    echo 'orders 0 0 5 2026-01-01T00:00:00Z' >"$M/.state/topics/orders/offsets"
    open_terminal
    interact
    enter 'echo flush.ms=1 >>config/topics/orders; mkdir admin/delete_topics/orders'
    asked 1
    echo flush.ms=2 >>"$M/config/topics/orders"
    settle
    enter a
    asked 2 $'changed since the question: the value of flush.ms*\nconfig/topics/orders: flush.ms 2 (2 ms) -> 1 (1 ms)'
    is "$(config orders)" flush.ms=2
    enter y
    asked 3 '*deletes orders with up to 5 messages*last write 2026-01-01T00:00:00Z (* ago)*'
    echo 'orders 0 0 505 2026-01-01T00:00:00Z' >"$M/.state/topics/orders/offsets"
    enter y
    asked 4 $'the end offsets of topic orders\n*deletes orders with up to 505 messages*'
    enter n
    sees 'inner 1>'
    settle
    is "$(config orders)" flush.ms=1
}

@test "a yes deletes no more messages than the question has shown" {
    echo 'orders 0 0 5 -' >"$M/.state/topics/orders/offsets"
    open_terminal
    interact
    enter "echo 'orders 0 latest' >.state/admin/delete_records"
    asked 1 '*start orders-0 0 -> 5*'
    echo 'orders 0 0 505 -' >"$M/.state/topics/orders/offsets"
    enter y
    sees 'inner 0>'
    is "$(<"$M/.state/topics/orders/offsets")" 'orders 0 5 505 -'
}

@test "a writer in the background is held, also beside an open question, and can be confirmed" {
    mkfifo go
    open_terminal
    interact
    enter '(read <$W/go; echo flush.ms=1 >config/topics/orders; echo $? >$W/status) 2>/dev/null & mkdir admin/delete_topics/orders'
    asked 1
    echo >go
    until_says 1 cat status
    run -1 mkdir "$I/brokers/topics/orders/partitions/1" # This shell has another terminal, or none.
    is "$(questions) $(find "$I/.state/held" -type f | wc -l)" '1 2'
    enter n
    sees 'inner 1>'
    enter "grep -h flush .state/held/* | cut -d' ' -f1 >.state/confirm"
    sees 'applied*inner 0>'
    is "$(config orders) $(questions)" 'flush.ms=1 1'
}

@test "while a mkdir waits, changes in its directory hold up neither the cache nor settled" {
    local port
    more_topics a b
    release_directory
    open_terminal
    interact "$C"
    ls "$I"/brokers/topics/{a,b} "$I/config/topics" >/dev/null
    port=$(<"$I/.state/bootstrap")
    enter 'mkdir admin/delete_topics/orders'
    asked 1
    # The controller adds and removes markers in the directory that the kernel has locked.
    "$KAFKAFS" -o write --run "kafka://$port" -- bash -c 'mkdir admin/delete_topics/{a,b}; echo flush.ms=1 >>config/topics/orders'
    timeout 30 cat "$I/.state/settled"
    [ ! -e "$I/brokers/topics/a" ]
    [ ! -e "$I/brokers/topics/b" ]
    grep flush.ms "$I/config/topics/orders"
    enter n
    sees 'inner 1>'
    cat "$I/.state/settled"
    is "$(ls "$I/admin/delete_topics")" ''
}

@test "nor does a change that came while the write was still being checked" {
    echo flush.ms=1 >>"$M/config/topics/orders"
    H=$M start_proxy
    open_terminal
    interact -o refresh=0 "$C"
    ls "$I/config/topics"
    more_topics a
    # The validation of the write waits, and meanwhile this read finds a new file in the locked directory.
    touch "$P/slow.IncrementalAlterConfigs"
    enter 'rm config/topics/orders'
    until_says '*IncrementalAlterConfigs*' cat "$P/requests"
    timeout 30 cat "$I/.state/settled"
    asked 1
    enter n
    sees 'inner 1>'
    is "$(cd "$I/config/topics" && echo *)" 'a orders'
}

@test "while a write waits, its file can be deleted by another client" {
    local port
    more_topics a
    echo flush.ms=2 >>"$M/config/topics/a"
    release_directory
    open_terminal
    interact "$C"
    port=$(<"$I/.state/bootstrap")
    enter 'echo flush.ms=1 >>config/topics/a'
    asked 1
    "$KAFKAFS" -o write --run "kafka://$port" -- mkdir admin/delete_topics/a
    timeout 30 cat "$I/.state/settled"
    [[ $(timeout 30 ls "$I/config/topics") != *a* ]]
    [ ! -e "$I/config/topics/a" ]
    enter y
    until_says '*ENOENT /config/topics/a: topic a does not exist*' cat "$I/.state/errors"
}

@test "waiting moves start while the cancel of all moves waits for its answer" {
    topic t '{"0":[1],"1":[1],"2":[1]}'
    echo paused >"$M/.state/brokers/3/replication"
    settle
    jq -cn '{version: 1, partitions: [range(3) | {topic: "t", partition: ., replicas: [3]}]}' >plan
    open_terminal
    interact -o refresh=0.2 '$LIVE'
    enter 'echo 1 >.state/admin/max_moves; cat $W/plan >admin/reassign_partitions; rm admin/reassign_partitions'
    asked 1 && enter y
    asked 2 && enter y
    asked 3 '*cancels the reassignment*drops the waiting moves of t-1, t-2*'
    echo running >"$M/.state/brokers/3/replication"
    until_says '3 3 3' sh -c "grep '^t ' $I/.state/tables/partitions | cut -d' ' -f4 | xargs"
    timeout 30 cat "$I/.state/settled"
    enter n
    sees 'inner 1>'
}

@test "after 15 minutes a question is withdrawn, and a held write is reported" {
    local library=(/usr/lib/*/faketime/libfaketimeMT.so.1)
    [[ $(ldd "$KAFKAFS") == *libglib* && $(ldd "$KAFKAFS") != *san.so* ]] || skip 'libfaketime cannot be preloaded'
    echo +0 >clock
    open_terminal
    enter "LD_PRELOAD=${library[0]} FAKETIME_TIMESTAMP_FILE=\$W/clock FAKETIME_NO_CACHE=1 \"\$KAFKAFS\" -i \$LIVE -- env -u LD_PRELOAD \$SHELL"
    sees 'inner 0>'
    enter 'echo flush.ms=1 >>config/topics/orders & wait; mkdir admin/delete_topics/orders'
    asked 1
    echo +16m >clock.new
    mv clock.new clock
    sees 'not answered in time*Operation not permitted*inner 1>*'
    sees 'expired after 15 minutes, and not applied: ?????? config/topics/orders: flush.ms*'
    is "$(config orders)$(ls "$M/brokers/topics")" orders
}

@test "a write that got a yes returns when its work is done" {
    release_directory
    open_terminal
    interact "$C"
    enter 'mkdir admin/delete_topics/orders; echo $? brokers/topics/*'
    asked 1 '*'
    enter n
    sees $'\n1 brokers/topics/orders\ninner 0>'
    enter 'mkdir admin/delete_topics/orders; echo $? brokers/topics/*'
    asked 2 '*'
    enter y
    sees $'\n0 brokers/topics/[*]\ninner 0>'
    is "$(replicas_on_disk orders)" ''
}
