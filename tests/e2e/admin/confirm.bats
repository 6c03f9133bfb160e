# -o confirm on a hosted cluster, where every topic counts as having messages. tests/live checks the numbers.
# bats file_tags=asan,tsan
# shellcheck disable=SC2016 # held evaluates its script
load ../../lib/mount
load ../../lib/held

SECRET=c2VjcmV0

# Topics t and u keep their messages for ever.
setup() {
    local name
    new_cluster "${AUTHORIZER[@]}"
    start_kafkafs -o confirm
    cd "$M" || return
    for name in t u; do
        echo '{"version":1,"partitions":{"0":[1,2]}}' >brokers/topics/$name
        echo retention.ms=-1 >>config/topics/$name
    done
    mkdir -p kafka-acl/{Topic,Group}
    settle
}

remount() {
    cd /
    stop_kafkafs
    start_kafkafs "$@"
    cd "$M" || return
}
config() { field "config/topics/$1" '.config | to_entries | map("\(.key)=\(.value)") | join(" ")'; }
credential() { echo "SCRAM-SHA-256=salt=$1,stored_key=$SECRET,server_key=$SECRET,iterations=4096"; }
# The zxid of the last change.
zxid() { cat .state/settled; }
dump() { "$KAFKAFS" --dump "kafka://127.0.0.1:$(field brokers/ids/1 .port)"; }

@test "the call that would make the change fails, and its confirmation makes it" {
    local before
    remount -o confirm,noguard # the guards refuse the unlink
    topic v '{"0":[1]}'
    topic w '{"0":[1]}'
    echo retention.ms=-1 >>config/topics/w
    before=$(zxid)
    run -0 python3 -c '
import os
def call(name, *args):
    try:
        return getattr(os, name)(*args)
    except PermissionError:
        print(name, end=" ")
fd = call("open", "config/topics/t", os.O_WRONLY | os.O_APPEND)
call("write", fd, b"retention.ms=7\n")
os.close(fd)
fd = call("open", "config/topics/t", os.O_WRONLY | os.O_APPEND)
call("write", fd, b"retention.bytes=8")
call("close", fd)
fd = call("open", "config/brokers/tmp", os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o600)
call("write", fd, b"log.retention.bytes=9\n")
call("close", fd)
call("rename", "config/brokers/tmp", "config/brokers/<default>")
call("unlink", "config/topics/w")
call("open", "admin/delete_topics/v", os.O_WRONLY | os.O_CREAT)
call("mkdir", "admin/delete_topics/u")'
    is "$output" 'write close rename unlink open mkdir '
    is "$(zxid) $(cat .state/held/* | wc -l)" "$before 6"
    confirm "$(ls .state/held)"
    settle
    holds
    gone u
    gone v
    is "$(config t)" 'retention.bytes=8 retention.ms=7'
    is "$(field 'config/brokers/<default>' '.config[]')" 9
    [ ! -e config/topics/w ]
}

@test "a repetition has the same id, and a different write to the key discards it" {
    local first other write
    held 'config/topics/t: retention.bytes -1 (default) -> 5 (5 bytes); *' 'echo retention.bytes=5 >>config/topics/t'
    other=$ID
    for write in retention.ms=-1 retention.ms=8; do # one changes nothing, and one is held itself
        held 'config/topics/t: retention.ms -1 -> 7 (7 ms); any messages * may expire; the last message expires within 7 ms; read by no group' \
            'echo retention.ms=7 >>config/topics/t'
        first=$ID
        held '*' 'echo retention.ms=7 >>config/topics/t'
        is "$ID $(config t)" "$first retention.ms=-1"
        echo $write >>config/topics/t || true
        grep "the held write $first was discarded" .state/errors
    done
    is_held '* -1 -> 8 *'
    refused "$ENOENT" confirm "$first"
    confirm "$ID"
    held '* 8 (8 ms) -> 7 *' 'echo retention.ms=7 >>config/topics/t'
    echo segment.ms=9 >>config/topics/t
    echo retention.ms=-1 >>config/topics/u
    refused "$EINVAL" eval 'echo segment.ms=soon >>config/topics/t'
    holds "$other" "$ID"
    refused "$EINVAL" eval 'echo retention.ms=7d >>config/topics/t'
    holds "$other"
    held '* 8 (8 ms) -> 7 *' 'echo retention.ms=7 >>config/topics/t'
    echo retention.ms=80 >>config/topics/t
    holds "$other"
    echo '{"version":1,"config":{"retention.ms":"80"}}' >config/topics/t
    holds "$other"
    echo '{"version":1,"config":{"retention.ms":"80"}}' >config/topics/t # It changes nothing now.
    holds
}

