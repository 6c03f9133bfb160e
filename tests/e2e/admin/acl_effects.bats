# What previews and topics/T/access say about ACLs that other entries cancel. tests/live lets Kafka's clients judge.
# shellcheck disable=SC2016 # held evaluates its script
load ../../lib/mount
load ../../lib/held
load ../../lib/proxy
load ../../lib/repository
load ../../lib/wire

LITERAL=kafka-acl/Topic
PREFIX=kafka-acl-extended/prefixed/Topic

setup() {
    start_repository
    mkdir -p "$H/$PREFIX" "$H"/kafka-acl/{Cluster,Group}
}
teardown() {
    cd / || return
    if mountpoint -q "$W/far"; then umount "$W/far"; fi
    end_cluster
}

# stored FILE LINE...: adds entries in the cluster.
stored() { at_once "${@:2}" >>"$H/$1"; }
# dead PREFIX PERMISSION HOST USER: a Kafka client adds an entry for Read that the mount would refuse.
dead() {
    wire "assert outcome(connect(), 'CreateAcls', 3, Creations=[dict(ResourceType=2, ResourceName='$1', ResourcePatternType=4,
        Principal='User:$4', Host='$3', Operation=3, PermissionType={'Deny': 2, 'Allow': 3}['$2'])]) == [0]"
}
# wanted FILE LINE...: replaces the file of the directory.
wanted() {
    put "$R/access/$1" "$(jq -nc '{version: 1, acls: [$ARGS.positional[] | split(" ")
        | {permissionType: .[0], operation: .[1], host: .[2], principal: .[3]}]}' --args -- "${@:2}")"
}
# line_of FILE: sets `output` to the effect of that file in a new --diff.
line_of() {
    run -1 review -o noguard
    output=$(grep -F " $1: " changes | cut -d' ' -f4-)
    [ -n "$output" ] || fail "no line for $1 in: $(<changes)"
}
lacks() { [[ $output != *$1* ]] || fail "did not expect $1 in: $output"; }
mount_far() {
    mkdir -p "$W/far"
    "$KAFKAFS" "$@" "$C" "$W/far" 3>&- 4>&-
    cd "$W/far" || return
}
access() { cat "$H/.state/topics/$1/access"; }

@test "a removed Allow names the files that still allow it, until those go too" {
    stored "$PREFIX/ord" 'Allow All * User:anna'
    stored "$LITERAL/*" 'Allow Read * User:*'
    stored "$PREFIX/other" 'Allow Read * User:anna'
    save
    wanted $LITERAL/orders 'Deny Read * User:eve'
    line_of $LITERAL/orders
    says "User:anna loses Read from any host, but is still allowed by $PREFIX/ord, $LITERAL/\*; afterwards the file has"

    rm "$R/access/$PREFIX/ord" "$R/access/$LITERAL/*"
    line_of $LITERAL/orders
    says 'User:anna loses Read from any host; afterwards no entry allows Read, '
    run -1 grep 'still allowed' <(grep -vF "$LITERAL/*: " changes)
}

@test "an Allow that the same directory adds, or an ignored file, counts too" {
    stored "$PREFIX/o" 'Allow Read * User:anna'
    echo kafka-acl-extended >"$R/.kafkafsignore"
    wanted $LITERAL/orders 'Deny Read * User:eve'
    wanted "$LITERAL/*" 'Allow Read * User:anna'
    line_of $LITERAL/orders
    says "still allowed by $PREFIX/o, $LITERAL/\*;"
}

@test "an Allow that is denied anyway, or that matches no client, is not named" {
    stored "$PREFIX/o" 'Allow Read * User:eve'
    dead o Allow example.org anna
    dead o Allow 10.0.0.0/8 anna
    stored $LITERAL/orders 'Allow Read * User:eve'
    save
    wanted $LITERAL/orders 'Deny Read * User:eve'
    line_of $LITERAL/orders
    lacks 'still allowed'
}

@test "a narrower resource, principal, host or operation cancels a change in part" {
    local other
    stored "$PREFIX/pay." 'Allow All * User:*'
    save
    rm "$R/access/$PREFIX/pay."
    for other in "$LITERAL/pay.cards:Allow All * User:*" "$PREFIX/pay.c:Allow All * User:*" "$PREFIX/p:Allow All * User:app" \
        "$PREFIX/p:Allow All 10.0.0.1 User:*" "$PREFIX/p:Allow Write * User:*"; do
        wanted "${other%%:*}" "${other#*:}"
        line_of "$PREFIX/pay."
        says "loses All from any host, but is in part still allowed by ${other%%:*};"
        lacks 'no entry allows'
        rm "$R/access/${other%%:*}"
    done
    wanted $LITERAL/pay 'Allow All * User:*'
    wanted "$LITERAL/pay.*" 'Allow All * User:*'
    line_of "$PREFIX/pay."
    says 'loses All from any host; afterwards no entry allows anything'
}

