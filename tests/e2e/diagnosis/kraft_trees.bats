# --check and --clone on trees that do not come from ZooKeeper. tests/kraft/README describes the cluster.
load ../../lib/mount

TREE=$BATS_TEST_DIRNAME/../../kraft/offline.txt

setup() {
    new_cluster
    cd "$W" || return
}

# The same cluster as admin requests show it.
admin_tree() {
    sed -E '\,^/(controller|latest_producer|kraft/topics/),d; s/ ephemeralOwner=[^ ]*//
        s/salt=[^"]*,iterations/iterations/; s/"(sec|v|100000000)"/"[hidden]"/g' "$TREE"
    echo '/cluster/origin data=admin-api'
}

mount_clone() {
    C=$W/clone
    rm -rf "$C"
    "$KAFKAFS" --clone "$1" "$C" >report
    sed -i 's,^listeners=.*,listeners=PLAINTEXT://127.0.0.1:0\nauthorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS,' \
        "$C"/*.properties
    "$KAFKAFS" --check --fail-on=error,kraft,note "$C"
    start_kafkafs
}

append() {
    echo "$2" >>"$M/config/$1"
}

# The error codes of a 4.x key, a value that only 3.9 accepts, and a TwoPhaseCommit ACL.
protocol_errors() {
    PYTHONPATH=$BATS_TEST_DIRNAME/../../lib python3 -B - "$(field "$M/brokers/ids/1" .port)" <<'END' | xargs
import sys
from kafka_wire import Broker
b = Broker(int(sys.argv[1]))
for key in 'remote.copy.lag.ms', 'segment.bytes':
    resource = {'ResourceType': 2, 'ResourceName': 'left', 'Configs': [{'Name': key, 'Value': '1001'}]}
    print(b.ask('IncrementalAlterConfigs', 1, Resources=[resource])['Responses'][0]['ErrorCode'])
acl = dict(ResourceType=5, ResourceName='t', ResourcePatternType=3, Principal='User:a', Host='*', Operation=15, PermissionType=3)
print(b.ask('CreateAcls', 3, Creations=[acl])['Results'][0]['ErrorCode'])
END
}

acl() {
    printf '{"principal":"User:%s","permissionType":"Allow","operation":"%s","host":"*"}' "$@"
}

@test "offline partitions are reported without migration advice or znode repairs" {
    run -1 "$KAFKAFS" --check "$TREE"
    [[ $output == *"state-leader-none-isr-empty /brokers/topics/sole/"*recovers* ]]
    [[ $output == *"note topic-reassigning-to-dead /brokers/topics/moving"* ]]
    [[ ! $output =~ migrat|-o\ raw|TwoPhaseCommit|delete_topics ]]
    grep -v ^/kraft "$TREE" >znodes
    run -1 "$KAFKAFS" --check znodes
    [[ $output == *migrat* && $output == *"-o raw"* && $output == *TwoPhaseCommit* ]]
}

@test "a healthy admin-api tree has no findings in either mode" {
    admin_tree | sed -E 's/"leader":-1(.*)\[\]/"leader":3\1[3]/; \,^/brokers/ids/1 ,{p;s,/1 ,/2 ,p;s,/2 ,/3 ,}' >kraft
    grep -Ev '^/(kraft|feature)' kraft >zookeeper
    grep -v ^/cluster/origin zookeeper >znodes
    for tree in kraft zookeeper; do
        run -0 "$KAFKAFS" --check $tree
        [[ $output == *"nothing found in 3 brokers"* ]]
    done
    run -1 "$KAFKAFS" --check znodes
}

@test "a topic with remote storage is reported in either mode, whether or not a broker enables it" {
    admin_tree | sed -E '\,^/config/topics/left ,d' >kraft
    echo '/config/topics/left data={"version":1,"config":{"remote.storage.enable":"true"}}' >>kraft
    grep -Ev '^/(kraft|feature)' kraft >zookeeper
    # level TREE ENABLED
    level() {
        broker_file 1 "remote.log.storage.system.enable=$2" >broker
        "$KAFKAFS" --check --json -b broker "$1" | jq -r '.findings[] | select(.rule == "topic-config-remote") | .level'
    }
    is "$(level zookeeper false) $(level zookeeper true)" "error note"
    is "$(level kraft false) $(level kraft true)" "note note"
}

@test "a missing broker.id does not hide an unreadable log dir" {
    admin_tree >kraft
    grep -Ev '^/(kraft|feature)' kraft >zookeeper
    sed -nE 's,^/cluster/id .*"id":"(.*)".*,cluster.id=\1,p' "$TREE" >"$D/3/meta.properties"
    touch no-directory
    echo "log.dirs=$D/3,$W/no-directory" >broker
    rules() {
        "$KAFKAFS" --check --json -b broker "$1" | jq -r '.findings[].rule | select(startswith("broker-"))' | sort | xargs
    }
    is "$(rules zookeeper)" "broker-id-generated broker-log-dir-offline"
    is "$(rules kraft)" broker-log-dir-offline
}

@test "-b reports stray directories and leftovers, but not those of another cluster" {
    replica() {
        mkdir "$D/3/$1"
        printf 'version: 0\ntopic_id: %s' "$(sed -nE "s,^/brokers/topics/$2 .*topic_id...([^\"]*).*,\\1,p" "$TREE")" \
            >"$D/3/$1/partition.metadata"
    }
    findings() {
        "$KAFKAFS" --check --json -b "$1" "$TREE" |
            jq -r '.findings[] | select(.rule | test("log-dir|-id-")) | .rule + ":" + (.path | sub(".*/"; ""))' | xargs
    }
    replica sole-0 sole
    replica left-0 left
    replica again-0 pair
    replica gone-0 pair
    replica old-0.062dcee9933e43acb38f6f829797c9c2-stray pair
    printf '%s\n' node.id=3 process.roles=broker "log.dirs=$D/3" group.coordinator.rebalance.protocols=classic,streams >broker
    sed -nE 's,^/cluster/id .*"id":"(.*)".*,cluster.id=\1,p' "$TREE" >"$D/3/meta.properties"
    is "$(findings broker)" "log-dir-leftover:again log-dir-leftover:gone log-dir-leftover:left log-dir-stray:old"
    echo cluster.id=other >"$D/3/meta.properties"
    is "$(findings broker)" cluster-id-other:id
    printf '%s\n' node.id=3000 process.roles=controller "log.dirs=$D/3" listeners=CONTROLLER://:9093 \
        controller.listener.names=CONTROLLER >controller
    is "$(findings controller)" cluster-id-other:id
}

