# --status, --cat, --dump, --check and --clone of a cluster directory that is mounted.
# shellcheck disable=SC2030,SC2031 # Each test has its own cluster in C.
load ../../lib/mount

CONFIG='{"version":1,"config":{"flush.ms":"5"}}'
SECRET=SCRAM-SHA-256=salt=c2FsdA==,stored_key=c3RvcmVk,server_key=c2VydmVy,iterations=4096

setup() { new_cluster; }
start() {
    start_kafkafs "$@"
    topic t '{"0":[1,2]}'
    echo flush.ms=5 >>"$M/config/topics/t"
}
# all_read SOURCE TOPIC: each of the five commands finds the running cluster that has this topic.
all_read() {
    local clone
    clone=$(mktemp -d "$W/clone.XXXXXX")
    run -0 "$KAFKAFS" --status "$1"
    [[ $output == Healthy* ]]
    is "$("$KAFKAFS" --cat "$1" brokers/topics)" "$2"
    run -0 "$KAFKAFS" --dump "$1"
    grep "^/brokers/topics/$2 " <<<"$output"
    run -0 "$KAFKAFS" --check "$1"
    "$KAFKAFS" --clone "$1" "$clone"
    is "$("$KAFKAFS" --cat "$clone" brokers/topics)" "$2"
}
# need_the_store SOURCE TEXT: the three commands that read the store fail with their usual status, and leave nothing.
need_the_store() {
    run -1 --separate-stderr "$KAFKAFS" --dump "$1"
    # shellcheck disable=SC2154 # bats sets it
    [[ $output == '' && $stderr == *"$2"* ]]
    run -2 "$KAFKAFS" --check "$1"
    [[ $output == *"$2"* ]]
    run -1 "$KAFKAFS" --clone "$1" "$W/clone"
    [[ $output == *"$2"* && ! -e $W/clone ]]
}
# second DIRECTORY [OPTION...]: mounts it at $W/second until the test ends.
second() {
    mkdir -p "$W/second"
    "$KAFKAFS" -o listen=none "$@" "$W/second" 3>&- 4>&-
}
nobody() { runuser -u nobody -- "$@"; }

@test "the five commands take the directory or its mount point, beside another cluster" {
    start
    second --brokers=1 "$W/other"
    M=$W/second topic other '{"0":[1]}'
    ln -s "$M" "$W/link"
    all_read "$C" t
    all_read "$W/link/" t
    all_read "$W/other" other
    cd "$W/second"
    all_read . other
}

@test "a dump is what the store holds, and a clone keeps a dead broker dead" {
    start
    kill_broker 2
    "$KAFKAFS" --dump "$M" >"$W/dump"
    run -0 "$KAFKAFS" --clone "$M" "$W/clone"
    [[ $output == *'start with a mount: 1 3'*'stay dead'*': 2'* ]]
    kill_kafkafs
    "$KAFKAFS" --dump "$C" | cmp - "$W/dump"
    # The dead mount is no obstacle, and gives no verdict.
    is "$("$KAFKAFS" --cat "$C" config/topics/t)" "$CONFIG"
    run -3 "$KAFKAFS" --status "$C"
    run -1 "$KAFKAFS" --cat "$M" brokers/topics
}

@test "--cat prints files, links and directories, and goes on after a failure" {
    start
    run -1 --separate-stderr "$KAFKAFS" --cat "$C" config/topics/t none .state/brokers/1/logs/t-0 /brokers/ids/../ids
    is "$output" "$CONFIG"$'\n'"$D/1/t-0"$'\n1\n2\n3'
    is "$stderr" "kafkafs: none: $ENOENT"
    refused 'pass -o raw to it' "$KAFKAFS" --cat -o raw "$C" config/topics/t
    refused 'pass --ignore and -o max_lag to it' "$KAFKAFS" --cat -o max_lag=5 "$M" .state/status
}

@test "--status and --cat of a mount point refuse the options that the mount would not follow" {
    local option words
    start
    for option in '-o cluster_id=other' '-o refresh=1' --chroot=/other; do
        read -ra words <<<"$option"
        run -3 "$KAFKAFS" --status "${words[@]}" "$M"
        [[ $output == *"pass ${option%=*} to it"* ]]
        run -1 --separate-stderr "$KAFKAFS" --cat "${words[@]}" "$M" brokers/topics
        [[ $output == '' && $stderr == *"pass ${option%=*} to it" ]]
    done
    all_read "$M" t
}

