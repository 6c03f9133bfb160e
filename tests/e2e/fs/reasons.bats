# The lines of .state/errors on the terminal of the command that has caused them, and the progress of .state/settled.
# shellcheck disable=SC2016 # The shell in the terminal expands the variables.
# bats file_tags=slow,tsan
load ../../lib/mount
load ../../lib/run
load ../../lib/terminal

REFUSED='echo retention.ms=soon >>config/topics/orders'
REASON='kafkafs: EINVAL /config/topics/orders: Invalid value soon*'
# The value is incomplete, which shows only when the file is closed.
INCOMPLETE='env printf { >config/topics/orders'

# visit [SHELL]: a shell in the mount that kafkafs has not started.
visit() {
    open_terminal "$@"
    enter "cd $M && exec \$SHELL"
    sees 'inner 0>'
}
# finish COMMAND: runs it, and waits for the next prompt.
finish() {
    enter "$1; echo done\$((1000 + $((++COMMANDS))))"
    sees "done$((1000 + COMMANDS))"$'\n*inner 0>' # A late line can come before the prompt.
}
shown() { screen | grep -c "^kafkafs: .*${1-}" || true; }
logged() { grep -c "$1" "$M/.state/errors" || true; }
terminal_device() { terminal display-message -p '#{pane_tty}'; }
remount() {
    stop_kafkafs
    start_kafkafs "$@"
}

# in_shell SHELL
in_shell() {
    visit "$1"
    enter "$REFUSED"
    sees $'orders\n'"$REASON"$'\n*inner [1-9]>'
    finish "$REFUSED"
    is "$(shown soon)" 2
    finish 'echo flush.ms=before 2>/dev/null >>config/topics/orders'
    finish 'echo flush.ms=after >>config/topics/orders 2>/dev/null'
    finish 'printf flush.ms=closed >>config/topics/orders 2>/dev/null'
    finish 'echo flush.ms=piped 2>&1 >>config/topics/orders | cat >$W/pipe'
    is "$(logged 'value \(before\|after\|closed\|piped\)') $(shown) $(grep -c kafkafs: pipe)" '4 2 0'

    # A line that comes after the prompt is put above it, and above what has been typed since.
    enter 'mkdir brokers/topics/bare; echo made$?'
    sees $'made0\n*inner 0>'
    terminal send-keys -l 'echo typ'
    sees $'\nkafkafs: WARN /brokers/topics/bare: *\ninner 0> echo typ'
    enter ed
    sees $'inner 0> echo typed\ntyped\ninner 0>'
    enter "$INCOMPLETE"
    sees $'\nkafkafs: EINVAL /config/topics/orders: an incomplete value was discarded*\ninner 0>'
}
@test "bash: the reason is shown before the shell's error, unless stderr is redirected" { in_shell bash; }
@test "zsh: the same" { in_shell zsh; }
@test "dash: the same" { in_shell dash; }

@test "a read's warning and a failed start of a broker are shown too" {
    kill_broker 2
    echo nonsense >"$C/server-2.properties"
    visit
    finish 'grep . .state/tables/disks .state/views/disks; touch brokers/ids/2 2>/dev/null'
    is "$(shown 'tables/disks: some sizes are unknown') $(shown)" '1 1'
    finish 'touch brokers/ids/2'
    is "$(shown server-2.properties)" 1
}

@test "a later warning goes to the terminal of the last change only" {
    visit
    finish 'mkdir brokers/topics/bare; echo flush.ms=1 2>/dev/null >>config/topics/orders'
    settle
    finish true
    is "$(logged topics/bare) $(shown)" '1 0'
}

@test "one command shows the same refusal once, and at most ten different ones" {
    needs_root 'get past the modes in .state'
    visit
    finish 'rm .state/brokers/1/{state,replication,deletion}'
    is "$(logged 'cannot be removed') $(shown)" '3 1'
    finish 'clear; echo flush.ms=x | tee -a config/topics/orders >/dev/null'
    is "$(shown 'value x')" 1
    finish 'clear; mkdir "config/changes/"{1..30} brokers/topics/a={1..30}'
    is "$(shown 'further refusals of this command')" 1
    [ "$(shown)" -le 12 ]
}

@test "lines wait for a full-screen program and are counted, also if a script has started it" {
    visit
    printf '%s\n' 'for _ in 1 2 3; do echo retention.ms=soon 2>"$1" >>config/topics/orders; done' 'echo drawn' >refuse
    for command in 'watch -t -n 100' 'sh -c '\''"$@"; true'\'' sh watch -t -n 100'; do
        enter "clear; $command \"bash $W/refuse $(terminal_device) 2>/dev/null\""
        sees drawn
        is "$(visible | grep -c kafkafs:)" 0
        press C-c
        sees "$REASON (3 times)"$'\n*inner *>'
        enter
    done
}

