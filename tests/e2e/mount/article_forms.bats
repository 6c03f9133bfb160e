# Paths and JSON as articles on Kafka's znodes print them. Each works, or its reason says what does.
load ../../lib/mount

setup() {
    new_cluster
    start_kafkafs
    cd "$M" || return
    topic t '{"0":[1,2]}'
    settle
}

@test "a path that misses Kafka's by a letter gets a line that names the right one" {
    for pair in config/topic:config/topics admin/delete-topic:admin/delete_topics brokers/topics/t/partition:brokers/topics/t/partitions; do
        refused "$EPERM" mkdir "${pair%:*}"
        reason "; did you mean ${pair#*:}?"
    done
    for pair in broker:brokers configs:config; do # Outside Kafka's znodes, any name may be meant.
        begin_command
        mkdir "${pair%:*}"
        reason "WARN /${pair%:*}: Kafka ignores this node; did you mean ${pair#*:}?"
    done
    before=$(<.state/errors)
    mkdir -p s app/config config/users/client consumers/group/ids
    is "$(<.state/errors)" "$before"
}

@test "curly quotes are named, but not where they are valid" {
    note=config/changes/config_change_12231
    refused "$EINVAL" put_line $note $'{\xe2\x80\x9cversion\xe2\x80\x9d : 2}'
    reason 'curly quotes'
    refused "$EINVAL" put_line config/topics/t $'{"version":1,"config":{"retention.ms":\xe2\x80\x9c5\xe2\x80\x9d}}'
    reason 'curly quotes'
    refused "$EINVAL" put_line $note $'{"version":2,"entity_path":"\\"\xe2\x80\x9c"}'
    reason entity_path
}

@test "a version in quotes, a singular entity type and a default for topics say what works" {
    refused "$EINVAL" put_line brokers/topics/u '{"version":"1","partitions":{"0":[1]}}'
    reason 'a number, without quotes'
    refused "$EINVAL" put_line config/changes/config_change_ '{"version":1,"entity_type":"topic","entity_name":"t"}'
    reason 'only topics and clients'
    refused "$EINVAL" put_line 'config/topics/<default>' retention.ms=5
    reason 'config/brokers/<default>'
}

@test "a consumer's registration, and a notification of version 1 with its own number, work" {
    mkdir -p consumers/g/ids
    put_line consumers/g/ids/c1 '{"version":1,"subscription":{"t":1},"pattern":"static","timestamp":"1700000000000"}'
    grep '^c1 ' .state/groups/g/members
    echo retention.ms=5000 >config/topics/t
    put_line config/changes/config_change_12231 '{"version" : 1, "entity_type":"topics", "entity_name" : "t"}'
    settle
    grep -x retention.ms=5000 .state/brokers/1/config/topics/t
}