@test "each dump shows one moment, while another process changes two znodes in turn" {
    local writer first last seen=()
    start_kafkafs
    touch "$M/a" "$M/z"
    (until [ -e "$W/enough" ]; do echo 1 >"$M/a" && echo 1 >"$M/z" || exit 1; done) 3>&- &
    writer=$!
    while [ ${#seen[@]} -lt 20 ] && "$KAFKAFS" --dump "$C" >"$W/dump"; do
        read -r first last < <(sed -n 's|^/[az] .* version=\([0-9]*\) .*|\1|p' "$W/dump" | xargs)
        # The truncation and the write each raise the version.
        [[ $((first - last)) == [012] ]] || break
        seen[first]=1
    done
    touch "$W/enough"
    wait "$writer"
    is "${#seen[@]}" 20 "good dumps, before one with the versions $first and $last"
}

@test "--check has what the daemon knows, and what the brokers' files say, once each" {
    start
    topic u '{"0":[3]}'
    kill_broker 3
    rm -r "$M/brokers/topics/t" "$M/config/topics/t"
    mkdir "$D/1/u-0" # Only --check reads the id in a directory that the broker has not loaded.
    cp "$D/3/u-0/partition.metadata" "$D/1/u-0"
    echo inter.broker.protocol.version=2.8 >>"$C/server-3.properties"
    "$KAFKAFS" --check --json "$C" >"$W/report" || true
    field "$W/report" '.findings[] | .rule + " " + .path' >"$W/found"
    is "$(grep -c '^log-dir-leftover /brokers/topics/t' "$W/found")" 2
    is "$(grep -c '^log-dir-leftover /brokers/topics/u' "$W/found")" 1
    is "$(grep -c '^topic-cache-leftover /brokers/topics/t' "$W/found")" 1
    grep ' /brokers/ids/3' "$W/found"
    run -1 "$KAFKAFS" --check --fail-on=note --ignore=<(grep -v cache "$W/found") "$M"
    run -0 "$KAFKAFS" --check --fail-on=note --ignore="$W/found" "$M"
}

@test "--check finds damage in the file of a mounted store, and --dump still has everything" {
    local offset
    start
    echo a-value-to-damage >"$M/z"
    topic later '{"0":[1]}'
    grep -boa a-value-to-damage "$C/metadata/data.mdb" | while IFS=: read -r offset _; do
        printf X | dd of="$C/metadata/data.mdb" bs=1 seek="$offset" conv=notrunc status=none
    done
    run -1 "$KAFKAFS" --check "$C"
    [[ $output == *'error store-damaged /z: '* ]]
    "$KAFKAFS" --dump "$C" | grep '^/z .*data=a-value-to-damage'
    stop_kafkafs
    refused damaged "$KAFKAFS" --dump "$C"
}

@test "a moved directory is found, and a copy in its old place is not taken for it" {
    C=$W/new
    start --brokers=2 -o listen=none
    mv "$C" "$W/moved"
    cp -a "$W/moved" "$C"
    rm "$C"/server-2.properties
    delete_topic t
    topic later '{"0":[1]}'
    all_read "$W/moved" later
    all_read "$M" later
    mkdir "$W/second"
    refused "$W/moved is already mounted at $M" "$KAFKAFS" "$W/moved" "$W/second"
    run -2 "$KAFKAFS" --status "$C"
    [[ $output == *'not mounted'* ]]
    is "$("$KAFKAFS" --cat "$C" brokers/topics)" t
    # Now the mount table has one name for both.
    second "$C"
    is "$("$KAFKAFS" --cat "$C" .state/brokers)" 1
    all_read "$W/moved" later
}

# rescues SOURCE: the dump is the one in $W/dump, and a clone has the topic.
rescues() {
    "$KAFKAFS" --dump "$1" >"$W/rescued"
    diff <(grep -E '^/(brokers|config)/topics/t ' "$W/dump") <(grep -E '^/(brokers|config)/topics/t ' "$W/rescued")
    rm -rf "$W/clone"
    "$KAFKAFS" --clone "$1" "$W/clone"
    is "$("$KAFKAFS" --cat "$W/clone" config/topics/t)" "$CONFIG"
}

@test "the mount gives a dump, a check and a clone, whatever has happened to its store" {
    local loss source
    "$KAFKAFS" --brokers=1 --run "$W/other" -- true
    # shellcheck disable=SC2016 # eval expands these.
    for loss in 'rm metadata/data.mdb' ': >metadata/data.mdb' 'cp "$W/other/metadata/data.mdb" metadata' 'rm -r metadata' \
        'rm -r metadata; cp -a "$W/other/metadata" .'; do
        rm -rf "$C" "$D"
        new_cluster
        start
        "$KAFKAFS" --dump "$C" >"$W/dump"
        run -0 "$KAFKAFS" --check "$C"
        (cd "$C" && eval "$loss")
        rescues "$M"
        run -1 mkdir "$M/fails"
        for source in "$C" "$M"; do
            rescues "$source"
            run -1 "$KAFKAFS" --check "$source"
            [[ $output == *'error store-damaged /: the store: '*--dump* && $output != *u?(n)mount* ]]
        done
        run -2 "$KAFKAFS" --status "$M"
        stop_kafkafs
    done
}

@test "after the loss of a store, a second mount is refused, and is not told to unmount the first" {
    start
    for lost in metadata/data.mdb metadata; do
        rm -r "${C:?}/$lost"
        run -1 second "$C"
        [[ $output == *"already mounted at $M"* && $output != *u?(n)mount* ]]
    done
}

@test "the mount point stands for a directory that was removed" {
    start
    "$KAFKAFS" --dump "$C" >"$W/dump"
    rm -r "$C"
    rescues "$M"
    run -0 "$KAFKAFS" --check --fail-on= "$M"
    "$KAFKAFS" --load "$C" <"$W/rescued"
    is "$("$KAFKAFS" --cat "$C" config/topics/t)" "$CONFIG"
    run -2 "$KAFKAFS" --status "$M"
    [[ $output == *'store cannot keep changes'* ]]
}

@test "a store on a full disk gives a dump, a check and a clone" {
    needs_root 'mount a small disk'
    mount -t tmpfs -o size=8m tmpfs "$C"
    new_cluster
    start
    "$KAFKAFS" --dump "$C" >"$W/dump"
    run -1 cp /dev/zero "$C/filler"
    run -2 "$KAFKAFS" --status "$M"
    rescues "$C"
    run -0 "$KAFKAFS" --check "$C"
}

@test "a dump with secrets makes the user's file private" {
    mode_of_dump() {
        install -m 664 /dev/null "$W/out"
        "$KAFKAFS" --dump "$@" >"$W/out"
        stat -c %a "$W/out"
    }
    start
    is "$(mode_of_dump "$C")" 664
    mkdir "$M/config/users/alice"
    echo "$SECRET" >"$M/config/users/alice/.data"
    is "$(mode_of_dump "$C")" 600
    # The same tree is now below a chroot, beside a second one without secrets.
    { echo /; sed 's,^/ ,/a ,;t;s,^,/a,' "$W/out"; grep -v /alice "$W/out" | sed 's,^/ ,/b ,;t;s,^,/b,'; } >"$W/two"
    is "$(mode_of_dump "$W/two") $(mode_of_dump --chroot=/a "$W/two") $(mode_of_dump --chroot=/b "$W/two")" '600 600 664'
    [ "$EUID" = 0 ] || return 0
    chown 4711 "$W/out"
    env -u SUDO_UID "$KAFKAFS" --dump "$C" >"$W/out"
    is "$(stat -c %a "$W/out")" 664
    SUDO_UID=4711 "$KAFKAFS" --dump "$C" >"$W/out"
    is "$(stat -c %a "$W/out")" 600
}

@test "a read-only mount stands for its directory, and the mount of a dump has only files" {
    start
    "$KAFKAFS" --dump "$C" >"$W/dump"
    stop_kafkafs
    second -o ro "$C"
    "$KAFKAFS" --dump "$W/second" | grep '^/brokers/topics/t '
    is "$("$KAFKAFS" --cat -o raw "$C" config/topics/t config/topics/t)" "$CONFIG$CONFIG"
    fusermount3 -u "$W/second"
    second "$W/dump"
    is "$("$KAFKAFS" --cat "$W/second" config/topics/t)" "$CONFIG"
    need_the_store "$W/second" "is a mount of $W/dump"
}

# bats test_tags=slow
@test "a daemon that does not respond fails each command, and holds none of them" {
    local source commands=()
    start
    pause "$DAEMON"
    in_background() { { timeout 30 "$KAFKAFS" "$@" 2>&1 || echo "status $?"; } >>"$W/said" 3>&- & commands+=($!); }
    for source in "$C" "$M/"; do
        in_background --dump "$source"
        in_background --check "$source"
        in_background --clone "$source" "$W/clone"
        in_background --cat "$source" brokers/topics
    done
    wait "${commands[@]}"
    resume
    is "$(grep -c 'does not respond' "$W/said")" 8
    is "$(grep -c 'status 1$' "$W/said") $(grep -c 'status 2$' "$W/said")" '6 2'
    all_read "$C" t
}

@test "a user who may not read the directory gets no secret, even as the owner of the mount's files" {
    local dir=$W source
    needs_root 'act as another user'
    while [ "$dir" != / ] && [ ! -k "$dir" ]; do
        chmod o+x "$dir"
        dir=$(dirname "$dir")
    done
    cp "$KAFKAFS" "$W/kafkafs"
    mkdir -m 777 "$W/open"
    start -o allow_other
    mkdir "$M/config/users/alice"
    echo "$SECRET" >"$M/config/users/alice/.data"
    "$KAFKAFS" --dump "$C" | grep stored_key
    for source in "$C" "$M"; do
        is "$(nobody "$W/kafkafs" --cat "$source" config/topics/t)" "$CONFIG"
        refused "$EACCES" nobody "$W/kafkafs" --cat "$source" config/users/alice/.data
        refused "$EACCES" nobody "$W/kafkafs" --dump "$source"
        refused "$EACCES" nobody "$W/kafkafs" --check "$source"
        refused "$EACCES" nobody "$W/kafkafs" --clone "$source" "$W/open/clone"
    done
    stop_kafkafs
    start_kafkafs -o "allow_other,uid=$(id -u nobody)"
    grep -a stored_key "$M/.state/.commands/store"
    stat "$M/.state/.commands/store"
    refused "$EACCES" nobody cat "$M/.state/.commands/store"
    is "$(find "$M/.state" -maxdepth 1 -name .commands)" ''
}
