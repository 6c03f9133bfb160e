# The command line: what is wrong is said in one line, with a non-zero status, and no mount is left.
load ../../lib/mount

setup() { new_cluster; }

# wrong TEXT ARGUMENT...
wrong() {
    local text=$1 status=0
    shift
    timeout 20 "$KAFKAFS" "$@" >"$W/out" 2>"$W/err" </dev/null 3>&- || status=$?
    [[ $status -ne 0 && $status -ne 124 ]] || fail "status $status of kafkafs $*"
    is "$(wc -l <"$W/err")" 1 "lines on stderr of kafkafs $*"
    grep -qiE -- "$text" "$W/err" || fail "stderr: $(cat "$W/err"), want $text"
    run ! mountpoint -q "$M"
}

@test "-h and -V" {
    run -0 "$KAFKAFS" -h
    # examples come first, and `.state`, which no listing shows
    [[ ${lines[0]} == *"kafkafs --brokers=3 "* && ${output%%usage:*} == *.state* ]]
    [[ ${output%%usage:*} == *brokers/topics/orders*delete_topics/orders*umount* ]]
    [[ $output == *SOURCE*MOUNTPOINT* ]]
    [[ $output == *--brokers* ]]
    run -0 "$KAFKAFS" -V
    [[ $output =~ [0-9]+\.[0-9]+ ]]
    local option
    for option in -h -V; do
        refused "No space left" bash -c '"$0" "$1" >/dev/full' "$KAFKAFS" $option
    done
}

@test "--help fits on a screen, and --help=all adds the rest" {
    "$KAFKAFS" --help >"$W/common"
    "$KAFKAFS" --help=all >"$W/all"
    [ "$(wc -l <"$W/common")" -le 43 ]
    run -1 grep -E '.{81}' "$W/common" "$W/all"
    # Only the pointer to the full help is missing from the full help.
    [[ $(grep -vxFf "$W/all" "$W/common") == 'See `kafkafs --help=all` '* ]]
    run ! grep -e --zk-auth-file "$W/common"
    grep -e --zk-auth-file "$W/all"
    wrong 'expected --help or --help=all' --help=everything
}

# completed_in_bash LINE: what the last word may be
# completed_in_zsh LINE...: what a Tab makes of each line; the last one is printed
completed_in_bash() {
    bash -c 'source "$1"; compopt() { :; }; COMP_LINE=$3 COMP_POINT=${#3}; _kafkafs "$2"; echo "${COMPREPLY[*]}"' - \
        "$BATS_TEST_DIRNAME/../../../controller/program/completion.bash" "$KAFKAFS" "$1"
}
completed_in_zsh() {
    mkdir -p "$W/functions"
    ln -sf "$(realpath "$BATS_TEST_DIRNAME/../../../controller/program/completion.zsh")" "$W/functions/_kafkafs"
    PATH=$(dirname "$KAFKAFS"):$PATH timeout 50 zsh -f -c '
        zmodload zsh/zpty
        zpty shell "TERM=dumb zsh -f -i"
        zpty -w shell "fpath=($1 \$fpath); autoload -Uz compinit; compinit -u -d $1.dump; bindkey -e"
        for line in "${@:2}"; do # Tab; then the line is printed, not run
            zpty -n -w shell $line$'"'\t\C-Aprint -r -- \"<\C-E>\"\n'"'
        done
        zpty -w shell exit
        while zpty -r shell output; do print -rn -- $output; done' - "$W/functions" "$@" 3>&- 4>&- |
        tr -d '\r' | sed -n 's/^<\(.*\)>$/\1/p' | tail -n 1
}

# bats test_tags=slow
@test "every option is in the help, from which the shells complete it, and in the manual" {
    local program=$BATS_TEST_DIRNAME/../../../controller/program option
    options=$(sed -nE 's/^ *\{"([a-z-]+)", [a-z]+_argument, .*/--\1/p; s/^ *\{"([a-z_]+=?)", (offsetof|set_|GUARD_).*/-o \1/p' \
        "$program"/{,mount_}options.c)
    [ "$(wc -l <<<"$options")" -gt 20 ]
    while read -r option; do
        grep -qE "(^| )${option#-o }=?( |$)" <<<"$(completed_in_bash "kafkafs $option")" || fail "not in the help: $option"
        sed 's/\\-/-/g' "$program/man/kafkafs.1" | grep -qE "\\\\fB(--check )?${option#-o }" || fail "not in the manual: $option"
    done <<<"$options"
}

