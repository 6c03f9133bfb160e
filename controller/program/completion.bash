# Completion of kafkafs in bash. The help has all options, so they are read from there.
_kafkafs() {
    local line=${COMP_LINE:0:COMP_POINT} word choices
    word=${line##*[[:space:]]} # bash has split it at `:` and `=`
    COMPREPLY=()
    if [[ ${line%"$word"} =~ [[:space:]]-o[[:space:]]+$ ]]; then
        # the last of a list
        choices=$("$1" --help=all 2>/dev/null | sed -nE 's/^ {6}([a-z_]+=?).*/\1/p')
        mapfile -t COMPREPLY < <(compgen -P "${word%"${word##*,}"}" -W "$choices" -- "${word##*,}")
    elif [[ $word == -* ]]; then
        choices=$("$1" --help=all 2>/dev/null | sed -nE 's/^  (-[a-zA-Z][ A-Z]*, )?(--[a-z-]+=?).*/\2/p')
        mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$word")
    elif [[ $word == z* ]]; then
        # the ensemble of a broker on this machine; what stands before the last `:` is not replaced
        choices=$(sed -n 's|^zookeeper.connect=|zk://|p' /etc/kafka/*.properties /opt/kafka/config/*.properties 2>/dev/null)
        mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$word")
        COMPREPLY=("${COMPREPLY[@]#"${word%"${word##*:}"}"}")
    fi # else files and directories, by `-o default`
    if [[ ${COMPREPLY[0]-} == *= ]]; then compopt -o nospace; fi
}
complete -o default -F _kafkafs kafkafs