@test "several ids apply in the order in which they were held, up to a failure" {
    local ids=() key
    for key in retention.ms retention.bytes delete.retention.ms; do
        held '*' "echo $key=7 >>config/topics/t"
        ids+=("$ID")
    done
    confirm "${ids[2]}" "${ids[0]}" "${ids[1]}" "${ids[0]}"
    is "$(grep 'confirmed by' .state/events | grep -o 'echo [-a-z.]*' | xargs)" \
        'echo retention.ms echo -retention.bytes echo -delete.retention.ms'
    ids=()
    held '*' 'echo retention.ms=6 >>config/topics/t'
    ids+=("$ID")
    held '*' 'echo retention.ms=6 >>config/topics/u'
    ids+=("$ID")
    held '*' 'echo retention.bytes=6 >>config/topics/t'
    ids+=("$ID")
    echo cleanup.policy=delete >>config/topics/u
    held '*' 'echo cleanup.policy=compact >>config/topics/u'
    confirm "$ID"
    refused "$EBUSY" confirm "${ids[@]}"
    reason "${ids[1]} (/config/topics/u): not applied, and discarded"
    reason 'later writes stay held: 1'
    holds "${ids[2]}"
    is "$(config t)" 'delete.retention.ms=7 retention.bytes=7 retention.ms=6'
    is "$(config u)" 'cleanup.policy=compact retention.ms=-1'
}

@test "a wrong id applies nothing, and neither does an id after rm or a remount" {
    local before text unknown
    held '*' 'mkdir admin/delete_topics/t'
    before=$(zxid) unknown=$(printf %06x $((0x$ID ^ 1)))
    refused "$ENOENT" confirm "$ID" "$unknown"
    reason "$unknown is not held"
    for text in '' ' ' yes "${ID}0" "${ID:1}" "$ID,$ID" "$ID no" ".state/held/$ID" "$(<".state/held/$ID")"; do
        refused "$EINVAL" confirm "$text"
    done
    refused "$EINVAL" eval 'printf "%s\0\n" $ID >.state/confirm'
    : >.state/confirm
    touch .state/confirm
    refused '' eval 'echo $ID >.state/held/$ID'
    # An ordinary user is already stopped by the mode of .state.
    if [ "$EUID" = 0 ]; then error=$EPERM; else error=$EACCES; fi
    refused "$error" rm .state/confirm
    refused "$error" rmdir .state/held
    holds "$ID"
    rm ".state/held/$ID"
    refused "$ENOENT" confirm "$ID"
    held '*' 'mkdir admin/delete_topics/t'
    is "$(zxid)" "$before"
    remount -o confirm
    holds
    refused "$ENOENT" confirm "$ID"
    held '*' 'mkdir admin/delete_topics/t'
    printf '\xef\xbb\xbf %s\r\n' "$ID" >.state/confirm
    settle
    gone t
    refused "$ENOENT" confirm "$ID"
}

@test "the lines of one write are held whole, and later ones are not taken" {
    held 'config/topics/t: retention.ms -1 -> 7 (7 ms); flush.ms * -> 2 (2 ms); segment.ms * -> 1 (1 ms); *covers 3 lines' \
        'at_once segment.ms=1 retention.ms=7 flush.ms=2 >>config/topics/t'
    is "$(config t)" retention.ms=-1
    confirm "$ID"
    is "$(config t)" 'flush.ms=2 retention.ms=7 segment.ms=1'
    held 'config/topics/u: retention.ms -1 -> 7 (7 ms); *read by no group*' \
        '{ echo segment.ms=1; echo retention.ms=7; echo flush.ms=2; } >>config/topics/u'
    is "$(config u)" 'retention.ms=-1 segment.ms=1'
    held 'config/topics/u: retention.ms -1 -> 7 (7 ms); *; afterwards the file has 2 keys: retention.ms=7, segment.ms=3; covers 2 lines' \
        '{ echo segment.ms=3; echo retention.ms=7; echo flush.ms=2; } >config/topics/u'
    is "$(config u)" 'retention.ms=-1 segment.ms=1'
    confirm "$ID"
    is "$(config u)" 'retention.ms=7 segment.ms=3'
}

