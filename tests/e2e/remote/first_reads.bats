# --run on kafka:// starts its command before it has read the configs, quotas and ACLs.
# H is a hosted cluster, C its address behind the proxy whose faults are in P, and M a plain mount of C.
# bats file_tags=asan,tsan
# shellcheck disable=SC2016 # The commands are evaluated later.
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster "${AUTHORIZER[@]}" allow.everyone.if.no.acl.found=true
    start_hosted -o notify
    M=$H topic orders '{"0":[1,2]}'
    M=$H topic other '{"0":[2,3]}'
    M=$H settle
    other 'echo retention.ms=-1 >config/topics/orders; echo min.insync.replicas=2 >config/topics/other
        echo log.retention.ms=900000000 >config/brokers/\<default\>; echo producer_byte_rate=5 >config/clients/app
        mkdir -p config/users/anna kafka-acl/Topic; echo consumer_byte_rate=6 >config/users/anna/.data
        echo "Allow Read * User:anna" >>kafka-acl/Topic/secret; echo "orders 0 0 100 2026-01-01T00:00:00Z" >.state/topics/orders/offsets
        mkdir .state/groups/billing; echo "orders 0 40" >.state/groups/billing/offsets'
    start_proxy
    export H P PROXY XDG_STATE_HOME=$W/state
    cd "$W" || return
}

other() { (cd "$H" && eval "$1" && cat .state/settled >/dev/null); }
# first OPTIONS SCRIPT: without polls, nothing but the script makes the mount read.
first() { "$KAFKAFS" -o "refresh=0,$1" --run "$C" -- bash -c "$2"; }
sent() { grep -cx "$1" "$P/requests" || true; }
# described: the topics whose configs have been requested, and the requests for ACLs and quotas.
described() { cat "$P"/{requests,bytes.DescribeConfigs} | grep -aoE 'orders|other|Describe(Acls|ClientQuotas)' | LC_ALL=C sort -u | xargs; }
many_topics() {
    seq "$1" | jq -sc '{topics: map({key: "t\(.)", value: {partitions: 1, replication_factor: 1, config: {"flush.ms": "7"}}})
        | from_entries}' >"$H/.state/admin/create_topics"
    other true
}

first_reads() {
    cat <<'END'
cat config/topics/orders
cat config/topics/missing
stat -c '%s %a %F' config/topics/other kafka-acl config/users
test -s config/topics/orders
ls config config/topics
find . -maxdepth 3 -printf '%M %s %p\n' | sort -k3
cat config/brokers/\<default\>
cat config/users/anna/.data config/clients/app
cd kafka-acl/Topic && cat secret
getfattr -d config/topics/orders | grep -i version
find . -type f -size +0 | sort
grep -r . config kafka-acl kafka-acl-extended | sort
grep -cE '^.?/(config|kafka-acl)' .state/last
grep -v '^kafkafs_data_age' .state/metrics
cat .state/check
cat .state/admin/topics
cat .state/tables/acls
cat .state/tables/problems
cat .state/topics/orders/access
cat .state/partitions/at_min_isr
cat .state/plans/balance
cat .state/brokers/2/safe_to_stop
cat .state/brokers/1/quotas/anna/app
END
}

# Each of these is held or refused, so the cluster stays as it is.
first_writes() {
    cat <<'END'
echo retention.ms=7 >>config/topics/orders
echo -retention.ms >>config/topics/orders
echo '{"version":1,"config":{}}' >config/topics/other
sed -i s/-1/5/ config/topics/orders 2>/dev/null
rm config/topics/other
echo log.retention.ms=7 >>config/brokers/\<default\>
echo -producer_byte_rate >>config/clients/app
echo 'Deny Read * User:anna' >>kafka-acl/Topic/orders
mkdir admin/delete_topics/orders
echo '{"version":1,"topics":["orders","other"]}' >admin/delete_topics/.data
mkdir brokers/topics/orders/partitions/1
echo '{"partitions":1}' >brokers/topics/new
echo '{"topics":{"orders":{"partitions":1,"config":{"flush.ms":"7"}}}}' >.state/admin/create_topics
echo '{"topics":{"orders":{"partitions":1,"config":{}}}}' >.state/admin/topics
echo 'orders 0 50' >.state/admin/delete_records
echo 'orders 0 90' >.state/groups/billing/offsets
echo '{"version":1,"partitions":[{"topic":"other","partition":0,"replicas":[1]}]}' >admin/reassign_partitions
END
}

