# kafka:// without a JVM. H is a hosted cluster, which also plays the other clients. M mounts it through a proxy that
# injects the faults named by files in P (tests/lib/kafka_proxy.py). tests/live has the same source on real Kafka.
# bats file_tags=slow,early,tsan
load ../../lib/mount
load ../../lib/proxy

ENOTSUP='Operation not supported' ETIMEDOUT='Connection timed out'

setup() {
    new_cluster "${AUTHORIZER[@]}"
    start_hosted -o notify
    M=$H topic orders '{"0":[1,2],"1":[3,1]}'
    other 'echo retention.ms=1000 >config/topics/orders'
    start_proxy
}

writable() {
    start_kafkafs -o write,refresh=0 "$@"
    cd "$M" || return
}
# other COMMAND: another client's change.
other() { (cd "$H" && eval "$1" && cat .state/settled >/dev/null); }
open_directory() { (exec 9<"$1"); }
append() { echo "$2" >>"$1"; }
sent() { grep -cx "$1" "$P/requests" || true; }
stored() { jq -cS .config "$H/config/$1"; }
acls() { jq -cn '{version: 1, acls: [$ARGS.positional[] | split(" ") |
    {principal: .[0], permissionType: .[1], operation: "Read", host: "*"}]}' --args "$@"; }
contents() { sed -E 's/ [a-zA-Z]+=[0-9]+//g' .state/last; }
recreate() {
    other 'mkdir admin/delete_topics/orders'
    other 'mkdir -p brokers/topics/orders/partitions/0'
}

@test "a deletion that a paused broker holds is done for a client, and blocks no restart" {
    other 'echo paused >.state/brokers/3/deletion'
    writable
    [ -e .state/brokers/3/state ]
    [ ! -e .state/brokers/3/deletion ]
    delete_topic orders
    settle
    [ ! -e brokers/topics/orders ]
    is "$(cat .state/brokers/3/safe_to_stop)" yes
    is "$(other 'cat .state/settled >/dev/null; cat .state/topics/orders/deletion') $(replicas_on_disk orders)" 'started 3/orders-1'
    other 'echo running >.state/brokers/3/deletion'
    M=$H gone orders
}

@test "the mount shows the cluster, follows it, and sends only reads" {
    other 'echo producer_byte_rate=5 >config/clients/app; echo log.retention.ms=99 >config/brokers/2'
    start_kafkafs -o refresh=0.05
    diff -r -x changes "$H/config" "$M/config"
    is "$(assigned orders 1) $(leader orders 1) $(isr orders 0)" '3,1 3 1,2'
    is "$("$KAFKAFS" --dump "$C")" "$("$KAFKAFS" --dump "$C")"
    refused "$EROFS" delete_topic orders
    other 'rm brokers/ids/1; echo segment.ms=900000 >>config/topics/orders'
    until_says 2 leader orders 0
    until_says '*900000*' cat "$M/config/topics/orders"
    until_says "*$ETIMEDOUT" cat "$M/config/brokers/1"
    grep 'broker 1 is gone' "$M/.state/events"
    is "$(grep -vE '^(ApiVersions|Metadata|Describe|List)' "$P/requests")" ''
}

@test "with refresh=0, only settled and touch read again" {
    writable
    other 'echo retention.ms=2000 >config/topics/orders'
    grep 1000 config/topics/orders
    touch config/topics/orders
    grep 2000 config/topics/orders
    recreate
    settle
    is "$(ls brokers/topics/orders/partitions) $(field config/topics/orders .config)" '0 {}'
}

