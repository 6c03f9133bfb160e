# shellcheck shell=bash
# A real terminal: tmux, with a bash that has job control. Load it last, because it defines teardown.

terminal() { tmux -S "$W/tmux" -f /dev/null "$@" 3>&- 4>&-; }
teardown() { end_terminal_test; }
end_terminal_test() {
    local pid
    [ -n "${BATS_TEST_COMPLETED-}" ] || screen
    close_terminal
    for pid in ${PROXY-} ${ENSEMBLE_PID-}; do kill "$pid"; done
    is_tidy && end_cluster
}

# kill-server only hangs up. A shell that has not ended yet would keep the mount busy.
close_terminal() {
    local sessions
    sessions=$(terminal list-panes -a -F '#{pane_pid}' | paste -sd,)
    terminal kill-server
    [ -z "$sessions" ] || until_says '' running_in "$sessions"
}
# running_in SESSION,...: the processes that still hold their directories.
running_in() { ps -s "$1" -o stat=,pid=,args= | sed '/^Z/d'; }

# open_terminal [SHELL]: that is the user's shell (default: bash). Its prompt is `inner STATUS>`, and that of the bash
# which starts kafkafs `outer STATUS>`.
open_terminal() {
    case ${1-bash} in
    bash) echo 'PS1="inner \$?> " exec bash --norc' ;;
    dash) echo 'PS1="inner \$?> " ENV= exec dash -i' ;;
    fish) echo "exec fish --no-config -C 'function fish_prompt; echo \"inner \$status> \"; end'" ;;
    zsh) echo 'PS1="inner %?> " exec zsh -f +o prompt_sp' ;;
    esac | sed '1i #!/bin/sh' >shell
    chmod +x shell
    terminal new-session -d -x 400 -y 100 env HISTFILE= HOME="$W" SHELL="$W/shell" 'PS1=outer $?> ' bash --norc
    sees 'outer 0>'
}
# What is visible, and the same with all that has scrolled off.
visible() { terminal capture-pane -p -J "$@" | sed 's/ *$//' | grep -v '^~\?$'; }
screen() { visible -S -; }
# sees PATTERN: waits until the screen ends so.
sees() { until_says "*$1" screen; }
enter() { terminal send-keys -l "$1"$'\n'; }
# paste_text TEXT: as from the clipboard, followed by Enter. A shell may take all its lines as one command.
paste_text() { terminal set-buffer -- "$1" \; paste-buffer -p \; send-keys Enter; }
press() { terminal send-keys "$1"; }

# ---- for -i ----

# interact [ARGUMENT...]: starts kafkafs -i in the terminal, by default on LIVE, and waits for the shell. I is the mount.
interact() {
    enter "\"\$KAFKAFS\" -i ${*:-\$LIVE}"
    sees 'inner 0>'
    # shellcheck disable=SC2034 # The tests read it.
    I=$(echo "$XDG_RUNTIME_DIR"/*/*)
}
questions() { screen | grep -c '^Apply to '; }
# asked N [PATTERN]: waits until the Nth question is open. PATTERN is the line above it.
asked() {
    until_says "$1" questions
    sees "${2-}"$'\nApply to *[?] [[]y/N*]'
}
# The settings of the terminal.
mode() { stty -g -F "$(terminal display-message -p '#{pane_tty}')"; }
