# --diff calls a new topic risky if producers with acks=all may fail on it. tests/live/new_topic_risks.py has a real
# producer, and unit/admin/destructive/test_new_topics.c has racks.
load ../../lib/mount
load ../../lib/proxy
load ../../lib/repository

setup() {
    new_cluster default.replication.factor=3
    start_hosted -o notify
    # shellcheck disable=SC2034 # mount.bash reads it.
    M=$H
    topic old '{"0":[1,2,3]}'
    cd "$W" || return
    start_proxy
    save
}

# KRaft accepts more replicas than there are running brokers. The proxy makes hosted brokers seem to do that too.
fence_broker_3() {
    rm "$H/brokers/ids/3"
    echo 0 >"$P/error.CreateTopics"
}
# add_topic NAME REPLICATION_FACTOR MIN_INSYNC_REPLICAS: `null` leaves a value to the brokers.
add_topic() {
    edit ".$1 = ({partitions: 1, replication_factor: $2, config: {\"min.insync.replicas\": $3}} | del(.. | nulls))"
}
risky_topics() { sed -nE 's,^risky \S+ brokers/topics/(\w+): .*,\1,p' changes | xargs; }

@test "a new topic is risky if fewer brokers run than its minimum, whoever sets that and the replication factor" {
    echo min.insync.replicas=3 >>"$H/config/brokers/<default>"
    add_topic defaults null null
    add_topic enough 3 2
    add_topic narrow 2 null
    add_topic own 3 3
    run -1 review
    is "$(risky_topics)" narrow
    grep 'min.insync.replicas (3) is above the replication factor of narrow' changes
    fence_broker_3
    run -1 review
    is "$(risky_topics)" 'defaults narrow own'
    grep 'min.insync.replicas is 3, but a partition of own may get only 2 running brokers' changes
}

@test "the highest default of the running brokers counts" {
    echo min.insync.replicas=3 >>"$H/config/brokers/2"
    fence_broker_3
    add_topic new 3 null
    run -1 review
    is "$(risky_topics)" new
}

@test "an unknown default is a risk only if a replica may be on a broker that is down" {
    edit 'del(.old)'
    echo brokers/topics/old >"$R/.kafkafsignore"
    echo '{"Configs":[]}' >"$P/set.DescribeConfigs"
    add_topic defaults null null
    add_topic small 2 null
    run -1 review
    is "$(risky_topics)" ''
    fence_broker_3
    run -1 review
    is "$(risky_topics)" defaults
    grep 'a broker is down and the default min.insync.replicas is unknown' changes
}
