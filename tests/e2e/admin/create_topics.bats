# .state/admin/create_topics. H is a hosted cluster, and M mounts it as kafka:// through a proxy that counts requests.
load ../../lib/mount
load ../../lib/proxy
load ../../lib/held

FILE=.state/admin/create_topics

setup() {
    new_cluster
    start_hosted
    M=$H topic old.one '{"0":[1]}'
    cat "$H/.state/settled"
    start_proxy
}
create() { echo "{\"version\":1,\"topics\":{$1}}" >$FILE; }
topics() { find "$H/brokers/topics" -mindepth 1 -maxdepth 1 | wc -l; }

@test "all topics are created, or none" {
    local root errno entry why n=1
    start_kafkafs -o write,refresh=0
    for root in "$H" "$M"; do
        cd "$root"
        while IFS='|' read -r errno entry why; do
            refused "${!errno}" create "\"good\":{\"partitions\":1},\"a.b\":{\"partitions\":1},$entry"
            M=$root reason "$why"
        done <<'END'
EEXIST|"old.one":{"partitions":1}|old.one: the topic already exists
EEXIST|"old_one":{"partitions":1}|collides with topic old.one
EINVAL|"a_b":{"partitions":1}|a_b collides with a.b
EINVAL|"good":{"partitions":2}|good
EINVAL|"a/b":{"partitions":1}|topic "a/b"
EINVAL|"bad":{"partitions":{"0":[1]}}|topic "bad": partitions: 
EINVAL|"bad":{"replication_factor":1}|a number of partitions
EINVAL|"bad":{"partitions":1,"replicas":2}|"replicas" is not supported
EINVAL|"bad":{"partitions":1,"replication_factor":9}|bad: 
EINVAL|"bad":{"partitions":1,"config":{"retention.ms":"soon"}}|bad: 
END
        is "$(topics)" $n
        jq -n --arg n $n '{topics: [range(20) | {key: "t\($n)-\(.)", value: {partitions: 2, config: {"retention.ms": "-1"}}}]
            | from_entries}' | dd bs=100 of=$FILE
        is "$(field "brokers/topics/t$n-19/.data" '.partitions | length') $(field "$H/config/topics/t$n-0" .config[])" "2 -1"
        n=$((n + 20))
    done
    is "$(topics)" 41
    is "$(grep -c 'mkdir admin/delete_topics/t21-' .state/undo)" 20
}

@test "a batch is validated once, sent once, and recorded by name" {
    start_kafkafs -o write,refresh=0
    cd "$M"
    create '"a":{"partitions":1},"b":{"partitions":1},"c":{"partitions":1}'
    is "$(grep -cx CreateTopics "$P/requests")" 2
    refused "$EINVAL" eval "echo '{\"topics\":{\"d\":{\"partitions\":1}}' | exact_dd >$FILE"
    until_says '*is incomplete*' reasons .
    grep -F "changed /$FILE (a, b, c)" .state/events
    is "$(topics)" 4
}

@test "a topic that exists refuses the batch before the cluster validates it" {
    start_kafkafs -o write,refresh=0
    cd "$M"
    refused "$EEXIST" create '"a":{"partitions":1},"old.one":{"partitions":1},"old_one":{"partitions":1}'
    reason 'topic old.one: the topic already exists; topic old_one: '
    run -1 grep -x CreateTopics "$P/requests"
}

@test "new topics need no config notification" {
    cd "$H"
    local before
    before=$(getfattr --only-values -n user.zk.cversion config/changes)
    create '"a":{"partitions":1,"config":{"flush.ms":"7"}},"b":{"partitions":1,"config":{"flush.ms":"7"}}'
    is "$(getfattr --only-values -n user.zk.cversion config/changes)" "$before"
}

@test "-o confirm=all holds the document as a whole" {
    start_kafkafs -o confirm=all,refresh=0
    cd "$M"
    held "$FILE: creates 2 topics; a: creates topic a with 1 partition; b: creates topic b with 2 partitions" \
        "create '\"a\":{\"partitions\":1},\"b\":{\"partitions\":2}'"
    is "$(topics)" 1
    confirm "$ID"
    is "$(topics)" 3
}

@test "a batch that needs more than 10,000 metadata records is split" {
    start_kafkafs -o confirm=all,refresh=0
    cd "$M"
    held '*' "create '\"a\":{\"partitions\":4999},\"b\":{\"partitions\":4999}'"
    is "$(grep -cx CreateTopics "$P/requests")" 1
    held '*' "create '\"c\":{\"partitions\":4999},\"d\":{\"partitions\":5000}'"
    is "$(grep -cx CreateTopics "$P/requests")" 3
}