@test "bash completes options, and the last of a list after -o" {
    is "$(completed_in_bash "kafkafs --che")" --check
    is "$(completed_in_bash "kafkafs --in")" --interactive
    is "$(completed_in_bash "kafkafs --b")" "--brokers= --broker= --base="
    is "$(completed_in_bash "kafkafs --zk-a")" --zk-auth-file=
    is "$(completed_in_bash "kafkafs -o ro,ad")" ro,adopt
    is "$(completed_in_bash "kafkafs -o um")" umask=
    is "$(completed_in_bash "kafkafs clus")" ""
}

# bats test_tags=slow
@test "zsh does too, and knows .state in a mount" {
    is "$(completed_in_zsh "kafkafs --che")" "kafkafs --check"
    is "$(completed_in_zsh "kafkafs --in")" "kafkafs --interactive"
    is "$(completed_in_zsh "kafkafs --zk-a")" "kafkafs --zk-auth-file="
    is "$(completed_in_zsh "kafkafs -o ro,ad")" "kafkafs -o ro,adopt"
    is "$(completed_in_zsh "kafkafs --broker=$C/server-1")" "kafkafs --broker=$C/server-1.properties"
    start_kafkafs
    is "$(completed_in_zsh "kafkafs -" "cat $M/.s")" "cat $M/.state"
    is "$(completed_in_zsh "kafkafs -" "cat $C/.s")" "cat $C/.s"
}

@test "the ensemble of a broker on this machine is completed" {
    needs_mount_namespace
    ensemble_here() {
        mount -t tmpfs none /opt
        mkdir -p /opt/kafka/config
        echo zookeeper.connect=zk1:2181,zk2:2181/kafka >/opt/kafka/config/server.properties
        completed_in_bash "kafkafs z"
        completed_in_bash "kafkafs zk://zk1:2181,zk"
        completed_in_zsh "kafkafs z"
    }
    export -f ensemble_here completed_in_bash completed_in_zsh
    export W KAFKAFS BATS_TEST_DIRNAME
    is "$(unshare -m --propagation private bash -ec ensemble_here)" "zk://zk1:2181,zk2:2181/kafka
2181,zk2:2181/kafka
kafkafs zk://zk1:2181,zk2:2181/kafka"
}

@test "wrong options and arguments" {
    wrong 'usage: .*kafkafs --brokers=3 .*kafkafs zk://'
    wrong 'MOUNTPOINT is missing beside .*kafkafs ~/cluster /mnt/kafka' "$C"
    wrong . "$C" "$M" extra
    wrong no-such --no-such "$C" "$M"
    wrong nonsense -o nonsense "$C" "$M"
    wrong config_change_expiry -o config_change_expiry=soon "$C" "$M"
    wrong brokers --brokers=0 "$C" "$M"
    wrong brokers --brokers=x "$C" "$M"
}

@test "options of mount(8) and FUSE" {
    needs_root 'use allow_other'
    for o in defaults,relatime,lazytime,nodiratime,nofail,_netdev noatime,sync,allow_other,auto_unmount; do
        "$KAFKAFS" -o $o "$C" "$M" 3>&- 4>&-
        umount "$M"
    done
    wrong 'max_read' -o max_read=65536 "$C" "$M"
    wrong 'Invalid argument' -o context=nonsense "$C" "$M"
}

@test "wrong source or mount point" {
    wrong "$W/none: .*--brokers=N creates a new cluster" "$W/none" "$M"
    wrong 'zk1:2181/kafka: .*for a live cluster, use zk://HOST' zk1:2181/kafka "$M"
    wrong 'localhost:1: Connection refused' zk://localhost:1 "$M"
    wrong "$W/none: No such file" --check "$W/none"
    wrong "$W/none: .*create it with mkdir" "$C" "$W/none"
    : >"$W/file"
    wrong "$W/file" "$C" "$W/file"
    wrong . "$W/file" "$M"
    touch "$M/in-the-way"
    wrong "empty" "$C" "$M"
    rm "$M/in-the-way"
    wrong "$W/none.properties" -b "$W/none.properties" "$C" "$M"
}

@test "a mount point that is taken: nothing is made for a cluster that cannot be mounted there" {
    start_kafkafs
    refused "$M: kafkafs is already mounted there" "$KAFKAFS" --brokers=1 "$W/new" "$M"
    [ ! -e "$W/new" ]
}

@test "without /dev/fuse, and without the right to mount" {
    needs_mount_namespace
    export KAFKAFS C M
    refused "/dev/fuse: $ENOENT. A container needs --device /dev/fuse" \
        unshare -m --propagation private bash -c 'mount -t tmpfs none /dev && : >/dev/null && "$KAFKAFS" "$C" "$M"'
    refused "--cap-add SYS_ADMIN" setpriv --bounding-set -sys_admin --inh-caps -sys_admin "$KAFKAFS" "$C" "$M"
}

