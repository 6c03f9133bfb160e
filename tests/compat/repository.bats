#!/usr/bin/env bats
# The released forms of --save, --diff, --apply and --expect. stored_data.bats has the forms of the files. See README.md.
# Of a line, only KIND, ID and PATH are compared. Later releases may call more changes risky, so only harmless ones must
# have the KIND `change`.
load ../lib/mount
load released

ACLS=repo/access/kafka-acl
QUOTAS=repo/access/config

# begin: M is a hosted cluster with a topic, an ACL and a quota. LIVE is its address, and the directory repo equals it.
begin() {
    export XDG_STATE_HOME=$W/state
    start_kafkafs --wait -o notify
    put_line "$M/brokers/topics/orders" '{"partitions":1,"replication_factor":2,"config":{"retention.ms":"-1"}}'
    mkdir -p "$M/kafka-acl/Topic"
    echo 'Allow Read * User:anna' >>"$M/kafka-acl/Topic/orders"
    echo producer_byte_rate=9000 >>"$M/config/clients/app"
    LIVE=kafka://$(<"$M/.state/bootstrap")
    exits 0 --save "$LIVE" repo
}

# edit FILTER: changes the topics in repo.
edit() {
    gojq ".topics |= ($1)" repo/topics.json >edited
    mv edited repo/topics.json
}

# review [OPTION...]: --diff must find something. Its lines are then in the file changes.
review() {
    exits 1 --diff "$@" "$LIVE" repo
    cp out changes
}

# applies STATUS [OPTION...]: --apply of the file changes.
applies() {
    exits "$1" --apply --expect=changes "${@:2}" "$LIVE" repo
}

# kinds FILE: KIND and PATH of each line that has the released form, sorted.
kinds() {
    sed -E 's/^((risky|change) [^ -][^ ]*|(manual) -) ([^ ]+): .+/\2\3 \4/' "$1" | sort
}

@test "--save writes the released layout, keeps other files, and removes what is gone" {
    begin
    is "$(find repo -type f | sort | xargs)" "repo/access/.gitkeep $QUOTAS/clients/app $ACLS/Topic/orders repo/topics.json"
    exits 0 --diff "$LIVE" repo
    is "$(<out)" ''
    echo text >repo/README
    edit '.orders.partitions = 5'
    rm "$M/kafka-acl/Topic/orders"
    exits 0 --save "$LIVE" repo
    is "$(find repo -type f | sort | xargs)" "repo/README repo/access/.gitkeep $QUOTAS/clients/app repo/topics.json"
    cmp repo/topics.json "$M/.state/admin/topics"
}

@test "--diff prints KIND ID PATH: EFFECT with the risky lines first, and --apply leaves only the manual ones" {
    local name manual=('manual brokers/topics/'{mixed,stray})
    begin
    for name in full minimum plain read stray; do topic $name '{"0":[1]}'; done
    topic mixed '{"0":[1],"1":[1,2]}'
    echo 'full 0 0 50 2020-01-01T00:00:00Z' >"$M/.state/topics/full/offsets"
    mkdir "$M/.state/groups/billing"
    echo 'read 0 0' >"$M/.state/groups/billing/offsets"
    exits 0 --save "$LIVE" repo
    edit '.full.config["retention.ms"] = "1" | .minimum.config["min.insync.replicas"] = "2" | .orders.config = {}
        | .read.partitions = 2 | .plain.config["flush.ms"] = "5" | .new = {partitions: 1, replication_factor: 2} | del(.stray)'
    rm $QUOTAS/clients/app
    mkdir -p $ACLS/Group
    mv $ACLS/Topic/orders "$ACLS/Group/night shift"
    unchanged review
    is "$(kinds changes)" "$(printf '%s\n' 'change brokers/topics/'{new,plain} "${manual[@]}" \
        'risky '{brokers/topics/{full,minimum,orders,read},config/clients/app,kafka-acl/{Group/night%20shift,Topic/orders}})"
    is "$(head -n 7 changes | cut -d' ' -f1 | uniq)" risky
    applies 0
    is "$(kinds out)" "$(kinds changes | grep -v ^manual)" 'the lines of --apply'
    is "$(<"$M/.state/tables/acls")" 'kafka-acl/Group/night%20shift Allow Read * User:anna'
    review
    is "$(kinds changes)" "$(printf '%s\n' "${manual[@]}")"
}

