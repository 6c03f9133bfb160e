# shellcheck shell=bash
# Held writes (-o confirm). Loaded after mount.bash; the working directory is the mount.

# held PATTERN SCRIPT: the shell code fails with EPERM, and is held with this line. ID is then its id.
held() {
    refused "$EPERM" eval "$2"
    is_held "$1"
}
# is_held PATTERN: the same for the last write that the command has had held.
is_held() {
    local line
    line=$(reasons . | grep ': held as ' | tail -n 1)
    [[ $line =~ EPERM\ .*:\ held\ as\ ([0-9a-f]{6}): ]] || fail "not held: $(reasons .)"
    ID=${BASH_REMATCH[1]}
    line=$(<".state/held/$ID")
    # shellcheck disable=SC2053
    [[ $line == "$ID "$1 ]] || fail "the held line is '$line', want '$1'"
}
# holds ID...: exactly these are held.
holds() {
    is "$(ls .state/held)" "$(printf '%s\n' "$@" | sort)" "held writes"
}
# at_once LINE...: prints them with one write(2), which bash's printf does not.
at_once() {
    local IFS=$'\n'
    cat <<<"$*"
}
confirm() {
    at_once "$@" >.state/confirm
}
# acls 'PRINCIPAL PERMISSION'...: a document with these entries for Read; a principal is a JSON string's content.
acls() {
    local entry list=
    for entry; do
        list+=",{\"principal\":\"${entry% *}\",\"permissionType\":\"${entry##* }\",\"operation\":\"Read\",\"host\":\"*\"}"
    done
    echo "{\"version\":1,\"acls\":[${list#,}]}"
}
# plan TOPIC PARTITION REPLICAS
plan() {
    echo "{\"version\":1,\"partitions\":[{\"topic\":\"$1\",\"partition\":$2,\"replicas\":[$3]}]}"
}
