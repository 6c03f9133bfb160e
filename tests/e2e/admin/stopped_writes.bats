# The table "Which writes are stopped" in docs/reference/live-writes.md is true of kafka://, in front of hosted brokers.
# shellcheck disable=SC2016 # The commands are evaluated later.
load ../../lib/mount
load ../../lib/run
load ../../lib/held
load ../../lib/terminal

setup() {
    new_cluster "${AUTHORIZER[@]}" allow.everyone.if.no.acl.found=true
    start_kafkafs -o notify
    LIVE=kafka://$(<"$M/.state/bootstrap")
    export LIVE W KAFKAFS XDG_STATE_HOME=$W/state XDG_RUNTIME_DIR=$W/runtime
    mkdir -p "$XDG_RUNTIME_DIR" "$M/kafka-acl/Topic"
    cd "$W" || return
}

# Lines of ROW|PREPARATION|WRITE. ROW is a pattern for the first column. The preparation runs in the hosted cluster, and the
# write in the mount under test. Each line gets a new topic T on brokers 1 and 2. The last lines leave broker 3 dead.
writes() {
    cat <<'END'
Create a topic|:|echo '{"partitions":1}' >brokers/topics/new-$T
Add partitions|fill|mkdir brokers/topics/$T/partitions/1
Add partitions to a compacted*|fill; set_key cleanup.policy=compact|mkdir brokers/topics/$T/partitions/1
Add partitions to an internal*|topic __transaction_state '{"0":[1]}'|mkdir brokers/topics/__transaction_state/partitions/1
Delete an empty topic*|:|mkdir admin/delete_topics/$T
Delete a topic that has*|fill|mkdir admin/delete_topics/$T
Delete a topic that has*|commit 0|mkdir admin/delete_topics/$T
Delete an internal topic|:|mkdir admin/delete_topics/__transaction_state
Delete messages that every*|fill; commit 50|echo "$T 0 50" >.state/admin/delete_records
Delete messages that every*|fill|echo "$T 0 50" >.state/admin/delete_records
Delete messages that a group*|fill; commit 49|echo "$T 0 50" >.state/admin/delete_records
Set or remove any other*|fill|echo max.message.bytes=10 >>config/topics/$T
Set or remove any other*|fill; set_key segment.ms=900000|echo '{"version":1,"config":{}}' >config/topics/$T
Set or remove any other*|fill|echo retention.ms=-1 >>config/topics/$T
Set or remove any other*|:|echo producer_byte_rate=1 >>config/clients/$T
Set or remove any other*|echo producer_byte_rate=1 >config/clients/$T|echo -producer_byte_rate >>config/clients/$T
*quota of `<default>`|:|echo producer_byte_rate=9000 >>'config/clients/<default>'
*quota of `<default>`|echo consumer_byte_rate=9000 >>'config/clients/<default>'|echo consumer_byte_rate=800 >>'config/clients/<default>'
Set or remove any other*|echo request_percentage=9 >>'config/clients/<default>'|echo request_percentage=10 >>'config/clients/<default>'
Set a config that*stop clients*|fill|echo min.insync.replicas=3 >>config/topics/$T
*worse value*has messages|fill|echo retention.ms=7 >>config/topics/$T
*worse value*has messages|fill; set_key retention.ms=-1|echo -retention.ms >>config/topics/$T
*worse value*has messages|fill|echo log.retention.bytes=7 >>'config/brokers/<default>'
*worse value*is empty|:|echo retention.ms=7 >>config/topics/$T
Drop a protected key*|set_key retention.ms=-1|rm config/topics/$T
Drop a protected key*|set_key retention.ms=-1|echo '{"version":1,"config":{}}' >config/topics/$T
Drop a protected key*|password|echo '{"version":1,"config":{}}' >config/users/$T/.data
Let a compacted internal*|:|echo cleanup.policy=delete >>config/topics/__transaction_state
Rewind a group|fill; commit 50|echo "$T 0 10" >>.state/groups/$T/offsets
Make a group skip*|fill; commit 50|echo "$T 0 60" >>.state/groups/$T/offsets
Make a group skip*|fill; commit 50|echo "$T 0 none" >>.state/groups/$T/offsets
Make a group skip*|fill; commit 50|rmdir .state/groups/$T
Add any other Allow|acl Allow a|echo 'Allow All * User:*' >>kafka-acl/Topic/$T
*first ACL*|:|echo 'Allow Read * User:a' >>kafka-acl/Topic/$T
Add a Deny*|acl Allow a|echo 'Deny Read * User:b' >>kafka-acl/Topic/$T
Add a Deny*|acl Allow a; acl Allow b|echo '-Allow Read * User:b' >>kafka-acl/Topic/$T
Add a Deny*|acl Allow a; acl Deny b|echo '-Deny Read * User:b' >>kafka-acl/Topic/$T
Add a Deny*|acl Allow a; acl Allow b|cat "$W/only-a" >kafka-acl/Topic/$T
Remove the last ACL*|acl Allow a|echo '-Allow Read * User:a' >>kafka-acl/Topic/$T
Drop a Deny*|acl Allow a; acl Deny b|cat "$W/only-a" >kafka-acl/Topic/$T
Drop a Deny*|acl Allow a|rm kafka-acl/Topic/$T
*ACLs of `Cluster`*|:|mkdir -p kafka-acl/Cluster; echo 'Allow Describe * User:a' >>kafka-acl/Cluster/kafka-cluster
Set a new password*|:|mkdir config/users/$T; echo 'SCRAM-SHA-256=[password=new]' >>config/users/$T/.data
Replace or remove a password*|password|echo 'SCRAM-SHA-256=[password=new]' >>config/users/$T/.data
Replace or remove a password*|password|echo -SCRAM-SHA-256 >>config/users/$T/.data
Move partitions*|fill|plan $T 0 1,3 >admin/reassign_partitions
Move partitions*|fill; begin_move|rm admin/reassign_partitions
Elect*|end_moves; plan $T 0 2,1 >admin/reassign_partitions|cat .state/plans/preferred_leaders >admin/preferred_replica_election
Elect*|:|echo 50M >.state/admin/throttle
Lower a replication factor|fill|plan $T 0 1 >admin/reassign_partitions
*can lose messages or fill*|fill_disk_3|plan $T 0 1,3 >admin/reassign_partitions
*last live in-sync*|lose_broker_3|rm admin/reassign_partitions
*last live in-sync*|:|plan offline 0 3,1 >admin/reassign_partitions
END
}
# Hosted brokers have neither eligible leader replicas nor fenced brokers, and on kafka:// no config outlasts its topic.
UNTRIED='^(Change `min.insync.replicas`|Unregister a broker|On `zk://`)'

