# -i with real shells and vim: keys, signals, pastes and job control. The terminal's mode must always come back.
# shellcheck disable=SC2016 # The shell in the terminal expands the variables.
# bats file_tags=slow,static
load ../../lib/mount
load ../../lib/run
load ../../lib/terminal

DELETE='mkdir admin/delete_topics/orders'
is_untouched() {
    settle
    is "$(ls "$M/brokers/topics") $(ls "$M/config/topics")" 'orders '
}
# sets KEY VALUE
sets() { is "$(field "$M/config/topics/orders" ".config[\"$1\"]")" "$2"; }
# The process that waits in the mount, by its name.
writer() { pgrep -t "$(terminal display-message -p '#{pane_tty}' | cut -c6-)" -nx "$1"; }

# in_shell SHELL
in_shell() {
    local before n=0 key write
    open_terminal "$1"
    interact
    enter 'stty -g >$W/before'
    until_says '?*' cat before
    for write in "$DELETE" 'echo flush.ms=1 >>config/topics/orders'; do
        for key in C-c C-d; do
            enter "$write"
            asked $((++n))
            press $key
            sees 'inner [1-9]*>'
        done
    done
    is_untouched

    enter 'echo flush.ms=1 >config/topics/orders'
    asked $((++n)) '*flush.ms * -> 1 (1 ms); afterwards the file has 1 key: flush.ms=1'
    enter n
    sees 'nothing was applied, because the answer was no*inner ?>'
    is_untouched
    enter 'echo flush.ms=1 >config/topics/orders'
    asked $((++n)) && enter y
    sees $'y\ninner 0>'
    sets flush.ms 1

    enter 'echo flush.ms=2 | tee -a config/topics/orders'
    asked $((++n))
    terminal resize-window -x 300 -y 90
    press C-z
    sees '^Z'
    enter y
    sees 'inner *>'
    sets flush.ms 2
    enter 'fg; stty -g >$W/after'
    until_says "$(<before)" cat after

    enter 'echo segment.ms=900000 >>config/topics/orders | mkdir brokers/topics/orders/partitions/1'
    asked $((++n)) && enter y
    asked $((++n)) && enter y
    sees 'inner 0>'
    sets segment.ms 900000
    settle
    ls "$M/brokers/topics/orders/partitions/1"

    enter 'ls brokers/topics >$W/list; while read t; do echo flush.ms=3 >>config/topics/$t; done <$W/list'
    asked $((++n)) && enter y
    sees 'inner 0>'
    sets flush.ms 3
}

@test "bash: Ctrl-C, Ctrl-D, a write at close, a new size, Ctrl-Z and pipelines" {
    in_shell bash
}

@test "zsh: the same" {
    in_shell zsh
}

@test "dash: the same" {
    in_shell dash
}

@test "a paste is no answer, however long it is" {
    open_terminal dash
    interact
    { echo "$DELETE"; yes | head -n 20000; } >pasted
    terminal load-buffer pasted
    terminal paste-buffer
    asked 1 $'has been dropped\nadmin/delete_topics/orders: *'
    is_untouched
    enter ''
    sees $'Operation not permitted\ninner 1>'
    is_untouched
}

@test "a y that was typed before the question is no answer, even without its Enter" {
    mkfifo go
    open_terminal
    interact
    enter "cat \$W/go; $DELETE"
    until_says '?*' writer cat
    terminal send-keys y
    sees y
    : >go
    asked 1
    enter ''
    sees 'inner 1>'
    is_untouched
}

@test "Ctrl-C ends a whole loop, and a writer that is killed withdraws its question, also one in the queue" {
    open_terminal
    interact
    enter 'for n in 1 2 3; do echo flush.ms=$n >>config/topics/orders; done'
    asked 1
    press C-c
    sees 'inner 130>'
    mkfifo go
    enter "$DELETE | (cat \$W/go; echo flush.ms=1 | tee -a config/topics/orders)"
    asked 2
    : >go
    sees flush.ms=1 # tee has copied the line to the terminal, and the file is next.
    until_says '*request_wait_answer*' cat "/proc/$(writer tee)/wchan"
    kill -9 "$(writer tee)"
    until_says '' writer tee
    kill -WINCH "$(writer mkdir)"
    kill -9 "$(writer mkdir)"
    sees 'the writer was interrupted*inner 137>'
    is "$(questions)" 2
    is_untouched
}

@test "a script that Ctrl-Z stops gives the terminal back, and its write is held" {
    open_terminal
    enter "\"\$KAFKAFS\" -i \$LIVE -- bash -c '$DELETE; cat .state/held/*'"
    asked 1
    press C-z
    sees 'held as *'
    enter 'echo y'
    sees $'echo y\ny\nouter 0>'
    enter fg
    sees 'held and not applied*outer 0>'
    is_untouched
}

@test "a terminal that closes during a question applies nothing, and unmounts" {
    open_terminal
    interact
    enter "$DELETE"
    asked 1
    terminal new-session -d cat # This one keeps the server.
    terminal kill-session -t 0:
    is_tidy
    is_untouched
}

# A program that has put the terminal into raw mode, and writes.
RAW='sh -c "stty raw -echo; stty -g >$W/raw; mkdir admin/delete_topics/orders; cat $W/go; stty sane"'

@test "a raw terminal gets its mode back after an answer, a killed writer and a killed daemon" {
    local n=0 ending daemon program=${KAFKAFS##*/}
    mkfifo go
    open_terminal
    interact
    program=${program:0:15} # The kernel keeps this much of the static file's name.
    daemon=$(pgrep -x "$program" -P "$(writer "$program")")
    for ending in 'enter n' 'kill $(writer mkdir)' "kill -9 $daemon"; do
        enter "$RAW"
        asked $((++n))
        [ "$(mode)" != "$(<raw)" ]
        eval "$ending"
        until_says "$(<raw)" mode
        : >go
        sees 'inner 0>'
    done
    is_untouched
}

@test "SIGTERM and kill -9 of kafkafs end a question" {
    local signal n=0
    open_terminal
    for signal in TERM KILL; do
        enter "\"\$KAFKAFS\" -i \$LIVE -- bash -c 'trap \"\" TERM HUP; echo \$PPID >\$W/pid; $DELETE'"
        asked $((++n))
        kill "-$signal" "$(<pid)"
        is_tidy
        enter 'true'
        sees 'outer 0>'
    done
    is_untouched
}

@test "vim: a yes saves, a no and Ctrl-C keep the old value, and the editor goes on" {
    local before
    echo flush.ms=1 >>"$M/config/topics/orders"
    settle
    open_terminal
    interact
    enter 'vim -u NONE -N -i NONE -c "set backupskip=" config/topics/orders'
    until_says '*"flush.ms":"1"*' visible
    before=$(mode)
    visible_question() { [[ $(visible) == *'Apply to'* ]] && echo yes; }
    # save VALUE COMMAND
    save() {
        enter ":s/\"[0-9]\"/\"$1\"/ | $2"
        until_says $'*\nconfig/topics/orders: flush.ms * -> '"$1 ($1 ms)*"$'\nApply to *]' visible
    }
    save 2 w
    enter y
    until_says '' visible_question # The screen is drawn again.
    sets flush.ms 2
    is "$(mode)" "$before"
    save 3 w
    enter n
    until_says '*E[0-9][0-9][0-9]:*' visible
    is "$(mode)" "$before"
    [[ $(visible) != *damaged* ]]
    save 4 w
    press C-c
    until_says "$before" mode
    sets flush.ms 2
    enter ''
    save 5 wq
    enter y
    sees 'inner 0>'
    sets flush.ms 5
    is "$(ls -A "$M/config/topics")" orders
}
