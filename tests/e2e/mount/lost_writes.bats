# .state/lost_writes lists the failures that a shell does not see.
# bats file_tags=asan,tsan
# shellcheck disable=SC2016 # Inner shells expand their own variables.
load ../../lib/mount

setup() {
    new_cluster
    start_kafkafs
    cd "$M" || return
    topic t '{"0":[1]}'
    echo retention.ms=-1 >config/topics/t
}
lost_paths() { cut -d : -f 1 .state/lost_writes | xargs; }

# bats test_tags=kernel
@test "an incomplete, empty or blank document is listed with its path, and changes nothing" {
    local file text zxid
    zxid=$(<.state/settled)
    for file in brokers/topics/new brokers/topics/t/.data config/topics/t config/clients/new admin/reassign_partitions \
        admin/delete_topics/.data config/changes/config_change_ .state/admin/topics .state/admin/create_topics; do
        for text in '{"version":1' '' '\n' ' \r\n\n'; do
            # A file of .state refuses a blank write at once, so that it is no lost write.
            [[ $file != .state/* || $text != *'\n' ]] || continue
            bash -c 'printf "$1" >"$0"' $file "$text"
            is "$(lost_paths)" "/${file%/.data}" "after '$text'"
            echo none >.state/lost_writes
        done
    done
    is "$(<.state/settled)" "$zxid" 'the last zxid'
}

@test "a written private file is listed until it is renamed or removed, but no swap or backup file is" {
    remount_with -o guard
    cd "$M"
    local first second name
    first=$(mktemp config/topics/t.XXXXXX) second=$(mktemp brokers/topics/t/.data.XXXXXX)
    is "$(lost_paths)" '' 'before a write'
    for name in "$first" "$second" config/topics/{t.tmp,t~,.t.swp,.t.swo,'#t#'}; do echo flush.ms=5 >"$name"; done
    sed -i.bak~ s/-1/7/ config/topics/t
    is "$(lost_paths | xargs -n 1 | sort)" "$(printf '/%s\n' "$first" "$second" config/topics/t.tmp | sort)"
    mv "$first" config/topics/t
    rm "$second"
    is "$(lost_paths) $(field config/topics/t .config)" '/config/topics/t.tmp {"flush.ms":"5"}'
    echo none >.state/lost_writes
    is "$(lost_paths)" ''
}

@test "--run fails if its command leaves a written private file" {
    cd /
    stop_kafkafs
    local writes='file=$(mktemp config/topics/t.XXXXXX); echo flush.ms=5 >"$file"'
    run -1 "$KAFKAFS" --run "$C" -- sh -c "$writes"
    [[ $output == *'lost write: /config/topics/t.'*'was not renamed'* ]]
    run -0 "$KAFKAFS" --run "$C" -- sh -c "$writes"'; rm "$file"'
}

@test "a failure that the command sees, and a valid write, are not listed" {
    refused "$EINVAL" put_line config/topics/t retention.ms=soon
    refused "$ENOENT" put_line config/topics/typo retention.ms=5
    has_rust_coreutils || refused "$EINVAL" touch brokers/topics/new # Rust's only creates the file, which is a lost write.
    printf '\n\nsegment.ms=900000' >config/topics/t
    : >>config/topics/t
    : >note
    is "$(lost_paths)" ''
}

@test "a blank value does not replace a config by a rename or behind a byte order mark, but does with -o raw" {
    refused "$EINVAL" sed -i 's/.*//' config/topics/t
    refused "$EINVAL" put config/topics/t $'\xef\xbb\xbf\r\n'
    is "$(field config/topics/t .config)" '{"retention.ms":"-1"}'
    remount_with -o raw
    echo >config/topics/t
    is "$(lost_paths)$(<config/topics/t)" ''
}

@test "the lines of several writers stay until the file is cleared" {
    printf retention.ms=5 >config/topics/typo
    bash -c 'printf sleeping >.state/brokers/2/state'
    is "$(lost_paths)" '/config/topics/typo /.state/brokers/2/state'
    grep 'typo: topic typo does not exist' .state/lost_writes
    refused "$EINVAL" put_line .state/lost_writes all
    [ -s .state/lost_writes ]
    echo none >.state/lost_writes
    [ ! -s .state/lost_writes ]
    : >config/topics/t
    is "$(lost_paths)" /config/topics/t
}

@test "a topic's directory is listed until it becomes a topic or is removed" {
    mkdir brokers/topics/{filled,removed,deleted,cleared}
    put_line brokers/topics/none '{"version":1,"partitions":{}}'
    python3 -c 'import os; [os.makedirs(f"brokers/topics/gap/partitions/{p}") for p in (0, 2)]'
    is "$(lost_paths)" "$(echo /brokers/topics/{cleared,deleted,filled,gap,none,removed})"
    put_line brokers/topics/filled/.data '{"partitions":1}'
    rmdir brokers/topics/{removed,gap/partitions/2}
    mkdir admin/delete_topics/{deleted,none}
    is "$(lost_paths)" /brokers/topics/cleared
    echo none >.state/lost_writes
    is "$(lost_paths)" ''
}

@test "--run fails for a lost write, unless the command has cleared the file" {
    cd / && stop_kafkafs
    run -1 "$KAFKAFS" --run "$C" -- sh -c 'echo "$UNSET" >config/topics/t; mkdir brokers/topics/bare'
    [[ $output == *'lost write: /config/topics/t: an empty value'*'lost write: /brokers/topics/bare: '* ]]
    run -0 "$KAFKAFS" --run "$C" -- sh -c 'echo "$UNSET" >config/topics/t; echo none >.state/lost_writes'
}
