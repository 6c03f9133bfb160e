# The example in a reason is a command that works. Each row provokes a reason, and its example is then run as printed.
# bats file_tags=slow
load ../../lib/mount
load ../../lib/proxy

# Each row is SOURCES|COMMAND|TEXT|REPLACEMENTS. The example follows TEXT. The last field is a sed script for its placeholders.
# shellcheck disable=SC2016 # the commands are evaluated later
ROWS=(
    'all|touch brokers/topics/new|Write a value: '
    "all|touch brokers/topics/$(printf 'n%.0s' {1..200})|Write a value: "
    'hosted|touch config/topics/later|Write a value: '
    'hosted|touch "config/brokers/<default>"|Write a value: '
    'all|touch config/clients/app|Write a value: '
    'all|touch "config/clients/<default>"|Write a value: '
    'all|touch config/ips/10.0.0.1|Write a value: '
    'all|touch config/users/anna|Write a value: '
    'all|mkdir config/users/bert && touch config/users/bert/.data|Write a value: '
    'all|mkdir -p config/users/bert/clients && touch config/users/bert/clients/app|Write a value: '
    'all|touch admin/reassign_partitions|Write a value: '
    'all|touch admin/preferred_replica_election|Write a value: '
    'hosted|touch config/changes/config_change_|Write a value: '
    'kafka|echo "{\"partitions\":{\"0\":[4,5,6,7]}}" >brokers/topics/far|let the cluster choose: '
    'all|echo "{\"partitions\":3}" >brokers/topics/t/.data|To add partition N: |s,/N$,/1,'
    'all|echo SCRAM-SHA-256=x >>config/topics/t|or SCRAM-SHA-512: |s/NAME/carl/g'
    'all|echo Allow >>kafka-acl/Topic/t|as in |s,^,echo ,; s,$, >>kafka-acl/Topic/t,'
    'all|echo x >.state/admin/topics|a document looks like |s,.*,echo '"'&'"' >.state/admin/topics,'
    'all|rm .state/admin/throttle|To lift the throttle: '
    'all|rm .state/admin/max_moves|To lift the limit: '
    'hosted|rm .state/faults|To remove all faults: '
    'all|echo 5 >".state/groups/a b/lag"|To set an offset: |s/TOPIC PARTITION POSITION/t 0 0/'
    'all|echo t 0 soon >".state/groups/a b/offsets"|a time such as |s,.*,echo t 0 & >".state/groups/a b/offsets",'
    'all|rm ".state/groups/a b/offsets"|To delete the group: '
    'all|rm .state/topics/t/status; rmdir .state/topics/t|To delete the topic with its data: '
)

setup() {
    new_cluster "${AUTHORIZER[@]}"
}

try_rows() {
    local row sources command text script example
    cd "$M" || return
    topic t '{"0":[2,1]}'
    mkdir -p kafka-acl/Topic '.state/groups/a b'
    for row in "${ROWS[@]}"; do
        IFS='|' read -r sources command text script <<<"$row"
        [ "$sources" = all ] || [ "$sources" = "$1" ] || continue
        refused '' eval "$command"
        reason "$text"
        example=$(reasons | grep -F "$text" | tail -n 1)
        example=$(sed "$script" <<<"${example#*"$text"}")
        PASSWORD=secret sh -ec "$example" || fail "after $command, the example failed: $example: $(reasons)"
        settle
    done
}

@test "the examples work on a hosted cluster" {
    start_kafkafs
    try_rows hosted
}

# shellcheck disable=SC2034 # start_kafkafs reads C
@test "the examples work on kafka://" {
    start_hosted -o notify
    C=kafka://$(<"$H/.state/bootstrap")
    start_kafkafs -o write,noguard,refresh=0
    try_rows kafka
}