# outcome COMMAND: a script that prints all that the command says, its status, and its lines of .state/errors. A plain mount has
# already logged what it cannot read, so those lines are left out.
outcome() {
    printf '%s\n' 'lines() { grep -v ": cannot read " .state/errors; }; before=$(lines | wc -l)' "($1) 2>&1; echo \"status \$?\"" \
        'lines | tail -n "+$((before + 1))" | cut -d" " -f2- | sed -E "s/\b[0-9a-f]{6}\b/ID/g"; rm -f .state/held/*'
}
agrees_with_plain_mount() {
    local command count=0
    start_kafkafs -o write,confirm=all,refresh=0
    while read -r command; do
        is "$(first write,confirm=all "$(outcome "$command")" 2>/dev/null)" "$(cd "$M" && bash -c "$(outcome "$command")" 2>/dev/null)" "$command"
        count=$((count + 1))
    done < <("$@")
    [ $count -gt 15 ]
}
with_few_rights() {
    lack_cluster_permissions
    echo 31 | tee "$P"/error.Describe{Acls,ClientQuotas} >/dev/null
    echo 29 >"$P/error.DescribeConfigs"
}

# bats test_tags=slow
@test "each kind of first read gives what a plain mount gives" {
    agrees_with_plain_mount first_reads
    is "$(first ro 'cat config/topics/orders')" '{"version":1,"config":{"retention.ms":"-1"}}'
}

# bats test_tags=slow
@test "each kind of first write gets the guard and the preview of a plain mount" {
    agrees_with_plain_mount first_writes
    run -1 first write,confirm 'echo -retention.ms >>config/topics/orders'
    [[ $output == *'held as '*'retention.ms -1 -> 900000000 '* ]]
}

# bats test_tags=slow
@test "so do both for a user with few rights" {
    both() { first_reads && first_writes; }
    with_few_rights
    agrees_with_plain_mount both
}

@test "a refusal that a first reading meets is in .state/errors, and only the command's own error is printed" {
    with_few_rights
    run -0 first ro 'ls kafka-acl config/users >/dev/null 2>&1; cat config/topics/orders; grep -c "EACCES /kafka-acl:" .state/errors'
    is "$output" $'cat: config/topics/orders: Permission denied\n1'
}

@test "a short command reads only what it needs" {
    first ro 'ls . brokers/topics config/topics; cat .state/{source,README} brokers/topics/orders/partitions/0/state' >/dev/null
    is "$(described)" ''
    first write 'echo "orders 0 50" >.state/groups/billing/offsets; echo segment.ms=900000 >>config/topics/orders'
    is "$(described)" orders
    grep -q segment.ms "$H/config/topics/orders"

    start_kafkafs # This is the control: a mount without a command reads everything.
    is "$(described)" 'DescribeAcls DescribeClientQuotas orders other'
}

@test "the undo script of a first write restores the old value" {
    run -0 first write 'echo retention.ms=900000000 >>config/topics/orders'
    eval "${output##*To undo that: }"
    is "$(field "$H/config/topics/orders" '.config["retention.ms"]')" -1
}

@test "a walk shares its requests, and a script of writes reads only its own topics" {
    many_topics 300
    is "$(first ro 'grep -rl flush.ms config/topics | wc -l')" 300
    [ "$(sent DescribeConfigs)" -le 8 ]
    : >"$P/bytes.DescribeConfigs"
    first write 'for t in t1 t2 t3 t4 t5 t6; do echo flush.ms=8 >>config/topics/$t; done'
    is "$(grep -aoE 't[0-9]+' "$P/bytes.DescribeConfigs" | sort -u | xargs)" 't1 t2 t3 t4 t5 t6'
}

@test "a first reading is no change, but a later one is" {
    run -0 first write 'stamps() { stat -c "%n %y" . config config/topics; }
        before=$(stamps; cat .state/events)
        touch "$P/began"
        echo flush.ms=7 >>"$H/config/topics/orders"; echo "Allow Write * User:bob" >>"$H/kafka-acl/Topic/secret"
        cat "$H/.state/settled" >/dev/null
        grep -rl -e flush.ms -e User:bob config kafka-acl
        find config kafka-acl kafka-acl-extended -newer "$P/began"
        diff <(echo "$before") <(stamps; cat .state/events)
        echo flush.ms=8 >>"$H/config/topics/other"; cat "$H/.state/settled" .state/settled >/dev/null
        find config -newer "$P/began"; grep -o "configuration of.*" .state/events'
    is "$(xargs <<<"$output")" 'config/topics/orders kafka-acl/Topic/secret config/topics/other configuration of topics/other: flush.ms'
}

@test "writing back an older copy warns of the reverted change, and a first write does not" {
    run -0 first write 'echo flush.ms=7 >>"$H/config/topics/orders"; cat "$H/.state/settled" >/dev/null
        echo "{\"version\":1,\"config\":{\"retention.ms\":\"-1\"}}" >config/topics/orders'
    [[ $output != *reverts* ]]
    run -0 first write 'cat config/topics/orders >"$P/copy"
        echo flush.ms=7 >>"$H/config/topics/orders"; cat "$H/.state/settled" >/dev/null
        cat "$P/copy" >config/topics/orders'
    [[ $output == *'this reverts flush.ms'* ]]
}

@test "a list of deletions reads no settings, and its topics are gone when the write returns" {
    run -0 first write 'echo "{\"version\":1,\"topics\":[\"orders\",\"other\"]}" >admin/delete_topics/.data
        test ! -e brokers/topics/orders && test ! -e brokers/topics/other && test ! -e config/topics/other'
    is "$(sent DeleteTopics) $(sent DescribeAcls) $(sent DescribeClientQuotas)" '1 0 0'
    run -1 grep -aE 'orders|other' "$P/bytes.DescribeConfigs"
}

