# shellcheck shell=bash
# What the tests of the released interface share: a cluster, and checks against the tables in this directory.

TIME='[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8}(\.[0-9]+)?Z'

setup() {
    new_cluster authorizer.class.name=kafka.security.authorizer.AclAuthorizer
    cd "$W" || return
}

teardown() {
    local result=0
    end_cluster || result=1
    if [ -n "${HOSTED-}" ]; then DAEMON=$HOSTED daemon_ends 0 || result=1; fi
    if [ -n "${PROXY-}" ]; then kill "$PROXY"; fi
    if [ -n "${ENDPOINT-}" ]; then kill "$ENDPOINT"; fi
    if [ -n "${ENSEMBLE_PID-}" ]; then kill "$ENSEMBLE_PID"; fi
    return $result
}

# exits STATUS ARGUMENT...: runs kafkafs, with its output in the files out and err.
exits() {
    local result=0
    "$KAFKAFS" "${@:2}" >out 2>err 3>&- 4>&- || result=$?
    is "$result" "$1" "exit status of kafkafs ${*:2} ($(<err))"
}

# has_line FILE PATTERN
has_line() {
    grep -Eqx -- "$2" "$1" || fail "$1 has no line '$2': $(head -n 20 "$1")"
}

# matches TEXT PATTERN
matches() {
    [[ $1 =~ ^($2)$ ]] || fail "got '$1', want '$2'"
}

# has_json FILE FILTER
has_json() {
    is "$(jq "$2" "$1")" true "$2 of $(<"$1")"
}

# has_keys FILE OBJECT KEY...
has_keys() {
    is "$(jq -c --arg want "${*:3}" "(\$want / \" \") - ($2 | keys)" "$1")" '[]' "missing keys of $1"
}

# dump_with [RULE]: a dump that triggers the rule, or a healthy one.
dump_with() {
    awk -v rule="${1-}" '
        /^#/ || !NF { next }
        $1 == "=" { skip = $2 != rule; next }
        skip { next }
        $1 == "-" { delete nodes[$2]; next }
        { nodes[$1] = $0 }
        END { for (path in nodes) print nodes[path] }' "$BATS_TEST_DIRNAME/rules.txt" | sort
}

# reports RULE ARGUMENT...
reports() {
    run "$KAFKAFS" --check "${@:2}"
    # shellcheck disable=SC2154 # set by run
    [[ $output =~ (^|$'\n')(error|kraft|note)" $1 /" ]] || fail "rule $1 is not reported: $output"
}

# A mounted cluster with something to show in every part of .state.
busy_cluster() {
    echo "log.dirs=$D/2,$D/2b" >>"$C/server-2.properties"
    start_kafkafs -o notify
    mv "$D/2b" failed-disk
    settle
    topic orders '{"0":[1,2],"1":[1,3],"2":[3]}'
    topic payments '{"0":[1,3]}'
    topic moving '{"0":[1,2]}'
    settle
    printf '%s\n' min.insync.replicas=2 leader.replication.throttled.replicas=0:1,1:1 \
        follower.replication.throttled.replicas=1:1 >>"$M/config/topics/orders"
    echo log.cleaner.threads=2 >>"$M/config/brokers/1"
    echo message.max.bytes=2000000 >>"$M/config/brokers/<default>"
    echo producer_byte_rate=1000 >>"$M/config/users/anna"
    echo consumer_byte_rate=2000 >>"$M/config/clients/app"
    echo connection_creation_rate=10 >>"$M/config/ips/127.0.0.9"
    mkdir -p "$M/kafka-acl/Topic"
    echo 'Allow Read * User:CN=a b' >>"$M/kafka-acl/Topic/orders"
    kill_broker 3
    delete_topic payments
    put_line "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"moving","partition":0,"replicas":[3]}]}'
    settle
}