@test "a broker that offers only Metadata gives topics, and errors for the rest" {
    echo Metadata >"$P/only.ApiVersions"
    writable
    is "$(leader orders 1)" 3
    for f in config/topics/orders config/brokers/1 admin/reassign_partitions; do refused "$ENOTSUP" cat $f; done
    for f in config/users config/clients kafka-acl; do refused "$ENOTSUP" ls $f; done
    refused "$ENOTSUP" delete_topic orders
    run -0 --separate-stderr "$KAFKAFS" --dump "$C"
    # shellcheck disable=SC2154 # set by run
    [[ $stderr == *'left out /config/topics/*'* && $output == *'/brokers/topics/orders '* ]]
    [[ $output != *'/config/topics/orders'* ]]
    "$KAFKAFS" --check "$C"
    "$KAFKAFS" --clone "$C" "$W/clone"
}

@test "what is refused is EACCES and fails the commands, until it is allowed" {
    echo 29 >"$P/error.DescribeConfigs"
    echo 31 | tee "$P"/error.{DescribeAcls,DescribeUserScramCredentials,DescribeLogDirs}
    lack_cluster_permissions
    writable
    refused "$EACCES" cat config/topics/orders
    refused "$EACCES" cat .state/partitions/under_min_isr
    refused "$EACCES" ls kafka-acl
    refused "$EACCES" ls config/users
    refused "$EACCES" open_directory kafka-acl
    open_directory config/topics
    refused "$EACCES" cat .state/plans/drain/1
    run -2 "$KAFKAFS" --check "$C"
    run -1 "$KAFKAFS" --dump "$C"
    run -1 "$KAFKAFS" --clone "$C" "$W/clone"
    rm "$P"/error.*
    settle
    cat config/topics/orders .state/plans/drain/1
    ls kafka-acl config/users
    acls 'User:a Deny' >kafka-acl/Topic/orders
    echo 31 >"$P/error.DescribeAcls"
    settle
    is "$(grep -o '. User:a Deny' .state/events)" '+ User:a Deny'
    run -1 grep 'nothing found' .state/check
}

@test "an override is known by its source, although the synonyms omit it" {
    other 'echo log.retention.ms=99 >config/brokers/2; echo log.roll.ms=900000 >"config/brokers/<default>"'
    start_kafkafs -o refresh=0
    diff -r -x changes "$H/config" "$M/config"
    rm "$H/config/brokers/2" "$H/config/brokers/<default>" && other 'echo log.cleaner.threads=2 >config/brokers/2'
    echo '{"Synonyms": [{"Name": "log.cleaner.threads", "Value": "1", "Source": 5}]}' >"$P/set.DescribeConfigs"
    settle
    diff -r -x changes "$H/config" "$M/config"
}

