# Names that probably match nobody, and ACLs and quotas as Kafka's tools print them.
# bats file_tags=asan
# shellcheck disable=SC2016 # held and the terminal evaluate their scripts.
load ../../lib/mount
load ../../lib/ensemble
load ../../lib/held
load ../../lib/proxy
load ../../lib/repository
load ../../lib/terminal

NOBODY='probably matches nobody'
RATE=producer_byte_rate

setup() { start_repository; }
teardown() {
    cd / || return
    [ ! -S "$W/tmux" ] || close_terminal
    if mountpoint -q "$W/live"; then umount "$W/live"; fi
    end_cluster
}
# mount_live SOURCE [OPTION...]: mounts the source, and makes it the working directory.
mount_live() {
    mkdir "$W/live"
    "$KAFKAFS" -o write "${@:2}" "$1" "$W/live" 3>&- 4>&-
    cd "$W/live" || return
}
append() { echo "$1" >>"$2"; }
# warns LINE FILE PATTERN: the append succeeds, and adds one warning that ends so. Without a pattern it adds none.
warns() {
    local before added
    before=$(wc -l <.state/errors)
    append "$1" "$2"
    added=$(tail -n +$((before + 1)) .state/errors | sed -n "/$NOBODY/p")
    # shellcheck disable=SC2053 # It is a pattern.
    [[ $added == ${3:+*$3} && $added != *$'\n'* ]] || fail "$1 >> $2: '$added', want '${3-}'"
}
check_warnings_and_rates() {
    warns $RATE=1.048576E7 config/users/User%3Aapp 'use config/users/app'
    is "$(field config/users/User%3Aapp/.data .config.$RATE)" 10485760
    warns 'SCRAM-SHA-256=[password=secret]' config/users/User%3Aapp/.data 'use config/users/app'
    mkdir config/users/User%3Aapp/clients
    warns $RATE=1024.0 config/users/User%3Aapp/clients/c 'use config/users/app/clients/c'
    warns -$RATE config/users/User%3Aapp/.data
    warns $RATE=9 config/users/%2A "use 'config/users/<default>'"
    warns $RATE=9 config/clients/default "use 'config/clients/<default>'"
    warns 'SCRAM-SHA-256=[password=secret]' config/users/default
    warns $RATE=9 config/users/CN%3Da%2C%20O%3Db 'use config/users/CN%3Da%2CO%3Db'
    warns $RATE=9 config/users/app
    warns connection_creation_rate=10.0 config/ips/10.0.0.1
    is "$(field config/ips/10.0.0.1 .config.connection_creation_rate)" 10
    refused "$EINVAL" append $RATE=1.5 config/users/app/.data
    M=. reason 'Invalid value 1.5'
}
check_refusals() {
    refused "$EINVAL" append $RATE=9 config/users/User:app
    M=. reason 'use config/users/app/.data (if you do mean this name, Kafka percent-encodes it: config/users/User%3Aapp/.data)'
    refused "$EINVAL" mkdir 'config/users/*'
    M=. reason "use 'config/users/<default>' (if you do mean this name, Kafka percent-encodes it: config/users/%2A)"
    refused "$EINVAL" mkdir config/users/a@b
    M=. reason ': Kafka percent-encodes this name; use config/users/a%40b'
}

@test "a hosted cluster warns of a name that matches nobody, and stores whole rates as digits" {
    cd "$H"
    check_warnings_and_rates
    refused "$EINVAL" append $RATE=9 config/users/User:bob
    reasons . | grep 'use config/users/bob (if .*: config/users/User%3Abob)'
    warns 'Allow Read * User:CN=app, OU=x' kafka-acl/Topic/orders 'use "User:CN=app,OU=x"'
    warns 'Allow Read * User:CN=app,O=Acme\, Inc.' kafka-acl/Topic/orders
    warns 'Allow Read * User:Doe, John' kafka-acl/Topic/orders
}

@test "so does kafka://, whose refusals name the likely path" {
    mount_live "$C"
    check_warnings_and_rates
    check_refusals
}

@test "so does zk://" {
    start_ensemble
    zk create /config/clients
    zk create /config/ips
    mount_live "zk://$Z"
    check_warnings_and_rates
    check_refusals
}

@test "the preview of -o confirm has the warning" {
    mount_live "$C" -o confirm=all
    held "*would warn: this name $NOBODY*use config/users/app" 'append $RATE=1.0E7 config/users/User%3Aapp'
    confirm "$ID"
    is "$(field "$H/config/users/User%3Aapp/.data" .config.$RATE)" 10000000
}

