# --check SOURCE and .state/check: what is wrong in a cluster's metadata. The rules have their trees in tests/unit/check_rules.txt.
load ../lib/mount

setup() {
    new_cluster
    TREE=$(dirname "$(realpath "$KAFKAFS")")/tests/unit/check_tree
}

# tree [RULE]: a text that trips the rule; without one, a sound cluster with a quota that is no number.
tree() {
    "$TREE" "${1-}"
}

@test "a cluster that has run is sound: directory, text, stdin, and while it is mounted" {
    start_kafkafs
    topic t '{"0":[1,2],"1":[3]}'
    echo retention.ms=60000 >>"$M/config/topics/t"
    settle
    [[ $(cat "$M/.state/check") == *"nothing found in 3 brokers, 1 topic, 2 partitions, "* ]]
    # in use, and said so
    run -2 --separate-stderr "$KAFKAFS" --check "$C"
    is "$output${#stderr_lines[@]}" 1
    stop_kafkafs
    run -0 "$KAFKAFS" --check "$C"
    [[ $output == *"nothing found in "* ]]
    "$KAFKAFS" --dump "$C" >"$W/dump"
    run -0 "$KAFKAFS" --check "$W/dump"
    run -0 "$KAFKAFS" --check - <"$W/dump"
    [[ $output == *"nothing found in 3 brokers, 1 topic, 2 partitions, "* ]]
}

@test "a finding has level, rule, path, words and a cure; the level decides the status" {
    tree quota-text >"$W/dump"
    run -1 "$KAFKAFS" --check "$W/dump"
    is "${lines[0]}" 'error quota-text /config/users/anna: consumer_byte_rate "10MB" is not a number; brokers end at their next start, and the KRaft controller dies while it migrates'
    is "${lines[1]}" '      # which number was meant, in bytes a second?'
    is "${lines[2]}" '      echo consumer_byte_rate=NUMBER >> config/users/anna/.data'
    [[ ${lines[-1]} == "1 error in 1 broker, "* ]]
    run -0 "$KAFKAFS" --check --fail-on=kraft "$W/dump"
    run -1 "$KAFKAFS" --check --fail-on=note,error "$W/dump"
    run -2 "$KAFKAFS" --check --fail-on=warning "$W/dump"
    tree quota-negative >"$W/dump"
    run -1 "$KAFKAFS" --check "$W/dump"
    run -0 "$KAFKAFS" --check --fail-on=error "$W/dump"
    tree topic-config-orphan >"$W/dump"
    run -0 "$KAFKAFS" --check "$W/dump"
    [[ ${lines[0]} == "note topic-config-orphan /config/topics/gone: "* ]]
}

@test "accepted findings" {
    tree quota-text >"$W/dump"
    printf '%s\n' '# asked on Monday' 'quota-text /config/users/anna' >"$W/accepted"
    run -0 "$KAFKAFS" --check --ignore="$W/accepted" "$W/dump"
    [[ $output == *"nothing found (and 1 accepted) in "* ]]
    echo quota-text >"$W/accepted"
    run -2 --separate-stderr "$KAFKAFS" --check --ignore="$W/accepted" "$W/dump"
    [[ $stderr == *"$W/accepted: line 1: RULE PATH is wanted"* ]]
    run -2 "$KAFKAFS" --check --ignore="$W/none" "$W/dump"
}

@test "for programs" {
    tree quota-text >"$W/dump"
    run -1 "$KAFKAFS" --check --json "$W/dump"
    is "$(jq -r '.findings[] | [.level, .rule, .path, (.cure | length)] | @tsv' <<<"$output")" $'error\tquota-text\t/config/users/anna\t2'
    is "$(jq -c '[.error, .kraft, .note, .accepted]' <<<"$output")" "[1,0,0,0]"
}

@test "what cannot be read: status 2, and the rest is looked at all the same" {
    tree quota-text >"$W/dump"
    head -c -20 "$W/dump" >"$W/cut"
    run -2 --separate-stderr "$KAFKAFS" --check "$W/cut"
    [[ $output == *"error quota-text /config/users/anna: "* ]]
    [[ $stderr == *"the text has been cut"* ]]
    for source in "$W/none" "$W" zk://localhost:2181 /dev/null; do
        run -2 --separate-stderr "$KAFKAFS" --check "$source"
        is "$output${#stderr_lines[@]}" 1 "$source"
    done
    run -2 --separate-stderr "$KAFKAFS" --check - <<<"no dump"
    head -c 100000 /dev/urandom >"$W/noise"
    run -2 "$KAFKAFS" --check "$W/noise"
}