@test "confirm=all previews each operation, and passes what changes nothing" {
    local before
    at_once segment.ms=1 flush.ms=2 >>config/topics/t
    plan u 0 2,1 >admin/reassign_partitions
    mkdir notes
    settle
    remount -o confirm=all
    { echo segment.ms=1 && echo retention.ms=-1 && echo flush.ms=2; } >config/topics/t
    echo segment.ms=1 >>config/topics/t
    refused "$ENOENT" bash -c 'echo -cleanup.policy >>config/topics/t'
    sed -i s/nothing// config/topics/t
    holds
    before=$(zxid && dump)
    held 'brokers/topics/v: creates topic v with 2 partitions, replication factor 3, flush.ms=4 (4 ms)' \
        'put brokers/topics/v "{\"partitions\":2,\"replication_factor\":3,\"config\":{\"flush.ms\":\"4\"}}"'
    held '*: partitions of t 1 -> 2; keys will map to other partitions; this cannot be undone' 'mkdir brokers/topics/t/partitions/1'
    held 'config/topics/t: segment.ms 1 (1 ms) -> 5 (5 ms)' 'echo segment.ms=5 >>config/topics/t'
    held '*: log.cleaner.threads unset -> 2' 'echo log.cleaner.threads=2 >>config/brokers/1'
    held '*: producer_byte_rate unset -> 6 (6 bytes/s)' 'echo producer_byte_rate=6 >>config/clients/app'
    held '*: User:a is allowed Read from any host; as the first ACL *' 'acls "User:a Allow" >kafka-acl/Topic/t'
    held '*: elects the preferred leaders of u-0' 'plan u 0 2,1 >admin/preferred_replica_election'
    held '*: reassigns 1 partition; copies 1 replica (0 bytes); no throttle, no max_moves; broker 2 loses *; t-0 ?1,2? -> ?1,3?' 'plan t 0 1,3 >admin/reassign_partitions'
    held '*: deletes u with *' 'mkdir admin/delete_topics/u'
    held 'notes: removes notes' 'rmdir notes'
    is "$(zxid && dump)" "$before"
    confirm "$(ls .state/held)"
    settle
    holds
    gone u
    is "$(config v) $(assigned t 0) $(cd brokers/topics/t/partitions && echo *)" 'flush.ms=4 1,3 0 1'
    is "$(config t)" 'flush.ms=2 retention.ms=-1 segment.ms=5'
    cat config/brokers/1 config/clients/app kafka-acl/Topic/t
    [ ! -e notes ]
}

@test "Kafka's clients are never held, and their changes make a confirmation fail" {
    local of_value of_topic
    held '*' 'echo retention.ms=7 >>config/topics/t'
    of_value=$ID
    held '*' 'mkdir admin/delete_topics/u'
    of_topic=$ID
    PYTHONPATH=$BATS_TEST_DIRNAME/../../lib python3 -B -c '
import sys
from kafka_wire import Broker
b = Broker(int(sys.argv[1]))
b.ask("IncrementalAlterConfigs", 1, Resources=[{"ResourceType": 2, "ResourceName": "t", "Configs": [{"Name": "retention.ms", "Value": "8"}]}])
gone = b.ask("DeleteTopics", 6, TimeoutMs=30000, Topics=[{"Name": "u"}])["Responses"][0]
assert gone["ErrorCode"] == 0, gone' "$(field brokers/ids/1 .port)"
    settle
    gone u
    topic u '{"0":[1,2]}'
    holds "$of_value" "$of_topic"
    refused "$EBUSY" confirm "$of_value"
    refused "$EBUSY" confirm "$of_topic"
    reason 'the id of topic u'
    holds
    settle
    is "$(config t) $(leader u 0)" 'retention.ms=8 1'
}

@test "a held line is one line, and no file shows a secret" {
    held '*' 'acls "User:a\\nb\\u001b[2J Deny" >kafka-acl/Topic/t'
    held '*' 'acls "User:a\\r\\tb Deny" >kafka-acl/Group/g'
    mkdir config/users/a%0Ab
    credential YQ== >>config/users/a%0Ab/.data
    echo plugin.token=$SECRET >>config/brokers/1
    held '*: user a*b loses its credential SCRAM-SHA-256 for a new one' 'credential Yg== >>config/users/a%0Ab/.data'
    held '*: broker 1 loses its secret plugin.token for a new one; *' 'echo plugin.token=${SECRET}2 >>config/brokers/1'
    is "$(cat .state/held/* | wc -l) $(grep -c 'held as' .state/errors)" '4 4'
    run -1 grep -r '[[:cntrl:]]' .state/held .state/errors
    run -1 grep -r $SECRET .state/held
    confirm "$(ls .state/held)"
    grep salt=Yg== config/users/a%0Ab/.data
    grep ${SECRET}2 config/brokers/1
    settle
    run -1 grep $SECRET .state/{errors,events,undo} "$W/daemon.log"
}