@test "the question of -i has the warning" {
    export W XDG_RUNTIME_DIR=$W/runtime
    mkdir "$XDG_RUNTIME_DIR"
    open_terminal
    interact "$C"
    enter "echo $RATE=9 >>config/users/default"
    asked 1 "would warn: this name $NOBODY*use 'config/users/<default>'"
    enter n
    sees 'inner 1>'
}

@test "--diff names the likely path, and does not warn of a removal" {
    put "$QUOTAS/users/User:app/.data" $RATE=9
    run -2 review
    says "$NOBODY*use config/users/app (*config/users/User%3Aapp)"
    mv "$QUOTAS"/users/User{:,%3A}app
    put "$QUOTAS/users/bob/clients/default" $RATE=9
    put "$QUOTAS/users/bob/.data" $RATE=9
    acl "$ACLS/Topic/t" 'Allow:CN=app, OU=x'
    run -1 review
    is "$(kinds <(grep "$NOBODY" changes))" \
        'risky kafka-acl/Topic/t,change config/users/User%3Aapp/.data,change config/users/bob/clients/default'
    apply
    rm -r "$QUOTAS/users" "$ACLS/Topic/t"
    run -1 review
    run -1 grep "$NOBODY" changes
}

# entry PERMISSION OPERATION [USER]
entry() { echo "{\"principal\":\"User:${3-a,]}\",\"permissionType\":\"$1\",\"operation\":\"$2\",\"host\":\"*\"}"; }

@test "each spelling in the directory gives the same lines of --diff, and Kafka's form is stored" {
    put "$ACLS/Topic/t" "{\"version\":1,\"acls\":[$(entry Allow DescribeConfigs),$(entry Deny AlterConfigs)]}"
    put "$QUOTAS/clients/lines" $RATE=10485760
    put "$QUOTAS/clients/json" "{\"config\":{\"$RATE\":\"1024\"}}"
    put "$QUOTAS/ips/10.0.0.1" connection_creation_rate=10
    run -1 review
    mv changes plain
    put "$ACLS/Topic/t" "{\"acls\":[\n$(entry ALLOW DESCRIBE_CONFIGS),\n$(entry DENY alter_configs) ,\r\n],\"version\":1}"
    put "$QUOTAS/clients/lines" $RATE=1.048576E7
    put "$QUOTAS/clients/json" "{\"config\":{\"$RATE\":\"1024.0\"}}"
    put "$QUOTAS/ips/10.0.0.1" connection_creation_rate=10.0
    put "$QUOTAS/clients/app" $RATE=9000.0
    run -1 review
    cmp plain changes
    apply
    review
    is "$(field "$H/kafka-acl/Topic/t" '[.acls[] | .permissionType + .operation + .principal] | sort')" \
        'AllowDescribeConfigsUser:a,],DenyAlterConfigsUser:a,]'
    is "$(field "$H/config/clients/lines" .config.$RATE) $(field "$H/config/clients/json" .config.$RATE)" '10485760 1024'
}

@test "other commas, operations and numbers stay errors, with their position" {
    local text why good
    good=$(entry ALLOW DESCRIBE_CONFIGS)
    while IFS='|' read -r text why; do
        put "$ACLS/Topic/t" "{\"version\":1,\"acls\":[$text]}"
        run -2 review
        says "Topic/t: $why"
    done <<END
,|line 1, column 22: expected a value
$good,\n ,|line 2, column 2: expected a value
$good,\n$(entry ALLOW ANY),|line 2, column 1: operation: "ANY"
$good,\n$(entry ALLOW UNKNOWN),|line 2, column 1: operation: "UNKNOWN"
$good,\n$(entry ALLOW DESCRIBE_CONFIG),|line 2, column 1: operation: "DESCRIBE_CONFIG"
$good,\n$(entry ANY READ),|line 2, column 1: permissionType: "ANY"
$(entry Allow Read 'a\\u0000'),\n$(entry UNKNOWN READ),|line 2, column 1: permissionType: "UNKNOWN"
$good,\n{"principal":"User:a","permissionType":"DENY","operation":7},|line 2, column 1: operation
END
    rm "$ACLS/Topic/t"
    put "$QUOTAS/clients/json" "{\"config\":{\"consumer_byte_rate\":\"1.0E7\",\n\"$RATE\":\"1.0E19\"}}"
    put "$QUOTAS/clients/lines" "consumer_byte_rate=1.0E7\n$RATE=1.5"
    run -2 review
    says 'json: line 2, column 1: Invalid value 1.0E19*lines: line 2: Invalid value 1.5'
}

@test "a mount still refuses JSON that brokers cannot read" {
    local text
    for text in "$(entry Allow Read)," "$(entry Allow DESCRIBE_CONFIGS)"; do
        refused "$EINVAL" append "{\"version\":1,\"acls\":[$text]}" "$H/kafka-acl/Topic/orders"
    done
}
