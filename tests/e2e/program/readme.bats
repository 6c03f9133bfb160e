# The README's commands, as a new user runs them in the root of a checkout. manual.bats compares the example's whole output.
# shellcheck disable=SC2016 # The README's commands expand their own variables.
load ../../lib/mount
load ../../lib/terminal

setup() {
    new_cluster
    README=$BATS_TEST_DIRNAME/../../../README.md
    mkdir -p "$W"/{runtime,build,controller/program}
    ln -s "$KAFKAFS" "$W/build/kafkafs"
    cp -r "$BATS_TEST_DIRNAME/../../../controller/program/bats" "$W/controller/program"
    export XDG_RUNTIME_DIR=$W/runtime
    cd "$W" || return
}
is_tidy() { until_says '' ls -A "$XDG_RUNTIME_DIR"; }

# blocks KIND: the lines of these code blocks, above the section about live clusters.
blocks() { sed -n "/^## Your own cluster/q; /^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/!p}" "$README"; }

# start_example SHELL: in this shell, it takes the README's steps up to the shell in the mount.
start_example() {
    open_terminal "$1"
    enter ./shell
    sees 'inner 0>'
    paste_text "$(blocks sh | tail -n 1)"
    paste_text "$(blocks console | sed -n '1s/^\$ //p')"
    sees 'is writable.*inner 0>'
}
SHELL_ERRORS='not found|Unknown command|not allowed|no matches|parse error'

# pastes_example SHELL
pastes_example() {
    start_example "$1"
    paste_text "$(blocks console | sed -n '1!s/^\$ //p')"
    sees $'[\n ]retention.ms=60000\ninner 0>'
    is "$(screen | grep -E "$SHELL_ERRORS")" ''
    while IFS= read -r line; do
        screen | tr -s '\t ' ' ' | grep -qF -- "$line" || fail "the screen lacks: $line"
    done < <(blocks console | grep -v '^\$ \|^bash: ' | tr -s ' ')
}

@test "the example can be pasted into bash" { pastes_example bash; }
@test "the example can be pasted into zsh" { pastes_example zsh; }
@test "the example can be pasted into fish" { pastes_example fish; }

@test "control: a comment is an error in zsh, and a subshell in fish" {
    start_example zsh
    paste_text '# a comment'
    until_says '[1-9]' eval 'screen | grep -cE "$SHELL_ERRORS"'
    close_terminal
    is_tidy
    rm -r demo
    start_example fish
    paste_text '(cd /)'
    until_says '[1-9]' eval 'screen | grep -cE "$SHELL_ERRORS"'
}

@test "no block has a comment, which an interactive zsh would pass on as arguments" {
    run -1 grep '#' <(blocks sh; blocks console)
}

# shown COMMAND: types the command, which the README must show in its text.
shown() {
    grep -qF "\`$1\`" "$README" || fail "the README does not show: $1"
    enter "$1"
}

@test "the commands in the list below the example do what it says" {
    pastes_example bash
    if has_rust_coreutils; then
        enter 'tail --use-polling -f .state/events &'
    else
        shown 'tail -f .state/events &'
    fi
    until_says '*broker 3 config topics/payments retention.ms=60000*' screen
    shown 'rm brokers/ids/3'
    until_says '*broker 3 OnlineReplica -> OfflineReplica*' screen
    shown 'touch brokers/ids/3'
    until_says '*broker 3 OfflineReplica -> OnlineReplica*' screen
    shown 'kill %1'
    shown 'rm -r brokers/topics/payments'
    sees "only the topic's znode was removed*inner 0>"
    press C-d
    sees 'exit*inner 0>'
    is "$(find demo -name 'payments-?' | wc -l)" 6
    shown 'rm -r demo'
    paste_text "$(blocks console | sed -n '1s/^\$ //p')"
    until_says 2 eval 'screen | grep -c "is writable"'
    sees 'is writable.*inner 0>'
    is "$(echo demo/broker-?/*)" "$(echo demo/broker-{1,2,3}/meta.properties)"
}

@test "the bats block passes with the printed command, and without it bats finds no library" {
    local set_up command
    set_up=$(blocks sh | tail -n 1)
    command=$(sed -n 's/.*`\(.* bats orders.bats\)`:$/\1/p' "$README")
    blocks bash >orders.bats
    # The outer bats has put its internals into PATH and the environment.
    as_new_user() { env -i "PATH=$BATS_ROOT/bin:/usr/bin:/bin" "TMPDIR=$W" bash -c "$set_up; $1" 3>&- 4>&-; }
    run -0 as_new_user "$command"
    is "$output" $'1..1\nok 1 a new topic reaches the disks'
    [ ! -e /usr/lib/bats/kafkafs ] || return 0 # The Debian package is installed.
    run -1 as_new_user 'bats orders.bats'
}