@test "a clone keeps offline partitions and moves until their brokers start" {
    admin_tree >admin.txt
    echo '/admin/reassign_partitions data={"version":1,"partitions":[{"topic":"moving","partition":0,"replicas":[3]}]}' >>admin.txt
    for tree in "$TREE" admin.txt; do
        C=$tree
        start_kafkafs
        rm -rf original
        cp -r "$M" original
        stop_kafkafs
        mount_clone "$tree"
        grep -q 'ZooKeeper-mode rules' report
        is "$(cat "$M"/.state/partitions/{unavailable,reassigning} "$M/.state/topics/sole/0/state" | xargs)" \
            "pair-0 sole-0 moving-0 OfflinePartition"
        run -1 grep -rE 'hidden|SCRAM|admin-api' "$M"
        for dir in brokers/topics config kafka-acl kafka-acl-extended; do
            diff -rq "original/$dir" "$M/$dir" | sed -E 's,^Files original/([^ ]*).*,\1,'
        done >differences
        # Resuming a move raises the leader epoch. The other differences are empty ISRs and secrets.
        is "$(grep -vx config/topics/orders differences | xargs)" \
            "$(echo brokers/topics/{moving,pair,sole}/partitions/0/state config/brokers/1 config/users/{anna,bob}/.data)"
        start_broker 3
        settle
        is "$(leader sole 0) $(leader pair 0) $(assigned moving 0)" "3 -1 3"
        stop_kafkafs
    done
}

@test "a clone of a 4.x cluster validates by 4.x definitions, also when it is cloned and remounted" {
    "$KAFKAFS" --clone "$TREE" first
    mount_clone first
    stop_kafkafs
    start_kafkafs
    start_broker 1 # none was registered in the unmounted first clone
    settle
    refused "$EINVAL" append topics/left segment.bytes=1000
    refused "$EINVAL" append topics/left message.format.version=3.0
    refused "$EINVAL" append 'brokers/<default>' log.segment.bytes=1000
    append topics/left internal.segment.bytes=1000
    put "$M/kafka-acl/TransactionalId/x" "{\"version\":1,\"acls\":[$(acl a TwoPhaseCommit)]}"
    is "$(protocol_errors)" "0 40 0"
    settle
    grep -qx remote.copy.lag.ms=1001 "$M/.state/brokers/1/config/topics/left"
}

@test "a clone of a 3.9 cluster validates by 3.9 definitions" {
    sed 's/_level":33/_level":21/; /TwoPhaseCommit/d' "$TREE" >tree
    mount_clone tree
    append topics/left segment.bytes=1000
    refused "$EINVAL" append topics/left remote.copy.lag.ms=5
    refused "$EINVAL" put "$M/kafka-acl/TransactionalId/x" "{\"version\":1,\"acls\":[$(acl a TwoPhaseCommit)]}"
    is "$(protocol_errors)" "40 0 42"
}

@test "writes to a clone give the bytes that the original would show" {
    admin_tree >tree
    mount_clone tree
    append topics/pair flush.ms=0123
    is "$(cat "$M/config/topics/pair")" '{"version":1,"config":{"flush.ms":"123","min.insync.replicas":"2"}}'
    put "$M/config/clients/c" '{"config": {"request_percentage": "5"}, "version": 1}'
    is "$(cat "$M/config/clients/c")" '{"version":1,"config":{"request_percentage":"5.0"}}'
    stop_kafkafs
    start_kafkafs -o guard
    put "$M/kafka-acl/Topic/t" "{\"version\":1,\"acls\":[$(acl z read),$(acl a Read)]}"
    is "$(cat "$M/kafka-acl/Topic/t")" "{\"version\":1,\"acls\":[$(acl a Read),$(acl z Read)]}"
}