@test "a topic that cannot be described fails alone, with a reason" {
    local how t
    for t in a b c d e; do M=$H topic $t '{"0":[1]}'; done
    other 'echo retention.ms=1 | tee config/topics/{a,b,c,d,e}'
    echo hangup a e >"$P/spoil.DescribeConfigs"
    writable
    is "$(grep -sl retention config/topics/* | xargs basename -a | xargs)" 'b c d orders'
    run -1 "$KAFKAFS" --dump "$C"
    for how in own unknown missing all hangup; do
        rm "$P/spoil.DescribeConfigs"
        settle
        cat config/topics/*
        other "echo retention.ms=${#how}${RANDOM} >config/topics/c"
        begin_command # The poll that finds the fault logs it.
        echo "$how d" >"$P/spoil.DescribeConfigs"
        settle
        [ $how != unknown ] || { cat config/topics/d && settle; } # at first, it counts as just deleted
        (refused "$ETIMEDOUT" cat config/topics/d)
        reasons . | grep '/config/topics/d.*cannot read it: .'
        diff -r -x d "$H/config/topics" config/topics
    done
}

@test "a poll that was sent during an outage does not fail a write after it" {
    writable -o refresh=0.05
    touch "$P/losses" "$P/lost.ListPartitionReassignments"
    until_says 2 grep -c . "$P/losses" # the poll's second and last try
    rm "$P/lost.ListPartitionReassignments"
    append config/topics/orders segment.ms=900000
    grep 900000 "$H/config/topics/orders"
}

@test "a write that has timed out does not fail the next one once the controller has responded again" {
    writable
    touch "$P/lost.ListPartitionReassignments"
    refused "$ETIMEDOUT" mkdir admin/delete_topics/orders
    rm "$P/lost.ListPartitionReassignments"
    settle
    append config/topics/orders segment.ms=900000
    grep 900000 "$H/config/topics/orders"
}

@test "a server that describes no topic is not asked for each, and an outage keeps the configs" {
    other 'mkdir -p brokers/topics/t{1..60}/partitions/0'
    writable
    touch "$P/hangup.DescribeConfigs"
    settle
    grep 1000 config/topics/orders
    grep 'may be stale' .state/errors
    mv "$P"/{hangup,error}.DescribeConfigs
    echo -1 >"$P/error.DescribeConfigs"
    : >"$P/requests"
    settle
    [ "$(sent DescribeConfigs)" -lt 60 ]
    is "$(cat config/topics/* 2>&1 | grep -c "$ETIMEDOUT")" 61
}

@test "replicas that the server does not list are reported as unknown" {
    other 'echo log.cleaner.threads=2 >config/brokers/2'
    echo '{"ReplicaNodes": [], "IsrNodes": []}' >"$P/set.Metadata"
    writable
    is "$(leader orders 1)" 3
    grep 'cannot read the replicas' .state/errors
    grep '^not checked: .*partitions whose replicas' .state/check
    run -0 "$KAFKAFS" --check --fail-on=error,kraft,note "$C"
    [[ $output == *'left out the replicas'*'not checked: '*'partitions whose replicas'* ]]
    "$KAFKAFS" --dump "$C" | sed '\,^/brokers/ids/2 ,d' >"$W/dump"
    "$KAFKAFS" --check --fail-on=note "$W/dump" # broker 2 may well have replicas
}

@test "the last tree has the nodes of a dump, and only a refusal reads as one" {
    other 'rm brokers/ids/2'
    echo 54 >"$P/error.DescribeAcls"
    writable
    diff <(contents) <("$KAFKAFS" --dump "$C" | sed -E 's/ [a-zA-Z]+=[0-9]+//g')
    run -0 "$KAFKAFS" --check --fail-on= - <.state/last
    [[ $output != *"$EACCES"* ]]
    echo 31 >"$P/error.DescribeAcls"
    settle
    run "$KAFKAFS" --check - <.state/last
    [[ $output == *"/kafka-acl ($EACCES)"*'unreadable nodes'* ]]
}

@test "an own change shows at once, although the broker lags" {
    writable
    touch "$P"/stale.{Metadata,DescribeConfigs}
    append config/topics/orders segment.ms=900000
    grep 900000 config/topics/orders
    touch "$P/applying.DescribeConfigs"
    append config/brokers/2 num.io.threads=9
    is "$(field config/brokers/2 .config)" '{"num.io.threads":"9"}'
    mkdir brokers/topics/orders/partitions/2
    [ -e brokers/topics/orders/partitions/2/state ]
    delete_topic orders
    is "$(find brokers/topics config/topics admin/delete_topics -mindepth 1)" ''
}

@test "a topic without partitions exists in the mount alone" {
    writable
    mkdir brokers/topics/{new,unwanted}
    settle
    is "$(ls "$H/brokers/topics")" orders
    refused "$ENOENT" append config/topics/new retention.ms=5
    rmdir brokers/topics/unwanted
    mkdir -p brokers/topics/new/partitions/{0..2}
    is "$(field "$H/brokers/topics/new/.data" '[.partitions[][0]] | sort')" 1,2,3
    refused "$EPERM" rmdir brokers/topics/new
}

@test "each way to mark a topic sends one request, and a list with missing topics reports each and sends none" {
    writable
    for t in a b c d; do topic $t '{"0":[1]}'; done
    touch admin/delete_topics/a
    echo reason >admin/delete_topics/b
    truncate -s 0 admin/delete_topics/c
    settle
    is "$(sent DeleteTopics) $(grep -c 'does not exist' .state/errors)" '3 0'
    refused "$ENOENT" put admin/delete_topics/.data '{"version":1,"topics":["x","d","y"]}'
    grep 'topic x does not exist' .state/errors
    reason 'topic y does not exist'
    is "$(sent DeleteTopics) $(cd brokers/topics && echo *)" '3 d orders'
}

@test "a write without an answer is not repeated, but a throttled one is" {
    writable --wait=none # The wait for a deletion sends CreateTopics too.
    touch "$P/hangup.IncrementalAlterConfigs" "$P"/throttle.{Create,Delete}Topics
    refused "$ETIMEDOUT" append config/topics/orders segment.ms=900000
    reason 'the outcome is unknown'
    is "$(sent IncrementalAlterConfigs)" 1
    grep -e '-segment.ms' .state/undo
    topic new '{"0":[1]}'
    delete_topic orders
    is "$(sent CreateTopics) $(sent DeleteTopics) $(ls brokers/topics)" '2 2 new'
}

@test "neither a late request nor a stale tree deletes a recreated topic" {
    writable
    touch "$P/late.DeleteTopics"
    refused "$ETIMEDOUT" delete_topic orders
    recreate
    rm "$P/late.DeleteTopics"
    refused "$EBUSY" delete_topic orders
    reason 'it is a new topic'
    other :
    [ -d "$H/brokers/topics/orders" ]
    # control: a late request does delete the topic that it was meant for
    touch "$P/late.DeleteTopics"
    refused "$ETIMEDOUT" delete_topic orders
    rm "$P/late.DeleteTopics"
    settle
    other :
    [ ! -d "$H/brokers/topics/orders" ]
}

@test "guards judge by the cluster, not by the stale tree" {
    writable
    other 'echo retention.ms=-1 >config/topics/orders'
    refused "$EBUSY" sed -i 's/}}/,"segment.ms":"900000"}}/' config/topics/orders
    other 'echo cleanup.policy=compact >>config/topics/orders'
    echo segment.ms=900000 >config/topics/orders
    is "$(stored topics/orders)" '{"cleanup.policy":"compact","retention.ms":"-1","segment.ms":"900000"}'
    other 'echo retention.ms=1000 >config/topics/orders; echo log.retention.ms=5 >config/brokers/3'
    refused "$EPERM" rm config/topics/orders
    other 'echo log.retention.ms=-1 >config/brokers/\<default\>; rm brokers/ids/3'
    refused "$EPERM" rm config/topics/orders
    reason 'on broker 3 is unknown'
    other 'echo -log.retention.ms >>config/brokers/3; touch brokers/ids/3'
    rm config/topics/orders
    is "$(stored topics/orders)" '{}'
}

@test "only keys that differ are sent, but an appended key always is" {
    writable
    cp config/topics/orders "$W/same"
    cp "$W/same" config/topics/orders
    is "$(sent IncrementalAlterConfigs)" 0
    append config/topics/orders retention.ms=1000
    is "$(sent IncrementalAlterConfigs)" 1
    refused "$EINVAL" append config/topics/orders retention.ms=soon
    reason INVALID_CONFIG
    refused "$EINVAL" append config/brokers/1 'plugin.password=[hidden]'
    echo segment.ms=900000 >"$W/new"
    cp "$W/new" config/topics/orders
    is "$(stored topics/orders)" '{"segment.ms":"900000"}'
}

@test "ACL removals wait for the additions, and a stale file is not written back" {
    writable
    acls 'User:a Allow' >kafka-acl/Topic/orders
    refused "$EPERM" rm kafka-acl/Topic/orders
    touch "$P/hangup.CreateAcls"
    refused "$ETIMEDOUT" sed -i s/User:a/User:b/ kafka-acl/Topic/orders
    is "$(sent DeleteAcls)" 0
    rm "$P/hangup.CreateAcls"
    refused "$EBUSY" sed -i s/User:a/User:c/ kafka-acl/Topic/orders
    sed -i s/User:a/User:c/ kafka-acl/Topic/orders
    is "$(field "$H/kafka-acl/Topic/orders" '[.acls[].principal] | sort')" User:b,User:c
    mkdir kafka-acl/Group
    cp kafka-acl/Topic/orders kafka-acl/Group/readers
    grep User:c "$H/kafka-acl/Group/readers"
}

@test "rm cancels only the moves that the file listed" {
    move() { other "echo '{\"version\":1,\"partitions\":[{\"topic\":\"orders\",\"partition\":$1,\"replicas\":[9]}]}' >admin/reassign_partitions"; }
    move 0
    writable
    move 1
    rm admin/reassign_partitions
    is "$(field admin/reassign_partitions '[.partitions[].partition]')" 1
}

@test "undo restores a removed user, and skips what another client has changed" {
    other 'echo producer_byte_rate=5 >config/users/anna'
    writable
    append config/users/anna/.data -producer_byte_rate
    rmdir config/users/anna
    append config/topics/orders segment.ms=900000
    other 'echo segment.ms=700000 >>config/topics/orders'
    run -1 sh -e .state/undo
    is "$(stored users/anna/.data)" '{"producer_byte_rate":"5"}'
    grep 700000 "$H/config/topics/orders"
}

@test "another cluster is refused, and stops the writes of a mount" {
    refused 'not other' "$KAFKAFS" -o cluster_id=other "$C" "$M"
    writable -o "cluster_id=$(field "$H/cluster/id" .id)"
    echo '{"ClusterId":"other"}' >"$P/set.Metadata"
    refused "$ETIMEDOUT" delete_topic orders
    refused "$ETIMEDOUT" append config/clients/app producer_byte_rate=5
    reason other
    is "$(sent DeleteTopics) $(sent AlterClientQuotas)" '0 0'
    grep ^disconnected .state/source
}

@test "a lost cluster keeps its tree, then fails, then comes back" {
    writable
    echo '{"Brokers":[],"Topics":[]}' >"$P/set.Metadata" # as from a broker that is starting
    refused "$ETIMEDOUT" touch .
    is "$(ls brokers/topics)" orders
    refused "$ETIMEDOUT" settle
    refused "$ETIMEDOUT" cat config/topics/orders
    refused "$ETIMEDOUT" open_directory .state/topics
    open_directory .
    grep '^disconnected.*no metadata yet' .state/source
    other 'echo retention.ms=2000 >config/topics/orders'
    rm "$P/set.Metadata"
    until_says 'connected *' cat .state/source
    grep 2000 config/topics/orders
}

@test "mistakes on the command line name their cause" {
    refused 'kafka://HOST:PORT' "$KAFKAFS" "${C#kafka://}" "$M"
    refused 'is not a bootstrap server' "$KAFKAFS" --dump "$C/chroot"
    refused 'no bootstrap server' "$KAFKAFS" --dump kafka://
    refused '--command-config' "$KAFKAFS" --dump "kafka://anna:secret@${C#kafka://}"
    refused '-o noguard' "$KAFKAFS" -o raw "$C" "$M"
    refused 'only to kafka://' "$KAFKAFS" -o cluster_id=x "$W/cluster" "$M"
    echo "{\"Port\":$(field "$H/brokers/ids/3" .port)}" >"$P/set.Metadata"
    other 'rm brokers/ids/3'
    refused advertised.listeners "$KAFKAFS" "$C" "$M"
}

@test "after any garbled responses, the next good ones restore the tree" {
    other 'echo producer_byte_rate=5 | tee config/clients/app >config/users/anna'
    writable
    acls 'User:a Allow' 'User:b Deny' >kafka-acl/Topic/orders
    local before seed garbled=0
    before=$(contents)
    for seed in $(seq "${GARBLED:-$((LONG ? 100 : 10))}"); do
        echo "$seed" | tee "$P"/garble.{Metadata,DescribeConfigs,DescribeAcls,DescribeClientQuotas}
        touch . || true
        [ "$(contents)" = "$before" ] || garbled=$((garbled + 1))
        rm "$P"/garble.*
        settle
        diff <(echo "$before") <(contents)
    done
    [ $garbled -gt 2 ]
}

@test "an unknown outcome is recorded, and stays with the open file" {
    writable
    touch "$P/hangup.IncrementalAlterConfigs"
    exec 8>>config/topics/orders
    line() { echo segment.ms=900000 >&8; }
    refused "$ETIMEDOUT" line
    rm "$P/hangup.IncrementalAlterConfigs"
    refused "$ETIMEDOUT" line
    exec 8>&-
    is "$(sent IncrementalAlterConfigs)" 1
    grep 'user [0-9]* may have changed /config/topics/orders (the outcome is unknown)' .state/events
    append config/topics/orders segment.ms=900000
}

@test "vim does not restore its stale copy after a refusal" {
    writable
    append config/topics/orders segment.ms=600000
    other 'echo retention.ms=-1 >>config/topics/orders'
    run vim -u NONE -N -es -i NONE -c 'set backupskip=' -c s/600000/500000/ -c wq -c cq config/topics/orders
    [ "$status" != 0 ]
    is "$(stored topics/orders)" '{"retention.ms":"-1","segment.ms":"600000"}'
}

@test "surprising effects of mkdir are logged" {
    writable
    topic __consumer_offsets '{"0":[1]}'
    mkdir brokers/topics/__consumer_offsets/partitions/1
    reason 'is an internal topic'
    topic plain '{"0":[1]}'
    mkdir -p admin/delete_topics/plain
    is "$(grep -c 'on its way' .state/errors)" 0
    run mkdir -p admin/delete_topics/orders/partitions/0
    reason 'delete_topics/orders: mkdir -p has created this entry on its way'
}

@test "a broker without defaults in CreateTopics is sent the replication factor" {
    echo '{"CreateTopics":3}' >"$P/max.ApiVersions"
    writable
    mkdir -p brokers/topics/counted/partitions/0
    put brokers/topics/counts '{"partitions":2}'
    is "$(jq -c '[.partitions[] | length]' "$H"/brokers/topics/{counted,counts}/.data | xargs)" '[1] [1,1]'
}

@test "an old broker is not asked for an internal topic, which it would create" {
    echo '{"Metadata":7}' >"$P/max.ApiVersions"
    writable
    for name in __transaction_state __consumer_offsets missing; do
        run ! append config/topics/$name segment.ms=900000
        run ! mkdir admin/delete_topics/$name
        run ! cat .state/brokers/1/metadata/$name/0
    done
    grep -aq missing "$P/bytes.Metadata" # control
    run ! grep -aq -e __transaction_state -e __consumer_offsets "$P/bytes.Metadata"
}

@test "mkdir of a partition with too few live brokers is EAGAIN" {
    other 'rm brokers/ids/{2,3}'
    writable
    refused 'Resource temporarily unavailable' mkdir brokers/topics/orders/partitions/2
    other 'touch brokers/ids/2'
    mkdir brokers/topics/orders/partitions/2
}

@test "the controller's progress is no new request for a plan" {
    writable
    other 'echo paused >.state/brokers/3/replication'
    topic two '{"0":[1],"1":[1]}'
    other 'echo paused >.state/brokers/2/replication'
    put admin/reassign_partitions '{"partitions":[{"topic":"two","partition":0,"replicas":[2]},{"topic":"two","partition":1,"replicas":[3]}]}'
    other 'echo running >.state/brokers/2/replication'
    touch .
    is "$(jq -c '[.partitions[].partition]' admin/reassign_partitions)" '[1]'
    is "$(grep -c 'reassign_partitions: asked for' .state/events)" 1
}

@test "a client can change a broker's config in a clone of kafka://" {
    "$KAFKAFS" --clone "$C" "$W/clone"
    C=$W/clone start_kafkafs
    mkdir "$W/client"
    "$KAFKAFS" -o write "kafka://$(cat "$M/.state/bootstrap")" "$W/client" 3>&- 4>&-
    run append "$W/client/config/brokers/1" log.retention.ms=99
    fusermount3 -u "$W/client"
    is "$status $(jq -r '.config["log.retention.ms"]' "$M/config/brokers/1")" '0 99'
}

@test "browsing .state sends no request, and a table sends as many for any number of topics" {
    M=$H topic wide '{"0":[1],"1":[2],"2":[3]}'
    M=$H settle
    writable
    : >"$P/requests"
    ls -l --color=always .state .state/topics >/dev/null
    compgen -f .state/t >/dev/null
    echo .state/{tables,partitions,topics/orders,brokers/1}/* >/dev/null
    is "$(wc -l <"$P/requests")" 0
    cat .state/tables/{disks,moves} >/dev/null # opens all connections
    : >"$P/requests"
    cat .state/tables/{topics,replicas,disks,moves} >/dev/null
    few=$(wc -l <"$P/requests")
    other 'mkdir -p brokers/topics/t{1..20}/partitions/0'
    : >"$P/requests"
    is "$(cat .state/tables/{topics,replicas,disks,moves} | grep -c '^t20 ')" 2
    is "$(wc -l <"$P/requests")" "$few"
}

@test "the partition lists do not wait for a poll, and metrics tell when polls fail" {
    writable
    [ ! -s .state/partitions/under_replicated ]
    other 'echo stopped >.state/brokers/2/state'
    is "$(cat .state/partitions/under_replicated) $(isr orders 0)" 'orders-0 1,2'
    grep -x 'kafkafs_up 1' .state/metrics
    grep 'offlinepartitionscount 0$' .state/metrics
    other 'rm brokers/ids/{1,3}'
    refused "$ETIMEDOUT" cat .state/partitions/unavailable
    refused "$ETIMEDOUT" touch .
    grep -x 'kafkafs_up 0' .state/metrics
    grep -Ex 'kafkafs_data_age_seconds [0-9]+' .state/metrics
    run -1 grep 'offlinepartitionscount 0$' .state/metrics
    refused "$ETIMEDOUT" cat .state/topics/orders/0/state
    grep 'the present state of the cluster' .state/check
}

@test "a glob shares one reading, which serves a stat but no second open" {
    other 'mkdir -p brokers/topics/t{1..30}/partitions/0'
    start_kafkafs -o refresh=0
    cd "$M/.state/topics"
    cat t*/size >/dev/null
    [ "$(sent DescribeLogDirs)" -lt 30 ]
    # Python is quick enough to stay within the second.
    python3 - "$P/set.DescribeLogDirs" <<'END'
import pathlib, sys
def size(n):
    with open(f't{n}/size') as file:
        return file.read()
assert [size(n) for n in range(1, 10)] == ['0\n'] * 9
pathlib.Path(sys.argv[1]).write_text('{"PartitionSize": 70}')
assert size(9) != '0\n'
END
}

@test "a notification for a missing topic is refused, but not one for a topic that is newer than the last poll" {
    writable
    other "echo '{\"partitions\":1}' >brokers/topics/recent"
    put_line config/changes/config_change_ '{"version":2,"entity_path":"topics/recent"}'
    refused "$ENOENT" put_line config/changes/config_change_ '{"version":2,"entity_path":"topics/ordres"}'
    reason 'did you mean orders?'
    is "$(grep -c 'does not exist' .state/errors)" 1
}