@test "only a user who may write can confirm or discard, and the record names both" {
    needs_root 'act as another user'
    local secret
    member() { setpriv --reuid=1001 --regid=tty --clear-groups bash -c "$1"; }
    stranger() { setpriv --reuid=1002 --regid=1002 --clear-groups bash -c "$1"; }
    remount -o confirm,allow_other,gid=tty,umask=002
    mkdir config/users/a
    credential YQ== >>config/users/a/.data
    held '*' 'credential Yg== >>config/users/a/.data'
    secret=$ID
    held '*' 'echo retention.ms=7 >>config/topics/t'
    refused "$EACCES" stranger "echo $ID >.state/confirm"
    refused "$EACCES" stranger "rm -f .state/held/$ID"
    refused "$EACCES" stranger 'echo retention.ms=-1 >>config/topics/t'
    refused "$EACCES" member "echo $ID $secret >.state/confirm"
    reason "only the mount's owner may confirm $secret"
    holds "$ID" "$secret"
    member "echo $ID >.state/confirm"
    grep 'user 0 changed /config/topics/t, confirmed by user 1001;' .state/events
    held '*' 'member "echo retention.ms=6 >>config/topics/t"'
    confirm "$ID" "$secret"
    grep 'user 1001 changed /config/topics/t, confirmed by user 0;' .state/events
    held '*' 'echo retention.ms=5 >>config/topics/t'
    member "rm .state/held/$ID"
    holds
}

@test "undo reverts a confirmed write, and knows nothing of a held one" {
    remount -o confirm
    held '*' 'echo retention.ms=7 >>config/topics/t'
    confirm "$ID"
    held '*' 'echo retention.ms=7 >>config/topics/u'
    cat .state/undo >"$W/undo"
    run -1 grep topics/u "$W/undo"
    dash -eu "$W/undo"
    is "$(config t)" retention.ms=-1
    holds "$ID"
}

@test "brokers stop and start at once, and without the option nothing is held" {
    remount -o confirm=all
    kill_broker 3
    stop_broker 2
    is "$(ls brokers/ids)" 1
    start_broker 3
    echo running >.state/brokers/2/state
    until_says running broker_state 2
    is "$(echo brokers/ids/*)" 'brokers/ids/1 brokers/ids/2 brokers/ids/3'
    holds
    is "$(echo .state/{confirm,held}*)" '.state/confirm .state/held'
    remount -o guard
    is "$(echo .state/{confirm,held}*)" '.state/confirm* .state/held*'
    refused "$ENOENT" stat .state/held
    refused '' confirm 3fa9c1
    echo retention.ms=7 >>config/topics/t
}

@test "patch is held as a write to its target, not to its temporary file" {
    held '*' 'acls "User:bob Allow" "User:eve Deny" >kafka-acl/Topic/t'
    confirm "$ID"
    sed s/bob/rob/ kafka-acl/Topic/t | diff -u kafka-acl/Topic/t - >"$W/change" || true
    run ! patch kafka-acl/Topic/t "$W/change"
    [[ $(cat .state/held/*) == ??????" kafka-acl/Topic/t: User:bob loses Read from any host; User:rob is allowed Read from any host; afterwards "* ]]
    ls .state/held >.state/confirm
    is "$(ls kafka-acl/Topic) $(grep -c rob kafka-acl/Topic/t)" 't 1'
}

@test "a plan that lowers the factor names a remaining replica that is down" {
    held '*replication factor 2 -> 1, min.insync.replicas 1' 'plan t 0 2 >admin/reassign_partitions'
    kill_broker 2
    settle
    refused "$EBUSY" confirm "$ID"
    held '*; t-0 keeps a replica on broker 2, which is down; would warn: *' 'plan t 0 2 >admin/reassign_partitions'
}

@test "a confirmed throttle reports to its confirmation, and not to the held call, which has ended" {
    local rate
    remount -o confirm=all
    echo paused >.state/brokers/3/replication
    held '*' 'plan t 0 1,3 >admin/reassign_partitions'
    confirm "$ID"
    for rate in $(seq 40); do
        held '*' "echo ${rate}M >.state/admin/throttle"
        confirm "$ID"
    done
    is "$(field config/brokers/3 '.config["follower.replication.throttled.rate"]')" 40000000
    run -1 grep CRITICAL "$W/daemon.log"
}