@test "a topic that is deleted before its first reading has no file" {
    run -1 first ro 'mkdir "$H/admin/delete_topics/other"; cat "$H/.state/settled" >/dev/null
        ls config/topics; cat config/topics/other; cat config/topics/orders; ls config/topics | grep other'
    is "$output" "orders"$'\nother\n'"cat: config/topics/other: $ENOENT"$'\n{"version":1,"config":{"retention.ms":"-1"}}'
}

@test "a topic that appears later comes with its config" {
    run -0 first ro 'echo "{\"partitions\":1,\"config\":{\"flush.ms\":\"7\"}}" >"$H/brokers/topics/late"; cat "$H/.state/settled" >/dev/null
        cat .state/plans/balance >/dev/null; cat config/topics/late' # A plan polls the topics.
    is "$output" '{"version":1,"config":{"flush.ms":"7"}}'
}

@test "the first regular poll reads everything, and the tree then outlasts the broker" {
    many_topics 250
    run -0 timeout 60 "$KAFKAFS" -o refresh=0.2 --run "$C" -- bash -c 'until grep -aq t99 "$P/bytes.DescribeConfigs"; do sleep 0.05; done 2>/dev/null
        polls() { grep -cx Metadata "$P/requests"; }; seen=$(polls); until [ "$(polls)" -gt $((seen + 3)) ]; do sleep 0.05; done
        echo >"$P/forbid.ApiVersions"; { grep -rl flush.ms config/topics | wc -l; ls kafka-acl/Topic; } 2>"$P/errors"'
    is "$(grep -v ^kafkafs: <<<"$output" | xargs)" '250 secret'
}

@test "a first request waits for longer than the open of an outdated file, and others go on meanwhile" {
    run -0 first ro 'touch "$P"/held.Describe{Configs,Acls}; : >"$P/requests"
        stat -c %s config/topics/orders & ls kafka-acl/Topic &
        until grep -qxE "Describe(Configs|Acls)" "$P/requests"; do sleep 0.01; done
        cat .state/source brokers/ids/1 >/dev/null; ls brokers/topics >/dev/null
        sleep 2.5; echo released; rm "$P"/held.*; wait'
    is "${lines[0]}" released
    is "$(sort <<<"$output" | xargs)" '45 released secret'
}

# bats test_tags=slow
@test "a first request outwaits a broker that is silent for longer than a small request may take" {
    export -f pause
    run -0 first ro 'pause "$PROXY"; cat config/topics/orders &
        until grep -q disconnected .state/events; do sleep 0.1; done; kill -CONT "$PROXY"; wait $!'
    is "${lines[-1]}" '{"version":1,"config":{"retention.ms":"-1"}}'
}

@test "without a broker, each kind of first request fails, and none shows an empty or missing file" {
    local command
    for command in 'cat config/topics/orders' 'stat config/topics/orders' 'ls -l config/topics' 'ls kafka-acl' 'cat kafka-acl/Topic/secret' \
        'cat config/users/anna/.data' 'ls config/brokers' 'cat .state/last' 'cat .state/check' 'cat .state/tables/acls' \
        'echo flush.ms=7 >>config/topics/orders' 'mkdir admin/delete_topics/orders'; do
        rm -f "$P"/forbid.*
        run first write "touch \"\$P\"/forbid.{ApiVersions,Metadata}; $command"
        [ "$status" != 0 ] || fail "$command has succeeded: $output"
        names_error "$output" 'timed out' || fail "$command: $output"
    done
    [ -d "$H/brokers/topics/orders" ]
}

@test "a request succeeds again when the broker is back, and the metrics tell of the outage" {
    run -0 first ro 'touch "$P"/forbid.{ApiVersions,Metadata}; cat config/topics/orders || grep "^kafkafs_up" .state/metrics
        rm "$P"/forbid.*; until cat config/topics/orders; do sleep 0.1; done; ls kafka-acl/Topic'
    [[ $output == *'kafkafs_up 0'*'"retention.ms":"-1"'*secret ]]
}

@test "a proxy that forbids the requests for ACLs and quotas stops nothing else" {
    touch "$P"/forbid.Describe{Acls,ClientQuotas}
    run -0 first write 'ls -l . config >/dev/null && ! ls kafka-acl && echo "orders 0 10" >.state/admin/delete_records'
    is "$(cut -d' ' -f3 "$H/.state/topics/orders/offsets")" 10
}

@test "a poll that the end of the command cuts short is not reported" {
    run -0 "$KAFKAFS" -o refresh=0.1 --run "$C" -- bash -c 'touch "$P/held.DescribeConfigs"; : >"$P/requests"
        until grep -qx DescribeConfigs "$P/requests"; do sleep 0.01; done'
    is "$output" ''
    rm "$P/held.DescribeConfigs"
}