@test "a user who may not open /dev/fuse is told that, and not to install fuse3" {
    needs_mount_namespace
    # shellcheck disable=SC2016 # the inner shell expands it
    run ! unshare -m --propagation private bash -ec 'exec 5<"$0"; mount -t tmpfs none /tmp; cd /tmp
        install /dev/fd/5 kafkafs; mknod -m 600 fuse c 10 229; mount --bind fuse /dev/fuse; install -d -o nobody mnt
        setpriv --reuid nobody --regid nogroup --clear-groups ./kafkafs --brokers=1 cluster mnt' "$KAFKAFS"
    [[ $output == *"/dev/fuse: $EACCES. As root, run \`chmod 666 /dev/fuse\`"* && $output != *fuse3* ]] || fail "$output"
}

@test "--brokers=N writes the files of a new cluster, and uses them" {
    mkdir "$W/fresh"
    "$KAFKAFS" --brokers=2 "$W/fresh" "$M" 3>&- 4>&-
    is "$(ls -d "$W"/fresh/*/ "$W"/fresh/*.properties | xargs -n 1 basename | xargs)" \
        "broker-1 broker-2 metadata server-1.properties server-2.properties"
    is "$(ls "$M/brokers/ids" | xargs)" "1 2"
    mkdir -p "$M"/brokers/topics/t/partitions/{0,1}
    settle
    is "$(ls -d "$W"/fresh/broker-[12]/t-[01] | wc -l)" 2
    umount "$M"
}

@test "a path with spaces, a comma, a backslash; relative paths; a link as the mount point" {
    for name in 'a b' 'a,b' 'a\\b' "ü'#=:"; do
        mkdir "$W/$name" "$W/m $name"
        (cd "$W" && "$KAFKAFS" --brokers=1 "$name" "m $name" 3>&- 4>&-)
        touch "$W/m $name/brokers/ids/2"
        mkdir -p "$W/m $name"/brokers/topics/t/partitions/{0,1}
        cat "$W/m $name/.state/settled"
        is "$(ls "$W/$name" | xargs)" "broker-1 broker-2 metadata server-1.properties server-2.properties"
        is "$(readlink "$W/m $name/.state/brokers/2/log_dirs/0")" "$W/$name/broker-2"
        umount "$W/m $name"
    done
    ln -s "$M" "$W/link"
    "$KAFKAFS" "$C" "$W/link/" 3>&- 4>&-
    mountpoint "$M"
    umount "$W/link"
}

@test "without -f the command returns when the mount answers and the controller is ready" {
    "$KAFKAFS" "$C" "$M" 3>&- 4>&-
    is "$(cat "$M/.state/controller/epoch")" 1
    is "$(ls "$M/brokers/ids" | xargs)" "1 2 3"
    umount "$M"
    # the process ends too: the source can be mounted again at once
    "$KAFKAFS" "$C" "$M" 3>&- 4>&-
    is "$(cat "$M/controller_epoch")" 2
    umount "$M"
}

@test "without a properties file the tree alone is mounted, until a broker is started" {
    mkdir "$W/bare"
    "$KAFKAFS" "$W/bare" "$M" 3>&- 4>&-
    is "$(cat "$M/.state/controller/epoch")" 0
    [ ! -e "$M/controller" ]
    touch "$M/brokers/ids/7"
    settle
    is "$(field "$M/controller" .brokerid)" 7
    umount "$M"
}

@test "-b hosts the brokers of the files named" {
    mkdir "$W/other"
    mv "$C/server-1.properties" "$W/one.properties"
    "$KAFKAFS" -b "$W/one.properties" --broker="$C/server-2.properties" "$W/other" "$M" 3>&- 4>&-
    is "$(ls "$M/brokers/ids" | xargs)" "1 2"
    umount "$M"
}

@test "-b with a relative path: its log dirs are beside it, and it is read anew" {
    mkdir "$W/other" "$W/etc"
    printf 'broker.id=5\nlog.dirs=logs\n' >"$W/etc/five.properties"
    (cd "$W" && "$KAFKAFS" -b etc/five.properties other "$M" 3>&- 4>&-)
    is "$(readlink "$M/.state/brokers/5/log_dirs/0")" "$W/etc/logs"
    rm "$M/brokers/ids/5"
    settle
    echo broker.rack=r >>"$W/etc/five.properties"
    touch "$M/brokers/ids/5"
    settle
    is "$(field "$M/brokers/ids/5" .rack)" r
    is "$(readlink "$M/.state/brokers/5/log_dirs/0")" "$W/etc/logs"
    is "$(ls "$W/other")" metadata
    umount "$M"
}