@test "a new Allow and a removed Deny name the files that still deny it" {
    stored "$PREFIX/o" 'Deny All * User:eve' 'Deny Describe * User:bert' 'Deny Write * User:carl'
    save
    wanted $LITERAL/orders 'Allow Read * User:'{anna,bert,carl}
    line_of $LITERAL/orders
    says "User:eve is no longer denied Read from any host, but is still denied by $PREFIX/o;"
    says "User:bert is allowed Read from any host, but is in part still denied by $PREFIX/o;"
    says 'User:carl is allowed Read from any host;'
}

@test "a preview names five files, and counts the others" {
    local n
    for n in {1..7}; do stored "$LITERAL/pay.$n" 'Allow Read * User:a'; done
    stored $LITERAL/pay.8 'Allow Read * User:b'
    stored "$PREFIX/pay." 'Allow Read * User:'{a,b}
    save
    rm "$R/access/$PREFIX/pay."
    line_of "$PREFIX/pay."
    says "still allowed by $LITERAL/pay.1, *, $LITERAL/pay.5 and 2 more files; User:b * still allowed by 1 more file;"
    is "$(grep -o "$LITERAL/" <<<"$output" | wc -l)" 5
}

@test "the first and the last entry of a file open or close nothing while a prefix applies" {
    stored "$PREFIX/o" 'Allow Write * User:bert'
    save
    rm "$R/access/$LITERAL/orders"
    line_of $LITERAL/orders
    lacks 'opens the resource'
    rm "$R/access/$PREFIX/o"
    line_of $LITERAL/orders
    says 'opens the resource'
}

@test "a change warns if it takes from the connection what kafkafs needs" {
    local own='would warn: User:ANONYMOUS, the principal of this connection, loses'
    stored "$PREFIX/ord" 'Allow All * User:ANONYMOUS'
    stored kafka-acl/Cluster/kafka-cluster 'Allow Alter * User:*'
    save
    wanted "$PREFIX/o" 'Deny Describe 127.0.0.1 User:*'
    line_of "$PREFIX/o"
    says "$own Describe from host 127.0.0.1. Unless it is a super user, kafkafs can then no longer read this resource from there"
    wanted "$PREFIX/o" 'Deny Read * User:*' 'Deny All * User:other'
    wanted "$PREFIX/x" 'Deny All * User:*'
    wanted kafka-acl/Cluster/kafka-cluster 'Allow Alter * User:ANONYMOUS'
    run -1 review -o noguard
    run -1 grep 'this connection' changes

    wanted "$PREFIX/ord" 'Allow Read * User:ANONYMOUS'
    line_of "$PREFIX/ord"
    says "$own DescribeConfigs. "
    wanted kafka-acl/Cluster/kafka-cluster 'Allow Alter * User:*' 'Deny Describe * User:ANONYMOUS'
    line_of kafka-acl/Cluster/kafka-cluster
    says "$own Describe. * no longer take this change back"
}

@test "a mount warns of its own loss without -o confirm, by entries that it has not polled" {
    mount_far -o write,refresh=3600
    stored "$PREFIX/o" 'Allow Describe * User:ANONYMOUS'
    echo 'Deny Write * User:*' >>$LITERAL/orders
    run -1 grep 'this connection' .state/errors
    echo 'Deny All * User:*' >>$LITERAL/orders
    grep 'WARN .*User:ANONYMOUS, the principal of this connection, loses Describe\. ' .state/errors
}

@test "a held removal sees another client's Allow, and warns if that is gone at the confirmation" {
    mount_far -o confirm,refresh=3600
    stored "$PREFIX/o" 'Allow Read * User:anna'
    held "*User:anna loses Read from any host, but is still allowed by $PREFIX/o; afterwards the file has 1 entry*" \
        'echo "-Allow Read * User:anna" >>$LITERAL/orders'
    stored "$PREFIX/o" '-Allow Read * User:anna'
    confirm "$ID"
    grep 'WARN .*User:anna loses Read from any host, and other entries have changed since the preview' .state/errors
    run -1 grep anna "$H/.state/tables/acls"
}

