#compdef kafkafs
# Completion of kafkafs in zsh. The help has all options, so they are read from there.

# _kafkafs_choices PATTERN: the names that stand behind it in the help, and what is said of them
_kafkafs_choices() {
    local -a names values
    names=(${(f)"$(_call_program options $words[1] --help=all | sed -nE "s/^$1([a-z_-]+=?)[^ ]*( [A-Z]+)? +(.*)/\\3:\\5/p")"})
    values=(${(M)names:#*=:*})
    names=(${names:#*=:*})
    _describe option names -- values -S ''
}

# `.state` is in no listing of a mount, but from the first completion on it is completed, after every command.
[[ -n "$(zstyle -L ':completion:*' fake-files)" ]] || zstyle -e ':completion:*' fake-files \
    'reply=(${^${(f)"$(findmnt -n -l -o TARGET -t fuse.kafkafs)"}}:.state)'

local word=$words[CURRENT]
if [[ $words[CURRENT-1] == -o ]]; then
    compset -P '*,' # the last of a list
    _kafkafs_choices ' {6}()()'
elif [[ $word == --*=* ]]; then
    compset -P '*='
    _files
elif [[ $word == -* ]]; then
    _kafkafs_choices '  (-[a-zA-Z]( [A-Z]+)?, )?'
elif [[ $word == z* ]]; then
    # the ensemble of a broker on this machine
    compadd -- $(sed -n 's|^zookeeper.connect=|zk://|p' /etc/kafka/*.properties(N) /opt/kafka/config/*.properties(N) /dev/null)
    _files
else
    _files
fi