fill() { echo "$T 0 0 100 2026-01-01T00:00:00Z" >".state/topics/$T/offsets"; }
set_key() { echo "$1" >>"config/topics/$T"; }
commit() { mkdir ".state/groups/$T" && echo "$T 0 $1" >>".state/groups/$T/offsets"; }
acl() { echo "$1 Read * User:$2" >>"kafka-acl/Topic/$T"; }
password() { mkdir "config/users/$T" && echo 'SCRAM-SHA-256=[password=old]' >>"config/users/$T/.data"; }
fill_disk_3() { echo "$T * * 1000000" >.state/tables/replicas && echo '3 - 10 10000000' >.state/tables/disks; }
begin_move() { echo paused >.state/brokers/3/replication && plan "$T" 0 1,3 >admin/reassign_partitions; }
end_moves() { echo running >.state/brokers/3/replication; }
# Leaves the topic `offline` without a leader, and the topic `moving` with only a new replica in sync.
lose_broker_3() {
    topic offline '{"0":[3]}'
    topic moving '{"0":[3]}'
    echo unclean.leader.election.enable=true >>config/topics/offline
    echo paused >.state/brokers/2/replication
    plan moving 0 1,2 >admin/reassign_partitions
    kill_broker 3
}

# The table's rows, as lines of WRITE|CELL|CELL|CELL.
rows() {
    sed -n '/^## Which writes are stopped/,/^##/s/^| \(.*\) |$/\1/p' "$BATS_TEST_DIRNAME/../../../docs/reference/live-writes.md" |
        sed '1d; s/ | /|/g; s/\*\*//g'
}

# compare COLUMN FUNCTION: the function makes each write in the mount I, and prints what has happened in the table's words.
compare() {
    local pattern preparation write cells matches expected got n=0 wrong=
    rows >"$W/rows"
    acls 'User:a Allow' >"$W/only-a"
    while IFS='|' read -ru 5 pattern preparation write; do
        matches=0 T=t$((++n))
        while IFS='|' read -ra cells; do
            # shellcheck disable=SC2053
            [[ ${cells[0]} == $pattern ]] || continue
            expected=${cells[$1]} matches=$((matches + 1))
            echo "${cells[0]}" >>"$W/tried"
        done <"$W/rows"
        is "$matches" 1 "rows that match '$pattern'"
        topic "$T" '{"0":[1,2]}'
        (cd "$M" && eval "$preparation")
        M=$I settle
        printf '%s\n' "T=$T" "$(declare -f plan)" "$write" >"$W/write"
        begin_command
        got=$("$2" "$n")
        # A write that is applied can have a warning that the table does not promise.
        [[ $got == "$expected"?( with a warning) ]] ||
            wrong+="$pattern ($write): '$got', but the table says '$expected'. $(reasons "$I")"$'\n'
    done 5< <(writes)
    [ -z "$wrong" ] || fail "$wrong"
    is "$(cut -d'|' -f1 "$W/rows" | grep -vxFf "$W/tried" | grep -vE "$UNTRIED")" '' 'rows without a write'
}

count_changes() { grep -c "user $UID " "$I/.state/events"; }
outcome_in_script() {
    local before status=0
    before=$(count_changes)
    (cd "$I" && bash "$W/write" 2>/dev/null) || status=$?
    case $status:$(($(count_changes) - before)):$(reasons "$I") in
    0:0:*) echo 'no change' ;;
    0:*' WARN '*) echo 'applied with a warning' ;;
    0:*) echo applied ;;
    *:0:*': held as '*) echo held ;;
    *:0:*' EPERM '* | *:0:*' EBUSY '*) echo refused ;;
    esac
}

# outcome_at_terminal N: makes the Nth write, and declines its question.
outcome_at_terminal() {
    local ended="write $1 has ended"
    enter "bash \"\$W/write\"; printf 'write %d has ended\\n' $1"
    until_says "*@($ended?inner 0>|[?] [[]y/N?(/a)])" screen
    if [[ $(screen) != *"$ended"* ]]; then
        enter n
        sees "$ended?inner 0>"
        echo asks
    elif [[ $(reasons "$I") == *@(EPERM|EBUSY)* && $(reasons "$I") != *': held as '* ]]; then
        echo refused
    fi
}

compare_in_script() {
    I=$W/live
    mkdir "$I"
    "$KAFKAFS" -o "$2" "$LIVE" "$I" 3>&- 4>&-
    compare "$1" outcome_in_script
    fusermount3 -u "$I"
}

@test "the column of -o write" {
    compare_in_script 1 write
}

@test "the column of -o confirm" {
    compare_in_script 2 confirm
}

# bats test_tags=slow
@test "the column of -i" {
    open_terminal
    interact
    compare 3 outcome_at_terminal
}
