# --check SOURCE and .state/check: what is wrong in a cluster's metadata. The rules have their trees in tests/unit/check_rules.txt.
load ../../lib/mount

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
    run -0 "$KAFKAFS" --check "$C"
    [[ $output == *"nothing found in 3 brokers, 1 topic, 2 partitions, "* ]]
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
    is "${lines[0]}" 'error quota-text /config/users/anna: consumer_byte_rate "10MB" is not a number; brokers fail at their next start, and a migration crashes the KRaft controller'
    is "${lines[1]}" '      # fill in the intended NUMBER, in bytes per second'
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
    [[ $stderr == *"$W/accepted: line 1: expected RULE PATH"* ]]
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
    [[ $stderr == *"the dump is truncated"* ]]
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

# repair_of RULE < REPORT
repair_of() {
    awk -v rule="$1" '/^[^ ]/ { wanted = $2 == rule } wanted && sub(/^ +/, "")'
}

# commands_of REPAIR: what a user pastes: the commands, also those behind a #, with the placeholders filled in.
commands_of() {
    local id=c1Xy7gWSTxKJ1mR0yv0q9Q
    local acl='{"version":1,"acls":[{"principal":"User:anna","permissionType":"Allow","operation":"Read","host":"*"}]}'
    sed -E -e 's/^# check again, and follow the steps.*/rm controller/' \
        -e 's/^# (.*: )?((rm|rmdir|mkdir|echo|printf|sed|cat|vi|grep -r) |plan=)/\2/; /^#/d' \
        -e "s/^(TOPIC_)?ID=\$/&$id/; s/\"TOPIC_ID\"/\"$id\"/; s/(LEADER|EPOCH|BROKERS)=/&1/g" \
        -e 's/"NUMBER"/"0"/; s/policy=VALUE/policy=compact/; s/(threads.*)VALUE/\12/; s/NUMBER|VALUE/100000/' \
        -e "s/^vi /sed -i '1c $acl' /" <<<"$1"
}

paste_into_mount() {
    (cd "$M" && bash -e <<<"${1// && /$'\n'}" >/dev/null) || fail "$1: $(tail -n 1 "$M/.state/errors")"
}

# try_repair RULE [OPTIONS]: repairs the rule's tree in a guarded mount, by default with the option that the repair names.
try_repair() {
    local rule=$1 repair commands options=guard brokers=() C=$W/$1-${2-} M=$W/$1-${2-}.mnt status=0
    tree "$rule" >"$C.dump"
    repair=$("$KAFKAFS" --check "$C.dump" | repair_of "$rule")
    commands=$(commands_of "$repair")
    [ -n "$commands" ] || return 0
    # Only a KRaft cluster has fenced brokers to unregister, so tests/live tries this repair.
    [ "$rule" != broker-fenced-unused ] || return 0
    # This repair is an election, which a new mount has had already. by_hand.bats tries it.
    [ "$rule" != delete-state-missing ] || return 0
    [[ ! $repair =~ -o\ (raw|noguard) ]] || options+=,${BASH_REMATCH[1]}
    # Requests need a controller. Elsewhere it would repair the damage itself, or fail on it.
    case $rule in
    *-retired | *-to-dead | topic-name-* | topic-replicas-empty | delete-reassigning | state-partitions-missing)
        brokers=(--brokers=1) ;;
    esac
    mkdir "$C" "$M"
    "$KAFKAFS" --load "$C" <"$C.dump" && "$KAFKAFS" -o "${2-$options}" "${brokers[@]}" "$C" "$M" 3>&- 4>&- || return
    repair_removes "$rule" "$commands" && echo "repaired $rule" || status=1
    umount "$M"
    return $status
}

# repair_removes RULE COMMANDS
repair_removes() {
    local rule=${1/delete-reassigning/delete-stuck} # the move's new broker is not hosted
    settle
    # The first controller has already created missing states.
    [[ $(<"$M/.state/check") == *" $rule /"* || $rule == state-partitions-missing ]] || fail "$rule: not reported" || return
    paste_into_mount "$2" || fail "$rule: refused" || return
    settle
    # These two only show what to write down.
    [[ $(<"$M/.state/check") != *" $rule /"* || $rule == topic-config-orphan || $rule == acl-name-slash-parent ]] ||
        fail "$rule: still reported after: $2"
}

try_all_repairs() {
    local rule status=0
    for rule in $("$TREE"); do
        try_repair "$rule" || status=1
    done
    return $status
}

# bats test_tags=slow
@test "every repair works in a guarded mount, with the option that it names" {
    run try_all_repairs
    [ "$status" = 0 ] || fail "$(grep -v ^repaired <<<"$output")"
    [ "$(grep -c ^repaired <<<"$output")" -ge 115 ]
}

@test "control: a repair fails without its option, and another command leaves the finding" {
    refused "state-isr-empty: refused" try_repair state-isr-empty guard
    refused "delete-stuck: refused" try_repair delete-reassigning guard
    commands_of() { echo true; }
    refused "quota-text: still reported" try_repair quota-text
}

@test "a raw mount validates nothing, so the shell stops a state repair with an unfilled placeholder" {
    local rule
    for rule in state-null state-leader-stranger state-leader-epoch-max; do
        tree "$rule" | "$KAFKAFS" --check - | repair_of "$rule" >"$W/repair"
        (cd "$W" && refused "parameter null or not set" bash repair)
    done
}

@test "one drain plan retires a broker from all topics" {
    local t commands
    start_kafkafs -o guard
    for t in a b c; do topic $t '{"0":[1,3],"1":[3,2]}'; done
    settle
    kill_broker 3
    commands=$(commands_of "$(repair_of topic-replica-retired <"$M/.state/check")" | sort -u)
    is "$commands" "cat .state/plans/drain/3 > admin/reassign_partitions"
    repair_removes topic-replica-retired "$commands"
    is "$(assigned c 0) $(assigned c 1)" "1,2 1,2"
}

@test "a partition on two retired brokers gets a plan that replaces both" {
    local commands
    start_kafkafs -o guard
    topic t '{"0":[1,7,8]}'
    settle
    commands=$(commands_of "$(repair_of topic-replica-retired <"$M/.state/check")")
    repair_removes topic-replica-retired "${commands/BROKER,BROKER/2,3}"
    is "$(assigned t 0)" 1,2,3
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

# bats test_tags=slow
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
