# Which ACL entries are refused, by each way of writing them, and how undo takes single entries back.
# shellcheck disable=SC2016,SC2030,SC2031 # The scripts of --run expand their own variables, and `run` sets `output`.
load ../../lib/mount
load ../../lib/repository
load ../../lib/wire

F=kafka-acl/Topic/t
CLUSTER=kafka-acl/Cluster/kafka-cluster

setup() {
    new_cluster "${AUTHORIZER[@]}"
}

# begin OPTIONS [KEY=VALUE...]: mounts a hosted cluster with an authorizer at M, whose address is C. R is its saved directory.
begin() {
    printf '%s\n' "${@:2}" | tee -a "$C"/*.properties >/dev/null
    start_kafkafs -o "$1,listen=127.0.0.1"
    settle
    mkdir -p "$M"/kafka-acl/{Topic,Group,Cluster}
    export XDG_STATE_HOME=$W/state
    C=kafka://$(<"$M/.state/bootstrap")
    cd "$W" || return
    save
}
document() {
    jq -nc '{version: 1, acls: [$ARGS.positional[] | split(" ")
        | {permissionType: .[0], operation: .[1], host: .[2], principal: (.[3:] | join(" "))}]}' --args -- "$@"
}
add() { printf '%s\n' "${@:2}" >>"$M/$1"; }
replace() { put_line "$M/$1" "$(document "${@:2}")"; }
# live OPTIONS FILE LINE...: appends each line through kafka://, in a write of its own.
live() {
    "$KAFKAFS" -o "$1" --run "$C" -- sh -ec 'mkdir -p "${0%/*}"; for line; do printf "%s\n" "$line" >>"$0"; done' "${@:2}" 3>&- 4>&-
}
undo() { "$KAFKAFS" -o write --run "$C" -- dash -eu "$XDG_STATE_HOME"/kafkafs/undo-* 3>&- 4>&-; }
entries() { is "$(cut -d ' ' -f 2- "$M/.state/tables/acls" | sort | paste -sd '|')" "$1" entries; }

# bats test_tags=slow
@test "a new entry that matches nobody is refused, whichever way it is written" {
    local line why
    begin notify
    while IFS='|' read -r line why; do
        refused "$EINVAL" add $F "$line"
        reason "$why"
        refused "$EINVAL" replace $F 'Allow Read * User:good' "$line"
        reason "$why"
        run -1 live write $F "$line"
        says "$why"
        put "$R/access/$F" ''
        document "$line" >"$R/access/$F"
        run -2 review
        says "$why"
        entries ''
    done <<'END'
Deny All * user:bob|the type is spelled User
Deny All * User:|it has no name
Deny All * User:a,User:b|write an entry for each principal
Deny All * User:a User:b|write an entry for each principal
Deny All * User:CN=a, User:CN=b|write an entry for each principal
Deny All db.example.org User:bob|Kafka compares IP addresses
Deny All [2001:0DB8::A] User:bob|spells this one 2001:db8:0:0:0:0:0:a
Deny All ::ffff:192.0.2.1 User:bob|spells this one 192.0.2.1
Deny All 10.0.0.0/8 User:bob|brokers before Kafka 4.4
Deny All 10.0.0.0/33 User:bob|it is not a network
END
    add $F 'Deny All 0:0:0:0:0:0:0:1 '{User:CN=a\,OU=b,'User:CN=Super User:1','User:CN=a\,User:b','User:Doe, John',Group:ops,role:a}
    is "$(wc -l <"$M/.state/tables/acls")" 6
}

@test "a Kafka client can store such an entry, and it can be kept and removed" {
    begin notify
    wire 'assert outcome(connect(), "CreateAcls", 3, Creations=[dict(ResourceType=2, ResourceName="t", ResourcePatternType=3,
        Principal="user:old", Host="db", Operation=3, PermissionType=2)]) == [0]'
    replace $F 'Deny Read db user:old' 'Allow Read * User:a'
    sed -i s/User:a/User:b/ "$M/$F"
    cp "$M/$F" "$M/$F.new"
    mv "$M/$F.new" "$M/$F"
    refused "$EINVAL" cp "$M/$F" "$M/kafka-acl/Topic/other"
    save
    sed -i s/User:b/User:c/ "$R/access/$F"
    run -1 review
    live write $F '-Deny Read db user:old' 'Allow Read * User:c'
    run -1 undo
    [[ $output != *failed* ]]
    entries 'Allow Read * User:b'
}

FIRST='Allow Describe * User:ui'

@test "the first entry of the resource Cluster needs -o noguard if the brokers allow everyone" {
    begin guard allow.everyone.if.no.acl.found=true
    refused "$EPERM" add $CLUSTER "$FIRST"
    refused "$EPERM" replace $CLUSTER "$FIRST"
    reason 'the first entry of the resource Cluster can lock out'
    run -1 live write $CLUSTER "$FIRST"
    put "$R/access/$CLUSTER" "$(document "$FIRST")"
    run -2 review
    says 'the first entry of the resource Cluster can lock out'
    entries ''
    live write,noguard $CLUSTER "$FIRST"
    add $CLUSTER 'Allow Alter * User:ops'
    entries "Allow Alter * User:ops|$FIRST"
}

@test "if they deny by default, only taking away Alter, ClusterAction or All needs it" {
    local line
    begin guard
    put "$R/access/$CLUSTER" "$(document "$FIRST")"
    refused "$EPERM" add $CLUSTER 'Deny ClusterAction * User:b'
    add $CLUSTER "$FIRST" 'Allow Alter * User:ops' 'Deny Create * User:b' '-Deny Create * User:b'
    for line in '-Allow Alter * User:ops' 'Deny All * User:b'; do
        refused "$EPERM" add $CLUSTER "$line"
        run -1 live write $CLUSTER "$line"
        says 'removing or denying Alter, ClusterAction or All'
    done
    refused "$EPERM" replace $CLUSTER "$FIRST"
    refused "$EPERM" rm "$M/$CLUSTER"
    run -2 review
    says 'removing or denying Alter, ClusterAction or All'
    entries "Allow Alter * User:ops|$FIRST"
    live write,noguard $CLUSTER '-Allow Alter * User:ops'
    entries "$FIRST"
}

@test "a clone does not know its original's setting, unless its brokers' files have it" {
    local grant="mkdir -p ${CLUSTER%/*}; echo '$FIRST' >>$CLUSTER"
    "$KAFKAFS" --run "$C" -- true 3>&-
    "$KAFKAFS" --clone "$C" "$W/clone"
    use_free_ports "$W/clone"
    run -1 "$KAFKAFS" -o guard --run "$W/clone" -- bash -c "$grant" 3>&-
    says 'the first entry of the resource Cluster can lock out'
    echo allow.everyone.if.no.acl.found=false | tee -a "$W"/clone/*.properties
    "$KAFKAFS" -o guard --run "$W/clone" -- bash -c "$grant" 3>&-
}

@test "kafka:// and --diff know that brokers without the setting deny by default" {
    begin notify
    put "$R/access/$CLUSTER" "$(document "$FIRST")"
    run -1 review
    live write $CLUSTER "$FIRST"
    entries "$FIRST"
}

@test "undo leaves an entry as it was before and after the mount" {
    begin notify
    add $F 'Allow Read * User:anna' 'Allow Read * User:other'
    live write $F {-,}'Allow Read * User:anna' {,-}'Deny Read * User:eve' {,-,}'Allow Read * User:bert'
    run -1 undo
    entries 'Allow Read * User:anna|Allow Read * User:other'
}

@test "undo takes back each grant and each removed Deny, beside steps that stay comments" {
    begin notify
    add $F 'Allow Read * User:anna' 'Deny Read * User:eve'
    add kafka-acl/Group/g 'Deny Read * User:eve'
    live write $F 'Allow Read * User:CN=Zoë Lee,OU=Team #1' "Allow Read * User:it's" '-Allow Read * User:anna' '-Deny Read * User:eve' \
        'Allow Write * User:brief' '-Allow Write * User:brief' 'Deny Write * User:x'
    add $F 'Allow Read * User:other'
    run -1 undo
    [[ $output == *'read the comments'* && $output != *'changed since'* && $output != *failed* ]]
    rm "$M/kafka-acl/Group/g"
    entries 'Allow Read * User:other|Deny Read * User:eve|Deny Write * User:x'
}

@test "undo restores the last Deny of a type, whose directory is gone" {
    begin notify
    add kafka-acl/Group/g 'Deny Read * User:eve'
    live write kafka-acl/Group/g '-Deny Read * User:eve'
    undo
    entries 'Deny Read * User:eve'
}

# revoke_after_grant EXPECTED_ENTRIES
revoke_after_grant() {
    add $F 'Allow Read * User:anna'
    live write $F 'Allow Read * User:bert' '-Allow Read * User:anna'
    run -1 undo
    [[ $output != *'changed since'* ]]
    entries "$1"
}

@test "undo removes a grant that has become the last entry, if the brokers deny by default" {
    begin notify
    revoke_after_grant ''
}

@test "undo keeps a grant that has become the last entry, if the brokers allow everyone" {
    begin notify allow.everyone.if.no.acl.found=true
    revoke_after_grant 'Allow Read * User:bert'
    says 'kept, because'
}

@test "undo leaves Alter on the resource Cluster, which may be the only one by now" {
    begin notify
    add $CLUSTER 'Allow Describe * User:ui'
    live write $CLUSTER 'Allow Alter * User:new' 'Allow Create * User:new'
    run -1 undo
    [[ $output != *failed* ]]
    entries 'Allow Alter * User:new|Allow Describe * User:ui'
}