@test "a damaged store: the damage, and what can be read" {
    tree quota-text >"$W/dump"
    rm "$C"/*.properties
    "$KAFKAFS" --load "$C" <"$W/dump"
    store=$C/metadata/data.mdb
    for at in $(grep -abo 'retention.ms' "$store" | cut -d: -f1); do
        printf 'X' | dd of="$store" bs=1 seek="$at" conv=notrunc status=none
    done
    run -1 "$KAFKAFS" --check --fail-on=note "$C"
    [[ $output == *"error store-damaged /config/topics/good: "* ]]
    [[ $output == *"error quota-text /config/users/anna: "* ]]
}

@test "log dirs say what the tree has lost" {
    start_kafkafs
    topic t '{"0":[1]}'
    settle
    id=$(field "$M/brokers/topics/t/.data" .topic_id)
    stop_kafkafs
    "$KAFKAFS" --dump "$C" | sed '/^\/brokers\/topics\/t /s/"topic_id":"[^"]*",*//' >"$W/dump"
    topic_of_another=$(tree | grep '^/brokers/topics/keep')
    sed -i "/^\/brokers\/topics\/t /i ${topic_of_another%%$'\n'*}" "$W/dump"
    run -1 "$KAFKAFS" --check "$W/dump"
    [[ $output == *"error topic-id-missing /brokers/topics/t: "*TOPIC_ID* ]]
    run -1 "$KAFKAFS" --check -b "$C/server-1.properties" "$W/dump"
    [[ $output == *"error topic-id-missing /brokers/topics/t: "*"\"topic_id\":\"$id\""* ]]
    run -2 "$KAFKAFS" --check -b "$C/none.properties" "$W/dump"
}

@test "cures without a gap can be pasted, and then the finding is gone" {
    local rule cure options tried=0
    rm "$C"/*.properties
    for rule in $("$TREE"); do
        tree "$rule" >"$W/dump"
        cure=$("$KAFKAFS" --check --json "$W/dump" | jq -r ".findings[] | select(.rule == \"$rule\") | .cure[]")
        # a command, and no word in capitals to be replaced
        grep -q '^[^#]' <<<"$cure" && ! grep -v '^#' <<<"$cure" | grep -qE '[A-Z_]{5,}|[$][{]' || continue
        options=(); [[ $cure != *"-o raw"* ]] || options=(-o raw)
        rm -rf "$C/metadata"
        "$KAFKAFS" --load "$C" <"$W/dump"
        "$KAFKAFS" "${options[@]}" "$C" "$M" 3>&- 4>&-
        [[ $(cat "$M/.state/check") == *" $rule "* ]] || [[ $rule == topic-reassigning-to-dead ]] || fail "$rule: not found after --load"
        (cd "$M" && bash -e <<<"$cure") || fail "$rule: $(tail -n 1 "$M/.state/errors")"
        run -0 cat "$M/.state/check"
        [[ $output != *" $rule "* ]] || fail "$rule: still there after: $cure"
        umount "$M"
        tried=$((tried + 1))
    done
    [ $tried -ge 30 ]
}

@test "a list that names no brokers gets a gap, and the others stay as they are" {
    rm "$C"/*.properties
    tree topic-replicas-strings | sed 's/"0":\["1"\]/"0":null/' >"$W/dump"
    cure=$("$KAFKAFS" --check --json "$W/dump" | jq -r '.findings[] | select(.rule == "topic-replicas-strings") | .cure[]')
    [[ $cure == *'"partitions":{"0":[BROKERS],"1":[1]}'* ]] || fail "$cure"
    "$KAFKAFS" --load "$C" <"$W/dump"
    "$KAFKAFS" "$C" "$M" 3>&- 4>&-
    (cd "$M" && refused "$EINVAL" bash -e <<<"$cure" && bash -e <<<"${cure//BROKERS/1}")
    run -0 cat "$M/.state/check"
    [[ $output != *" topic-replicas-strings "* ]]
    umount "$M"
}

@test "a gap that is not filled is refused" {
    local rule
    rm "$C"/*.properties
    for rule in topic-id-missing topic-partition-not-number quota-text topic-config-bad-value state-null; do
        rm -rf "$C/metadata"
        tree "$rule" | "$KAFKAFS" --load "$C"
        "$KAFKAFS" "$C" "$M" 3>&- 4>&-
        run "$KAFKAFS" --check --json <(tree "$rule")
        cure=$(jq -r ".findings[] | select(.rule == \"$rule\") | .cure[]" <<<"$output")
        (cd "$M" && refused "" bash -e <<<"$cure") || fail "$rule: $cure"
        [[ $(cat "$M/.state/check") == *" $rule "* ]]
        umount "$M"
    done
}
