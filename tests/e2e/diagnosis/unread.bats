# --check never calls healthy what it could not read, and no input can use up the memory.
load ../../lib/mount

setup() {
    new_cluster
    start_kafkafs
    topic t '{"0":[1,2],"1":[2,3]}'
    settle
    stop_kafkafs
    "$KAFKAFS" --dump "$C" >"$W/dump"
}

# incomplete CAUSE COMMAND...: status 2 and the cause, in both forms of the report.
incomplete() {
    run -2 --separate-stderr "${@:2}"
    [[ ${stderr-} == *"$1"* && $output != *"nothing found"* && $output == *"not checked: "* ]]
    run -2 --separate-stderr "${@:2}" --json
    is "$(jq .incomplete <<<"$output")" true
}

without_override() {
    if [ "$EUID" = 0 ]; then setpriv --bounding-set=-dac_override,-dac_read_search --inh-caps=-all "$@"; else "$@"; fi
}

@test "control: a complete check does not say incomplete" {
    run -0 without_override "$KAFKAFS" --check "$C" --json
    is "$(jq .incomplete <<<"$output")" null
}

@test "an unusable broker file is named" {
    echo 'num.partitions=3 # as agreed' >>"$C/server-3.properties"
    incomplete 'server-3.properties: num.partitions' "$KAFKAFS" --check "$C"
    refused 'server-3.properties: num.partitions' "$KAFKAFS" --clone "$C" "$W/clone"
    [ ! -e "$W/clone" ]
}

@test "a second file of one broker is named, but not the same file twice" {
    run -0 "$KAFKAFS" --check "$C" -b "$C/server-3.properties"
    cp "$C/server-3.properties" "$C/server-4.properties"
    incomplete 'server-4.properties: broker.id 3 is already' "$KAFKAFS" --check "$C"
}

@test "a dump with a damaged line is incomplete" {
    echo '/a czxid=x' >>"$W/dump"
    incomplete 'not a number' "$KAFKAFS" --check "$W/dump"
}

@test ".state/check of a damaged dump, or of one without a cluster, is incomplete" {
    { cat "$W/dump" && echo '/a czxid=x'; } >"$W/damaged"
    printf '/\n/app\n' >"$W/other"
    for source in "$W/damaged" "$W/other" "$W/dump"; do
        C=$source start_kafkafs
        tail -n 1 "$M/.state/check" | sed 's/ in .*//' >>"$W/verdicts"
        stop_kafkafs
    done
    is "$(paste -sd, "$W/verdicts")" 'incomplete: no finding,incomplete: no finding,nothing found'
}

@test "a forbidden log dir or replica is named, and a missing log dir is listed" {
    for path in "$D/2/t-0" "$D/2"; do
        chmod 0 "$path"
        incomplete 'Permission denied' without_override "$KAFKAFS" --check "$W/dump" -b "$C/server-2.properties"
        chmod 755 "$path"
    done
    mv "$D/2" "$D/moved"
    run -0 "$KAFKAFS" --check "$W/dump" -b "$C/server-2.properties"
    [[ $output == *"not checked: log dir $D/2 (it does not exist)"* ]]
}

@test "endless and huge input is refused with its limit" {
    truncate -s 4G "$W/huge"
    for file in /dev/zero "$W/huge"; do
        refused 'limit of 16 MiB' "$KAFKAFS" --check "$W/dump" -b "$file"
        refused 'limit of 64 MiB' "$KAFKAFS" --check "$W/dump" --ignore="$file"
        refused 'limit of 16 MiB' "$KAFKAFS" --dump kafka://127.0.0.1:1 --command-config="$file"
    done
    refused 'line 1: longer than the limit of 65 MiB' "$KAFKAFS" --load "$W/new" </dev/zero
    refused 'limit of 2 GiB' "$KAFKAFS" --load "$W/new" <"$W/huge"
    echo "log.dirs=$(seq -s, 1001)" >"$W/many.properties"
    refused 'limit of 1000 log dirs' "$KAFKAFS" --check "$W/dump" -b "$W/many.properties"
}
