# -o confirm on kafka://, through a proxy in front of hosted brokers, as in bootstrap.bats. Their topics are empty.
# shellcheck disable=SC2016 # held evaluates its script
# bats file_tags=slow
load ../../lib/mount
load ../../lib/proxy
load ../../lib/held

setup() {
    new_cluster "${AUTHORIZER[@]}"
    start_hosted -o notify
    M=$H topic t '{"0":[1,2]}'
    M=$H topic u '{"0":[1,2]}'
    echo cleanup.policy=compact >"$H/config/topics/u"
    M=$H settle
    start_proxy
}

begin() {
    start_kafkafs -o "$1",refresh=0
    cd "$M" || return
    : >"$P/requests"
}
# The zxid of the cluster's last change.
zxid() { cat "$H/.state/settled"; }
# sent REGEX: the kinds of request that match.
sent() { grep -E "$1" "$P/requests" | sort -u | xargs; }

# Each of these takes something away from a topic that has messages.
harm_empty_topics() {
    echo retention.ms=7 >>config/topics/t
    echo log.retention.ms=7 >>'config/brokers/<default>'
    mkdir brokers/topics/u/partitions/1
    mkdir admin/delete_topics/t
}

@test "plain -o write does not ask what topics hold" {
    begin write
    harm_empty_topics
    is "$(sent 'ListOffsets|Groups|OffsetFetch|DescribeLogDirs')" ''
}

@test "-o confirm asks, and passes writes to topics that are empty" {
    begin confirm
    harm_empty_topics
    is "$(sent 'ListOffsets|ListGroups|DescribeLogDirs')" 'DescribeLogDirs ListGroups ListOffsets'
    holds
}

@test "a write whose effect is unknown is held, and its line says why" {
    local before
    begin confirm
    before=$(zxid)
    echo 29 >"$P/error.ListOffsets"
    held '*-> 7 (7 ms); an unknown number of messages may expire; *not everything is known: *' 'echo retention.ms=7 >>config/topics/t'
    held '*; an unknown number of messages *-> 7 (7 ms) for t, u*' 'echo log.retention.ms=7 >>"config/brokers/<default>"'
    held '*is compacted and has an unknown number of messages*' 'mkdir brokers/topics/u/partitions/1'
    held '*deletes t with an unknown number of messages*last write unknown*' 'mkdir admin/delete_topics/t'
    rm "$P/error.ListOffsets" .state/held/*
    echo 31 >"$P/error.ListGroups"
    held '*deletes t with 0 messages*groups unknown; not everything is known: *' 'mkdir admin/delete_topics/t'
    rm "$P/error.ListGroups"
    touch "$P/hangup.ListGroups"
    held '*deletes u with 0 messages*groups unknown; not everything is known: *' 'mkdir admin/delete_topics/u'
    is "$(zxid)" "$before"
    confirm "$ID"
    M=$H settle
    M=$H gone u
}

@test "a value that the brokers do not tell counts as worse" {
    begin confirm
    echo retention.ms=8 >>config/topics/t
    echo 29 >"$P/error.ListOffsets"
    echo 'own 2' >"$P/spoil.DescribeConfigs"
    held '* 8 (8 ms) -> unknown (default); *not every value is known: broker 2 *' 'echo -retention.ms >>config/topics/t'
    echo 'own t' >"$P/spoil.DescribeConfigs"
    held '*the topic may be compacted *' 'mkdir brokers/topics/t/partitions/1'
    held '*not every value is known: *-> 7 (7 ms) for t, u*' 'echo log.retention.ms=7 >>"config/brokers/<default>"'
    refused '' eval 'echo retention.ms=7 >>config/topics/t'
    reason 'config'
    is "$(field "$H/config/topics/t" '.config[]')" 8
}

@test "a held write is only validated, and an invalid one is not held" {
    local before
    plan u 0 2,1 >"$H/admin/reassign_partitions"
    before=$(zxid)
    begin confirm=all
    held '*creates topic v*' 'topic v "{\"0\":[1]}"'
    held '*partitions of t 1 -> 2' 'mkdir brokers/topics/t/partitions/1'
    held '*segment.ms * -> 5 *' 'echo segment.ms=5 >>config/topics/t'
    held '*producer_byte_rate unset -> 6*' 'echo producer_byte_rate=6 >>config/clients/app'
    held '*User:a is denied*' 'acls "User:a Deny" >kafka-acl/Topic/t'
    held '*elects *' 'plan u 0 2,1 >admin/preferred_replica_election'
    held '*replication factor 2 -> 1*' 'plan t 0 1 >admin/reassign_partitions'
    held '*deletes u*' 'mkdir admin/delete_topics/u'
    is "$(zxid)" "$before"
    # these four have a flag that makes them validate only
    is "$(sent 'Alter|Create|Delete|Elect')" 'AlterClientQuotas CreatePartitions CreateTopics IncrementalAlterConfigs'
    refused "$EINVAL" eval 'echo flush.ms=soon >>config/topics/t'
    is "$(cat .state/held/* | wc -l)" 8
    confirm "$(ls .state/held)"
    holds
    M=$H settle
    M=$H gone u
    is "$(M=$H assigned t 0) $(M=$H leader v 0) $(field "$H/config/topics/t" '.config[]')" '1 1 5'
    cat "$H"/{config/clients/app,kafka-acl/Topic/t,brokers/topics/t/partitions/1/state}
}

@test "a write stays held if its effect is unknown at the confirmation" {
    begin confirm=all
    held '*deletes t with 0 messages*read by no group' 'mkdir admin/delete_topics/t'
    echo 31 >"$P/error.ListGroups"
    refused "$EBUSY" confirm "$ID"
    reason 'still held, because its effect is unknown now'
    rm "$P/error.ListGroups"
    confirm "$ID"
    M=$H settle
    M=$H gone t
}

@test "a confirmed write whose outcome is unknown is no longer held, so it cannot be sent twice" {
    begin confirm=all
    held '*partitions of t 1 -> 2' 'mkdir brokers/topics/t/partitions/1'
    touch "$P/hangup.CreatePartitions"
    refused 'timed out' confirm "$ID"
    reason 'the outcome is unknown'
    rm "$P/hangup.CreatePartitions"
    holds
    : >"$P/requests"
    refused "$ENOENT" confirm "$ID"
    is "$(sent CreatePartitions)" ''
}

# The topics, and the number of held writes.
outcome() { echo "$(cd "$H/brokers/topics" && echo *) $(find .state/held -type f | wc -l)"; }
# interrupted_confirmation SIGNAL: the signal reaches the writer of three ids while the first write is being sent.
interrupted_confirmation() {
    local name writer
    begin confirm=all
    for name in a b c; do
        held "*creates topic $name*" "topic $name '{\"0\":[1]}'"
        echo "$ID" >>"$W/ids"
    done
    pause "$PROXY"
    env --default-signal=INT busybox dd status=none <"$W/ids" >.state/confirm 3>&- &
    writer=$!
    until_in_call $writer '0x1 0x* 0x15 *' # It waits in the write of 21 bytes to stdout.
    kill "-$1" $writer
    resume
    wait $writer || true
    M=$H settle
}

@test "SIGINT ends a confirmation after the current write, and the others stay held" {
    interrupted_confirmation INT
    is "$(outcome)" 'a t u 2'
    reason 'interrupted after 1 of the writes; the other 2 stay held'
}

@test "so does SIGKILL" {
    interrupted_confirmation KILL
    is "$(outcome)" 'a t u 2'
}

@test "control: a resized window does not end it" {
    interrupted_confirmation WINCH
    is "$(outcome)" 'a b c t u 0'
}
