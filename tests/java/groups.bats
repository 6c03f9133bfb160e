# Kafka's tools for groups and offsets, on hosted brokers with staged messages.
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/mount
load ../lib/jvm

# tool CLASS ARGUMENT...: sets SAID to the output, with one space between its words and without the notes of jvm.py.
tool() {
    local status=0
    "$JVM" run "org.apache.kafka.tools.$1" --bootstrap-server "$(<.state/bootstrap)" "${@:2}" >"$W/said" 2>&1 || status=$?
    SAID=$(awk 'NF && !/^# / { $1 = $1; print }' "$W/said")
    [ "$status" != 77 ] || skip "${SAID#skipped: }"
    [ "$status" = 0 ] || fail "$* ended with $status: $SAID"
}
# Its own limit of 5 seconds is too short for a busy machine.
groups_tool() { tool consumer.group.ConsumerGroupCommand --timeout 60000 "$@"; }
said() { grep -qxF -- "$1" <<<"$SAID" || fail "no line '$1' in: $SAID"; }

tools_work() {
    cd "$M" || return
    topic orders '{"0":[1,2],"1":[2,3]}'
    settle
    echo 'orders * 20 500 2020-12-01T00:00:00Z' >.state/topics/orders/offsets
    mkdir .state/groups/{billing,retired}
    echo 'orders * 100' | tee .state/groups/{billing,retired}/offsets >/dev/null
    mkdir -p consumers/active/{ids,owners/orders}
    echo '{"version":1,"subscription":{"orders":1}}' >consumers/active/ids/app
    put consumers/active/owners/orders/1 app-0

    groups_tool --list
    is "$(sort <<<"$SAID" | xargs)" 'active billing retired'
    groups_tool --describe --all-groups
    said 'billing orders 1 100 500 400 - - -'
    said 'active orders 1 - 500 - app'
    groups_tool --reset-offsets --group billing --topic orders:0 --to-datetime 2020-11-01T00:00:00.000Z --execute
    is "$(cut -d' ' -f3 .state/groups/billing/offsets | xargs)" '20 100'
    groups_tool --delete-offsets --group billing --topic orders:1
    is "$(<.state/groups/billing/offsets)" 'orders 0 20 500 480'
    groups_tool --delete --group retired --group active
    [[ $SAID == *"'active' could not be deleted"*GroupNotEmptyException* ]] || fail "$SAID"
    is "$(echo consumers/*)" 'consumers/active consumers/billing'

    echo '{"version":1,"partitions":[{"topic":"orders","partition":1,"offset":300}]}' >"$W/records.json"
    tool DeleteRecordsCommand --offset-json-file "$W/records.json"
    said 'partition: orders-1 low_watermark: 300'
    tool GetOffsetShell --time earliest
    is "$SAID" $'orders:0:20\norders:1:300'
    is "$(ls brokers/topics) $(<.state/errors)" 'orders '
}

@test "the tools of Kafka 3.9.1 read and change groups and staged offsets" {
    KAFKA_TOOLS=3.9.1 tools_work
}

@test "so do those of Kafka 4.4.0" {
    KAFKA_TOOLS=4.4.0 tools_work
}