# Copies the mounted tree to the mock ZooKeeper. The brokers keep running; C and M are then for a zk:// mount.
publish_cluster() {
    local path file
    start_ensemble
    while read -r path; do
        # start_ensemble has made these.
        if [[ $path =~ ^(admin(/delete_topics)?|brokers(/ids|/topics)?|config(/changes|/topics|/users)?)$ ]]; then continue; fi
        file=$M/$path
        if [ -d "$file" ]; then file+=/.data; fi
        if [ -f "$file" ]; then zk create "/$path" "$(<"$file")"; else zk create "/$path"; fi
    done < <(find "$M" -mindepth 1 \( -name '.*' -o -name zookeeper \) -prune -o -printf '%P\n')
    HOSTED=$DAEMON DAEMON='' C=zk://$Z M=$W/live
    mkdir "$M"
}

# Puts tests/lib/kafka_proxy.py, with its files in proxy/, in front of the mounted cluster. H is then that mount, and C
# and M are for a kafka:// mount.
# shellcheck disable=SC2034 # the tests read H
proxy_cluster() {
    H=$M start_proxy
    HOSTED=$DAEMON DAEMON='' H=$M M=$W/live
    mkdir "$M"
}

# Makes the brokers behind the proxy tell of one group: team/billing has one member, and has read 10 of 17 messages.
invent_group() {
    echo '{"Groups": [{"GroupId": "team/billing", "ProtocolType": "consumer", "GroupState": "Stable", "GroupType": "classic"}]}' \
        >proxy/set.ListGroups
    # version 0 of an assignment, with partition 0 of orders
    echo '{"GroupState": "Stable", "ProtocolType": "consumer", "Members": [{"MemberId": "app-1", "ClientId": "app",
        "ClientHost": "/127.0.0.1", "MemberAssignment": "00000000000100066f72646572730000000100000000ffffffff"}]}' \
        >proxy/set.DescribeGroups
    echo '{"Topics": [{"Name": "orders", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 10}]}]}' >proxy/set.OffsetFetch
    echo '{"Offset": 17, "Timestamp": 1796083200000}' >proxy/set.ListOffsets
}

# rows TABLE SOURCE: the table's rows for this source, into the file rows. Fails if there are none.
rows() {
    grep -E "^[a-z]*$2[a-z]* " "$BATS_TEST_DIRNAME/$1" >rows
}

# check_state TABLE SOURCE
check_state() {
    local path form want file text wrong=()
    rows "$@"
    while read -r _ path form want; do
        file=$M/.state/$path want=${want//@TIME@/"$TIME"}
        want=${want//@LOGS@/"$D"}
        case $form in
        text) text=$(tr '\n' ';' <"$file") && matches "$text" "$want" ;;
        line) has_line "$file" "$want" ;;
        event) has_line "$file" "$TIME $want" ;;
        json) is "$(wc -l <"$file")" 1 && has_json "$file" "$want" ;;
        readable) cat "$file" >/dev/null ;;
        link) matches "$(readlink "$file")" "$want" ;;
        *) false ;;
        esac || wrong+=("$path")
        [[ $'\n'$(ls "${file%/*}")$'\n' == *$'\n'"${file##*/}"$'\n'* ]] || wrong+=("$path (not listed)")
    done <rows
    is "${wrong[*]}" "" "paths that differ from $1"
}

# check_metrics SOURCE
check_metrics() {
    local name type label suffix suffixes
    cat "$M/.state/metrics" >metrics
    rows metrics.txt "$1"
    while read -r _ name type label; do
        has_line metrics "# TYPE $name $type"
        suffixes=('')
        if [ "$type" = summary ]; then suffixes=(_sum _count); fi
        if [ -n "$label" ]; then label="\\{(.*,)?$label(,.*)?\\}"; else label='(\{.*\})?'; fi
        for suffix in "${suffixes[@]}"; do has_line metrics "$name$suffix$label [0-9.e+-]+"; done
    done <rows
}
