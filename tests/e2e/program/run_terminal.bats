# --run in a real terminal: tmux, with a bash that has job control.
# shellcheck disable=SC2016 # The shell in the terminal expands the variables.
load ../../lib/mount
load ../../lib/run
load ../../lib/terminal

# A command in the foreground that has started, and waits for a key.
WAITS='sh -c "echo wait\"\"ing; exec cat"'

@test "a shell is greeted, sees a held write, and confirms it" {
    open_terminal
    enter '"$KAFKAFS" -o confirm=all --run $LIVE'
    sees "kafkafs: $LIVE (cluster *) is writable, and each change is held.*.state/README*inner 0>"
    enter 'echo segment.ms=900000 >>config/topics/orders'
    sees 'held as *segment.ms*Operation not permitted*inner 1>'
    enter "$(screen | sed -n 's/.*To apply it: //p')"
    sees $'confirm\nkafkafs: applied ?????? config/topics/orders: segment.ms * -> 900000 (15 minutes)\ninner 0>'
    grep 900000 "$M/config/topics/orders"
    enter exit
    sees 'the cluster was changed*outer 0>'
    is_tidy
}

@test "Ctrl-C and Ctrl-Z reach a job of the shell, and the mount goes on" {
    open_terminal
    enter '"$KAFKAFS" --run $LIVE'
    sees 'is read-only*inner 0>'
    enter "$WAITS"
    sees waiting
    press C-c
    sees 'inner 130>'
    enter "$WAITS"
    sees waiting
    press C-z
    sees 'inner 148>'
    enter 'kill -9 %1; cat .state/topics/orders/0/assignment'
    sees '1,2*inner 0>'
}

@test "Ctrl-Z stops a command together with kafkafs, but not the mount; fg and Ctrl-C work" {
    open_terminal
    enter '"$KAFKAFS" --run $LIVE -- '"$WAITS"
    sees waiting
    [[ $(screen) != *README* ]]
    press C-z
    sees 'Stopped*outer 14?>'
    is "$(cat "$XDG_RUNTIME_DIR"/*/*/.state/topics/orders/0/assignment)" 1,2
    enter fg
    sees $'> fg\n*exec cat"'
    enter echoed
    sees $'echoed\nechoed'
    press C-c
    sees 'outer 130>'
    is_tidy
}

@test "a command that survives Ctrl-C keeps its mount" {
    open_terminal
    enter '"$KAFKAFS" --run $LIVE -- bash -c '"'trap : INT; $WAITS; ls brokers/topics'"
    sees waiting
    press C-c
    sees $'orders\nouter 0>'
}

@test "a background job that outlives the shell holds up nothing, and cannot write" {
    open_terminal
    mkfifo go
    enter '"$KAFKAFS" -o write --run $LIVE'
    sees 'inner 0>'
    enter '(read <$W/go; echo flush.ms=1 >>config/topics/orders; echo $? >$W/late) >/dev/null 2>&1 & disown; exit 4'
    sees 'outer 4>'
    is_tidy
    echo >go
    until_says 1 cat late
    [ ! -e "$M/config/topics/orders" ]
}

@test "closing the terminal unmounts, and saves the undo script" {
    open_terminal
    terminal new-session -d cat # This one keeps the server.
    terminal send-keys -t 0: -l '"$KAFKAFS" -o write --run $LIVE'$'\n''echo segment.ms=900000 >>config/topics/orders'$'\n'
    until_says '*900000*' cat "$M/config/topics/orders"
    terminal kill-session -t 0:
    is_tidy
    grep 900000 "$XDG_STATE_HOME"/kafkafs/*
}

@test "Ctrl-C ends a connection that hangs" {
    open_terminal
    pause "$DAEMON"
    enter '"$KAFKAFS" --run $LIVE'
    until_says '*127.0.0.1*' ls -R "$XDG_RUNTIME_DIR"
    press C-c
    sees 'outer 130>'
    is_tidy
}