@test "a stopped terminal delays nothing, and gets the lines afterwards" {
    visit
    press C-s
    until_says stopped python3 -c 'import select, sys; select.select([], [open(sys.argv[1], "w")], [], 0)[1] or print("stopped")' \
        "$(terminal_device)"
    python3 -c 'import os, sys
os.dup2(os.open(sys.argv[2], os.O_WRONLY), 2)
for value in "soon", "later", "later":
    try: os.write(os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND | os.O_CREAT), f"retention.ms={value}\n".encode())
    except OSError: pass' "$M/config/topics/orders" "$(terminal_device)"
    is "$(logged 'value \(soon\|later\)') $(shown)" '3 0'
    press C-q
    sees "$REASON"$'\nkafkafs: *value later*\ninner 0>'
}

@test "with allow_other, a user's line goes only to a terminal of that user" {
    needs_root 'act as another user'
    remount -o allow_other,umask=0
    visit
    as_nobody() {
        (cd "$M" && setpriv --reuid=65534 --regid=65534 --clear-groups \
            sh -c "echo retention.ms=$1 >>config/topics/orders" 2>"$(terminal_device)") || true
    }
    as_nobody foreign
    chown 65534 "$(terminal_device)"
    as_nobody own
    finish "$REFUSED"
    is "$(logged 'value foreign') $(shown 'value foreign') $(shown 'value own') $(shown 'value soon')" '1 0 1 1'
}

@test "an ordinary user's mount writes to that user's terminal, and --run also to one that it may not open" {
    needs_mount_namespace
    cat >as_nobody <<'END'
exec 5<"$KAFKAFS"; mount -t tmpfs -o dev,mode=1777 tmpfs /tmp; cd /tmp; cat <&5 >kafkafs; chmod 755 kafkafs
mknod -m 666 fuse c 10 229; mount --bind fuse /dev/fuse
exec env -i PATH="$PATH" LIVE="$LIVE" HOME=/tmp setpriv --reuid=65534 --regid=65534 --clear-groups sh -c "$1"
END
    setpriv --reuid=65534 grep -q 'NoNewPrivs:.0' /proc/self/status || skip 'setuid has no effect here'
    [ -e /etc/mtab ] || skip 'fusermount3 needs /etc/mtab'
    open_terminal
    plain="mkdir m; ./kafkafs -o write \$LIVE m 2>/dev/null; (cd m && $REFUSED); fusermount3 -u m"
    enter "unshare -m sh as_nobody '$plain; ./kafkafs -o write --run \$LIVE -- sh -c \"${REFUSED/soon/later}\"'; echo ended"
    sees $'\nended\nouter 0>'
    is "$(shown 'value soon') $(shown 'value later')" '0 1'
    chown 65534 "$(terminal_device)"
    enter "unshare -m sh as_nobody '$plain'; echo again"
    sees $'\nagain\nouter 0>'
    is "$(shown 'value soon')" 1
}

@test "nothing is written to a stderr that is a file in the mount" {
    visit
    finish "echo text >notes; (exec 2>>notes; $REFUSED)"
    is "$(logged 'value soon') $(shown) $(grep -c kafkafs: "$M/notes")" '1 0 0'
}

@test "a file that is closed by exec is applied or refused, and the mount does not wait for its own caller" {
    cat >write_and_exec <<'END'
import os, sys
file = os.open("config/topics/orders", os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_CLOEXEC)
os.write(file, sys.argv[1].encode())
os.execv("/bin/true", ["true"])
END
    visit
    finish 'python3 $W/write_and_exec flush.ms=7; python3 $W/write_and_exec flush.ms'
    is "$(field "$M/config/topics/orders" '.config["flush.ms"]')" 7
    until_says 1 shown EINVAL
}

@test "a late line goes above the cursor while a job still runs, because the prompt can come at any moment" {
    cat >write_and_wait <<'END'
import os
print("in place of a prompt> ", end="", flush=True)
file = os.open("config/topics/orders", os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_CLOEXEC)
os.write(file, b"flush.ms")
os.execv("/bin/cat", ["cat"])
END
    visit
    enter 'python3 $W/write_and_wait'
    sees $'\nkafkafs: EINVAL *\nin place of a prompt>'
    press C-d
}

@test "the mount does not keep a terminal open" {
    timeout 30 script -qec "cd $M && ! $REFUSED" /dev/null </dev/null >session
    grep -q '^kafkafs: EINVAL' session
}

@test "a mount that is started at a terminal names the status, and -o quiet turns everything off" {
    open_terminal
    mkdir loud quiet
    enter '"$KAFKAFS" -o write,quiet $LIVE quiet; "$KAFKAFS" -o write $LIVE loud 2>log; umount loud; "$KAFKAFS" $LIVE loud'
    sees $'loud\nkafkafs: *loud/.state/status*.state/README*\nouter 0>'
    enter "(cd quiet && $REFUSED); umount quiet loud; echo ended\$?"
    sees $'ended0\nouter 0>'
    is "$(shown) $(<log)" '1 '
    enter "\"\$KAFKAFS\" -o write,quiet --run \$LIVE -- sh -c '$REFUSED'"
    sees 'outer 1>'
    is "$(shown)" 1
}