@test "--apply exits with 1 and changes nothing unless the changes are exactly those of --expect" {
    local script
    begin
    echo producer_byte_rate=90000000 >$QUOTAS/clients/app
    sed -i s/anna/bert/ $ACLS/Topic/orders
    review
    cp changes reviewed
    run -1 setsid -w "$KAFKAFS" --apply "$LIVE" repo </dev/null
    for script in 1d s/^risky/change/; do
        sed "$script" reviewed >changes
        applies 1
    done
    sed 's/: .*/: other words/' reviewed >changes
    echo producer_byte_rate=8000 >>"$M/config/clients/app"
    applies 1
    is "$(<"$M/.state/tables/acls")" 'kafka-acl/Topic/orders Allow Read * User:anna'
    echo producer_byte_rate=9000 >>"$M/config/clients/app"
    applies 0
    is "$(<"$M/.state/tables/acls")" 'kafka-acl/Topic/orders Allow Read * User:bert'
    applies 0 # All its changes have been made.
    exits 0 --diff "$LIVE" repo
}

@test "without topics.json the topics are left alone, and without access/ the quotas and ACLs" {
    begin
    mv repo/access .
    exits 0 --diff "$LIVE" repo
    mkdir repo/access
    rm repo/topics.json
    review
    is "$(kinds changes)" $'risky config/clients/app\nrisky kafka-acl/Topic/orders'
}

@test "--save leaves out ignored paths, and --diff refuses a directory that has one" {
    begin
    topic team.a '{"0":[1]}'
    printf '%s\n' '*' '!brokers/topics/team.*' >repo/.kafkafsignore
    exits 2 --diff "$LIVE" repo
    exits 0 --save "$LIVE" repo
    is "$(find repo/access -type f) $(field repo/topics.json '.topics | keys')" 'repo/access/.gitkeep team.a'
    exits 0 --diff "$LIVE" repo
}

@test "each command exits with 2 for a wrong command line or another cluster" {
    local command
    begin
    for command in --save --diff --apply; do
        exits 2 $command "$LIVE"
        exits 2 $command --no-such-flag "$LIVE" repo
        exits 2 $command -o cluster_id=another "$LIVE" repo
    done
    exits 0 --diff -o "cluster_id=$(field "$M/cluster/id" .id)" "$LIVE" repo
    exits 2 --diff "$LIVE" missing
    exits 2 --apply --expect=missing "$LIVE" repo
}

@test "an invalid file or a refused change gives 2 and no lines, and nothing else is applied" {
    local file text
    begin
    edit '.new.partitions = 1'
    review
    mv repo good
    while read -r file text; do
        rm -rf repo
        cp -r good repo
        printf %s "$text" >"repo/$file"
        exits 2 --diff "$LIVE" repo
        is "$(<out)" '' "the lines for $file"
        applies 2
    done <<'END'
topics.json {"topics":{"new":{"partitions":1},"orders":{"replication_factor":3}}}
access/kafka-acl/Topic/orders
access/config/clients/app producer_byte_rate=fast
access/unknown text
END
    [ ! -e "$M/brokers/topics/new" ]
}

@test "the first entry of the resource Cluster needs -o noguard" {
    begin
    mkdir -p $ACLS/Cluster
    sed s/Read/Describe/ $ACLS/Topic/orders >$ACLS/Cluster/kafka-cluster
    exits 2 --diff "$LIVE" repo
    review -o noguard
    applies 2
    applies 0 -o noguard
    has_line "$M/.state/tables/acls" 'kafka-acl/Cluster/kafka-cluster Allow Describe \* User:anna'
}