@test "access has a row for each decided operation, and for each host whose answer differs" {
    stored "$LITERAL/*" 'Allow DescribeConfigs * User:*' 'Deny DescribeConfigs 10.0.0.9 User:*'
    stored "$PREFIX/ord" 'Allow Read 10.0.0.1 User:anna' 'Allow Write 10.0.0.2 User:CN=b c'
    dead ord Deny 10.0.0.0/8 anna
    dead ord Deny example.org anna
    stored "$PREFIX/orders2" 'Allow All * User:nobody'
    stored kafka-acl/Group/orders 'Allow All * User:nobody'
    diff - <(access orders) <<EOF
$LITERAL/* Allow DescribeConfigs * User:*
$LITERAL/* Deny DescribeConfigs 10.0.0.9 User:*
$LITERAL/* Allow DescribeConfigs * User:CN=b c
$PREFIX/ord Allow Write 10.0.0.2 User:CN=b c
$PREFIX/ord Allow Describe 10.0.0.2 User:CN=b c
$LITERAL/* Deny DescribeConfigs 10.0.0.9 User:CN=b c
$LITERAL/orders Allow Read * User:anna
$LITERAL/orders Allow Describe * User:anna
$LITERAL/* Allow DescribeConfigs * User:anna
$LITERAL/* Deny DescribeConfigs 10.0.0.9 User:anna
$LITERAL/orders Deny Read * User:eve
$LITERAL/* Allow DescribeConfigs * User:eve
$LITERAL/* Deny DescribeConfigs 10.0.0.9 User:eve
EOF
    diff <(access orders) <("$KAFKAFS" --cat "$C" .state/topics/orders/access)
}

@test "access counts an Allow on Cluster where Kafka uses it, also against a Deny on the topic" {
    local cluster=kafka-acl/Cluster/kafka-cluster
    stored $cluster 'Allow All * User:eve' 'Allow ClusterAction * User:anna' 'Deny Create * User:anna' 'Allow Alter * User:ops' \
        'Allow Create * User:maker' 'Deny Create 10.0.0.9 User:maker'
    stored "$PREFIX/o" 'Allow Create * User:anna'
    diff - <(access orders) <<EOF
$LITERAL/orders Allow Read * User:anna
$PREFIX/o Allow Create * User:anna
$LITERAL/orders Allow Describe * User:anna
$cluster Allow Read * User:eve
$cluster Allow Create * User:eve
$cluster Allow Create * User:maker
$cluster Deny Create 10.0.0.9 User:maker
EOF
}

@test "a preview names an Allow on Cluster that cancels a change" {
    local cluster=kafka-acl/Cluster/kafka-cluster
    stored $cluster 'Allow ClusterAction * User:'{anna,eve} 'Allow Create * User:bert' 'Allow Delete * User:bert'
    save
    wanted $LITERAL/orders 'Deny Read * User:eve' 'Allow Read * User:eve' 'Deny '{Create,Delete}' * User:bert' 'Deny Create * User:carl'
    line_of $LITERAL/orders
    says "User:anna loses Read from any host, but is still allowed by $cluster;"
    says "User:bert is denied Create from any host, but is still allowed by $cluster;"
    says 'User:bert is denied Delete from any host;' # Only KRaft checks Delete on Cluster.
    says 'User:carl is denied Create from any host;'
    says "User:eve is allowed Read from any host, but is in part still denied by $LITERAL/orders;"
}

@test "a preview says that a Deny of Describe stops clients, except on Cluster" {
    wanted kafka-acl/Group/g 'Deny Describe * User:anna' 'Deny Delete * User:anna'
    wanted kafka-acl/Cluster/kafka-cluster 'Deny Describe * User:anna'
    line_of kafka-acl/Group/g
    says 'User:anna is denied Describe from any host, which stops its clients'
    is "$(grep -o 'stops its clients' changes | wc -l)" 1
}

@test "access follows a change at once, and is empty only if no entry applies" {
    topic free '{"0":[1]}'
    is "$(access free)" ''
    stored "$PREFIX/f" 'Deny Read * User:anna'
    is "$(access free)" "$PREFIX/f Deny Read * User:anna"
    refused "$ENOENT" access absent
}

@test "access fails if a file that applies to the topic is not valid" {
    # shellcheck disable=SC2034 # `reason` reads M.
    H=$W/far M=$W/far
    mkdir "$H"
    "$KAFKAFS" --brokers=1 -o raw "$W/raw" "$H" 3>&- 4>&-
    mkdir -p "$H/$PREFIX" "$H/brokers/topics/orders"
    printf '{"version":1,"partitions":{"0":[1]}}' >"$H/brokers/topics/orders/.data"
    acl "$H/$PREFIX/or" Allow:anna
    printf '{"version":1,"acls":' >"$H/$PREFIX/x"
    access orders | grep anna
    printf '{"version":1,"acls":' >"$H/$PREFIX/o"
    refused "$EIO" access orders
    reason "depends on /$PREFIX/o, which cannot be read"
}
