# A change gets the same verdict by each way that can make it: a line, JSON, .state/admin/topics and --apply.
# The verdicts are `invalid` (EINVAL or ENOENT), `refused` (by a guard), `held` and `applied`.
# Two differences are intended. A guard refuses a document that drops a Deny or a protected key without naming it, and
# --apply deletes no internal topic even with -o noguard.
# bats file_tags=slow
load ../../lib/mount
load ../../lib/proxy
load ../../lib/repository

# H is a hosted cluster with -o confirm, M is a mount of its brokers through kafka://, and R is a directory that equals it.
setup() {
    new_cluster "${AUTHORIZER[@]}" allow.everyone.if.no.acl.found=true
    start_kafkafs -o notify
    cd "$M" || return
    echo '{"topics":{"orders":{"partitions":2,"replication_factor":2,"config":{"retention.ms":"-1"}},
        "table":{"partitions":1,"replication_factor":1,"config":{"cleanup.policy":"compact"}},
        "empty":{"partitions":1,"replication_factor":1}}}' >.state/admin/topics
    topic __transaction_state '{"0":[1]}'
    echo 'orders * 0 100 2020-01-01T00:00:00Z' >.state/topics/orders/offsets
    echo 'table * 0 100 2020-01-01T00:00:00Z' >.state/topics/table/offsets
    echo 'empty * 0 0 -' >.state/topics/empty/offsets
    mkdir -p .state/groups/billing config/users/anna kafka-acl/{Topic,Cluster}
    echo 'orders * 50' >.state/groups/billing/offsets
    echo producer_byte_rate=9000 | tee -a config/clients/app 'config/clients/<default>' >/dev/null
    acl kafka-acl/Topic/orders Allow:anna Allow:bert
    cd "$W" || return
    stop_kafkafs
    start_hosted -o confirm
    export XDG_STATE_HOME=$W/state
    # shellcheck disable=SC2034 # The libraries read it.
    C=kafka://$(<"$H/.state/bootstrap")
    start_kafkafs -o write,confirm
    mkdir -p "$M/kafka-acl/Cluster"
    save
    cp -r "$R" saved
    WRONG=
}

# judge WAY COMMAND...: runs the command in both mounts, and compares each verdict with WANT.
judge() {
    local mount said got
    for mount in "$H" "$M"; do
        begin_command
        if said=$(cd "$mount" && "${@:2}" 2>&1); then
            got=applied
        elif names_error "$said" "$EINVAL" || names_error "$said" "$ENOENT"; then
            got=invalid
        elif names_error "$said" "$EPERM" && [ -n "$(ls "$mount/.state/held")" ]; then
            got=held
            rm "$mount"/.state/held/*
        elif names_error "$said" "$EPERM" || names_error "$said" "$EBUSY"; then
            got=refused
        else
            got=$said
        fi
        compare "$1 in ${mount##*/}" "$got" "$(reasons "$mount")"
    done
}
compare() {
    [[ $2 =~ ^($WANT)$ ]] || WRONG+="$ROW, by $1: $2 instead of $WANT. $3"$'\n'
}

# judge_directory: the verdict on R, which is then restored. --apply must stop for the same reason as --diff.
judge_directory() {
    local status=0 got
    review 2>why || status=$?
    case $status in
    1) got=$(sed -n 's/^risky .*/held/p; s/^change .*/applied/p' changes) ;;
    2) if review -o noguard 2>/dev/null || [ $? = 1 ]; then got=refused; else got=invalid; fi ;;
    *) got='no difference' ;;
    esac
    compare --diff "$got" "$(cat why)"
    if [ $status = 2 ]; then
        apply 2>&1 | cmp -s - why || compare --apply 'another reason' ''
    fi
    rm -r "$R"
    cp -r saved "$R"
}

append() { echo "$2" >>"$1"; }
replace() { echo "$2" >"$1"; }
# with_line FILE KEY=VALUE: the JSON of that config in H, with this value.
with_line() {
    { cat "$H/$1" 2>/dev/null || echo '{"version":1}'; } | jq -c --arg k "${2%%=*}" --arg v "${2#*=}" '.config[$k] = $v'
}