@test "a line appears once under --run, and once with -f on the same terminal" {
    open_terminal
    enter '"$KAFKAFS" -o write --run $LIVE'
    sees 'inner 0>'
    finish "$REFUSED"
    is "$(shown soon)" 1
    mkdir other
    enter exit
    sees 'outer 0>'
    enter '"$KAFKAFS" -f -o write $LIVE other &'
    until_says '*is mounted*' screen
    enter "(cd other && $REFUSED); umount other; wait; echo ended\$?"
    sees $'ended0\nouter 0>'
    is "$(shown soon)" 2
}

@test "--run shows the lines that still wait when its full-screen command ends" {
    open_terminal
    enter "\"\$KAFKAFS\" -o write --run \$LIVE -- sh -c 'stty -icanon; $REFUSED; $REFUSED; echo last'"
    sees $'last\nkafkafs: EINVAL *value soon* (2 times)\nouter 0>'
}

@test "lines that wait for a full-screen program do not come in the middle of its question" {
    open_terminal
    interact
    enter "sh -c 'stty -icanon; ($REFUSED 2>/dev/null; echo flush.ms=1 >>config/topics/orders); stty icanon'"
    asked 1
    # The warning about this directory comes after two seconds, which gives the waiting line time to appear.
    mkdir "$M/brokers/topics/bare"
    until_says '*topics/bare*' cat "$M/.state/errors"
    enter n
    until_says 1 shown 'value soon'
    [[ $(screen) == *'[y/N'*'] n'*'kafkafs: EINVAL'* ]]
}

@test "--name is in the greeting, the directory, the question and the status" {
    open_terminal
    enter '"$KAFKAFS" --name="prod EU" -i $LIVE'
    sees $'kafkafs: prod EU (cluster *) is writable*.state/status*\ninner 0>'
    finish 'echo "in ${PWD##*/}"; sed -n 2p .state/status'
    sees $'\nin prod-EU\nprod EU: 3 brokers*'
    enter 'echo flush.ms=1 >>config/topics/orders'
    sees 'Apply to prod EU[?] [[]y/N*]'
    enter y
    sees 'inner 0>'
    enter exit
    sees "To undo that: *--name='prod EU'*"
    run -125 "$KAFKAFS" --name= --run "$LIVE" -- true
}

@test "in a question each warning has its own line, and a held write stays one line" {
    kill_broker 3
    plan='{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1]}]}'
    echo min.insync.replicas=2 >>"$M/config/topics/orders"
    open_terminal
    interact -o noguard '$LIVE'
    enter "echo '$plan' >admin/reassign_partitions"
    asked 1 $'\nadmin/reassign_partitions: *\nwould warn: *'
    is "$(screen | grep -c '.would warn')" 0
    enter n
    run -1 bash -c 'echo "$1" >"$0/admin/reassign_partitions"' "$I" "$plan"
    [[ $(cat "$I"/.state/held/*) == *'; would warn: '* ]]
    is "$(cat "$I"/.state/held/* | wc -l)" 1
}

@test "settled shows the progress of moves in one line, and erases it" {
    topic t '{"0":[1,2],"1":[1],"2":[1]}'
    settle
    echo 't * * 1500000' >"$M/.state/tables/replicas"
    echo paused >"$M/.state/brokers/3/replication"
    # The first move copies nothing, so it has ended when the write returns.
    echo '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2,1]},
        {"topic":"t","partition":1,"replicas":[3]},{"topic":"t","partition":2,"replicas":[3]}]}' >plan
    open_terminal
    enter '"$KAFKAFS" -o write --run $LIVE'
    sees 'inner 0>'
    finish 'cat $W/plan >admin/reassign_partitions'
    enter 'grep . .state/settled' # Some versions of cat read through the page cache, which hides Ctrl-C from the mount.
    sees $'settled\nwaiting for moves: [[]###-------] 1 of 3 partitions, * of * MB ([0-9]* s)'
    press C-c
    sees $'settled\ninner 130>'
    enter 'cat .state/settled >$W/output'
    sees $'output\nwaiting for moves: *'
    echo running >"$M/.state/brokers/3/replication"
    sees $'output\ninner 0>'
    grep -qx '[0-9]*' output
}

@test "the first write to a user points to .data, on the terminal alone" {
    visit
    finish 'echo producer_byte_rate=1000 >>config/users/bob'
    finish 'echo consumer_byte_rate=1000 >>config/users/bob/.data'
    finish 'mkdir config/users/eve; echo consumer_byte_rate=1000 >>config/users/eve/.data'
    is "$(shown 'write further keys to config/users/bob/.data')" 1
    is "$(shown)" 1
    is "$(logged users)" 0
}
