# Stored values that Kafka reads and kafkafs does not.
load ../../lib/mount

# findings SOURCE: LEVEL and PATH of each such finding.
findings() {
    "$KAFKAFS" --check "$1" | sed -n 's/ value-foreign-form \([^:]*\):.*/ \1/p' | xargs
}

@test "the check reports each kind of value, as an error if the hosted cluster ignores it" {
    local path edit
    topic t '{"0":[1]}'
    echo flush.ms=5 >>"$M/config/topics/t"
    mkdir -p "$M/config/users/anna/clients"
    echo producer_byte_rate=9000 >>"$M/config/users/anna/clients/app"
    stop_kafkafs
    "$KAFKAFS" --dump "$C" >"$W/dump"
    is "$(findings "$W/dump") $(findings "$C")" ' '
    while read -r path edit; do
        sed "\\|^$path |$edit" "$W/dump" >"$W/edited"
        is "$(findings "$W/edited")" "note $path" "$edit"
        rm -r "$C/metadata"
        "$KAFKAFS" --load "$C" <"$W/edited"
        is "$(findings "$C")" "error $path" "$edit"
    done <<'END'
/brokers/topics/t s/$/ and more/
/brokers/topics/t s/"0":/"00":/
/brokers/topics/t/partitions/0/state s/}$/,"leader":1}/
/config/topics/t s/data=/data=\xef\xbb\xbf/
/config/users/anna/clients/app s/$/}/
/cluster/id s/}$/,"version":"1"}/
END
}

@test "a value that Kafka does not read either has only its own finding" {
    topic t '{"0":[1]}'
    stop_kafkafs
    "$KAFKAFS" --dump "$C" | sed '\|/0/state |s/"isr":\[1\]/"isr":["1"]/' >"$W/edited"
    run -1 "$KAFKAFS" --check "$W/edited"
    [[ $output == *state-isr-strings* && $output != *value-foreign-form* ]]
}