# Each of these makes one kind of change by all of its ways.

# topics TOPIC FIELDS
topics() {
    judge .state/admin/topics replace .state/admin/topics "{\"topics\":{\"$1\":$2}}"
    edit ".[\"$1\"] += $2"
    judge_directory
}
# config FILE KEY=VALUE
config() {
    local document
    document=$(with_line "$1" "$2")
    judge 'a line' append "$1" "$2"
    judge JSON replace "$1" "$document"
    case $1 in
    config/topics/*) topics "${1##*/}" "$(jq -c '{config}' <<<"$document")" ;;
    config/brokers/*) ;;
    *)
        put "$R/access/$1" "$document"
        judge_directory
        put "$R/access/$1" "$(jq -r '.config | to_entries[] | "\(.key)=\(.value)"' <<<"$document")"
        judge_directory
        ;;
    esac
}
# new_topic TOPIC FIELDS
new_topic() {
    judge JSON replace "brokers/topics/$1" "$2"
    judge create_topics replace .state/admin/create_topics "{\"topics\":{\"$1\":$2}}"
    topics "$1" "$2"
}
# partitions TOPIC COUNT
partitions() {
    judge JSON replace "brokers/topics/$1/.data" \
        "$(jq -c --argjson n "$2" '.partitions |= (. as $old | [range($n) | {"\(.)": ($old["\(.)"] // $old["0"])}] | add)' \
            "$H/brokers/topics/$1/.data")"
    topics "$1" "{\"partitions\":$2}"
}
# deletion TOPIC
deletion() {
    judge mkdir mkdir "admin/delete_topics/$1"
    judge JSON replace admin/delete_topics/.data "{\"topics\":[\"$1\"]}"
    edit ".[\"$1\"] = {delete: $(jq .topic_id "$H/brokers/topics/$1/.data")}"
    judge_directory
}
# records TOPIC OFFSET
records() {
    judge 'a line' replace .state/admin/delete_records "$1 0 $2"
    judge JSON replace .state/admin/delete_records "{\"partitions\":[{\"topic\":\"$1\",\"partition\":0,\"offset\":$2}]}"
}
# entry FILE PERMISSION OPERATION HOST PRINCIPAL
entry() {
    local added all
    added=$(jq -nc '$ARGS.positional as [$permissionType, $operation, $host, $principal]
        | {version: 1, acls: [{$principal, $permissionType, $operation, $host}]}' --args "${@:2}")
    all=$({ cat "$H/$1" 2>/dev/null || echo '{}'; } | jq -c --argjson new "$added" '{version: 1, acls: (.acls + $new.acls)}')
    judge 'a line' append "$1" "${*:2}"
    judge 'appended JSON' append "$1" "$added"
    judge JSON replace "$1" "$all"
    put "$R/access/$1" "$all"
    judge_directory
}
# no_entry FILE PERMISSION OPERATION HOST PRINCIPAL
no_entry() {
    local rest
    rest=$(jq -c --arg entry "${*:2}" \
        'del(.acls[] | select("\(.permissionType) \(.operation) \(.host) \(.principal)" == $entry))' "$H/$1")
    judge 'a line' append "$1" "-${*:2}"
    judge JSON replace "$1" "$rest"
    put "$R/access/$1" "$rest"
    judge_directory
}
# no_key TOPIC KEY
no_key() {
    local rest
    rest=$(jq -c --arg key "$2" 'del(.config[$key])' "$H/config/topics/$1")
    judge 'a line' append "config/topics/$1" "-$2"
    judge JSON replace "config/topics/$1" "$rest"
    topics "$1" "$(jq -c '{config}' <<<"$rest")"
}

# table: judges each row `VERDICT KIND ARGUMENT...` of stdin. Nothing may have changed afterwards.
table() {
    local before words
    before=$("$KAFKAFS" --dump "$H")
    while read -ra words -u 5; do
        WANT=${words[0]} ROW=${words[*]:1}
        "${words[@]:1}"
    done 5<&0 </dev/null
    [ -z "$WRONG" ] || fail "$WRONG" || return
    is "$("$KAFKAFS" --dump "$H")" "$before" 'the tree'
}

@test "configs and quotas" {
    table <<'END'
invalid config config/topics/orders retention.ms=soon
invalid config config/topics/orders retention.msec=5
invalid config config/topics/orders retention.ms=
invalid config config/topics/orders min.insync.replicas=0
invalid config config/topics/orders log.retention.ms=5
held config config/topics/orders retention.ms=7
held config config/topics/orders retention.bytes=7
held config config/topics/table cleanup.policy=delete
invalid config config/brokers/<default> retention.ms=5
invalid config config/brokers/1 cleanup.policy=compact
invalid config config/brokers/1 log.cleaner.threads=many
held config config/brokers/<default> log.retention.ms=7
invalid config config/clients/app producer_byte_rate=fast
invalid config config/clients/app producer_rate=5
invalid config config/clients/app connection_creation_rate=5
held config config/clients/<default> producer_byte_rate=10
held config config/clients/<default> consumer_byte_rate=5000000
held config config/ips/<default> connection_creation_rate=5
END
}

@test "topics and messages" {
    table <<'END'
invalid new_topic new {"partitions":0}
invalid new_topic new {"partitions":1,"replication_factor":4}
invalid new_topic new {"partitions":1,"config":{"retention.ms":"soon"}}
invalid new_topic new {"partitions":1,"replicas":2}
invalid new_topic a:b {"partitions":1}
invalid partitions orders 1
held partitions table 2
held deletion orders
refused|invalid deletion __transaction_state
held records orders 10
refused records orders 60
END
}

@test "ACL entries" {
    table <<'END'
invalid entry kafka-acl/Topic/orders Deny Read * user:bob
invalid entry kafka-acl/Topic/orders Allow Read * User:
invalid entry kafka-acl/Topic/orders Allow Read * User:a,User:b
invalid entry kafka-acl/Topic/orders Deny Read db.example.org User:bob
invalid entry kafka-acl/Topic/orders Deny Read 10.0.0.0/8 User:bob
invalid entry kafka-acl/Topic/orders Allow Reed * User:bob
invalid entry kafka-acl/Topic/orders Allow Read * bob
held entry kafka-acl/Topic/orders Deny Read * User:anna
held entry kafka-acl/Topic/table Allow Read * User:anna
refused entry kafka-acl/Cluster/kafka-cluster Allow Describe * User:ui
refused entry kafka-acl/Cluster/kafka-cluster Deny ClusterAction * User:*
END
}

@test "removals" {
    "$KAFKAFS" -o write,noguard --run "$C" -- sh -ec 'mkdir -p kafka-acl/Cluster
        printf "Allow %s * User:admin\n" Alter Describe >>kafka-acl/Cluster/kafka-cluster
        echo "Deny Read * User:eve" >>kafka-acl/Topic/orders' 3>&-
    settle
    save
    cp -r "$R/." saved
    table <<'END'
held no_entry kafka-acl/Topic/orders Allow Read * User:anna
held no_entry kafka-acl/Cluster/kafka-cluster Allow Describe * User:admin
refused no_entry kafka-acl/Cluster/kafka-cluster Allow Alter * User:admin
refused entry kafka-acl/Cluster/kafka-cluster Deny Alter * User:admin
held|refused no_entry kafka-acl/Topic/orders Deny Read * User:eve
held|refused no_key orders retention.ms
END
}

@test "control: a harmless change is applied by every way" {
    put "$QUOTAS/clients/app" producer_byte_rate=8000
    WANT=applied judge_directory
    is "$WRONG" ''
    run ! table <<<'held config config/topics/empty flush.ms=5'
    is "$(grep -c 'applied instead of held' <<<"$output")" 6
}
