# ACLs and quotas whose names cannot be file names. tests/live/odd_names.py has them on real Kafka.
load ../../lib/mount

LONG=$(printf 'c%%3D%.0s' {1..300})
quota() { echo "{\"version\":1,\"config\":{\"producer_byte_rate\":\"$1\"}}"; }
deny() { echo "{\"version\":1,\"acls\":[{\"principal\":\"User:$1\",\"permissionType\":\"Deny\",\"operation\":\"Read\",\"host\":\"*\"}]}"; }
in_force() { cut -d= -f2 "$M/.state/brokers/1/quotas/$1"; }

# A hosted cluster, loaded from what kafka:// shows of a KRaft cluster.
setup() {
    new_cluster "${AUTHORIZER[@]}"
    start_kafkafs
    stop_kafkafs
    {
        "$KAFKAFS" --dump "$C" | grep -v '^/kafka-acl'
        printf '%s\n' '/cluster/origin data=admin-api' /kafka-acl /kafka-acl/Group /kafka-acl-changes
        for name in a%2Fb a%252Fb %2E "$LONG"; do echo "/kafka-acl/Group/$name data=$(deny "$name")"; done
        echo "/kafka-acl/Group/n%00 data=$(deny 'n\\u0000')"
        n=1
        for name in "$LONG" %2E%2E % n%00 .data; do
            echo "/config/clients/$name data=$(quota "$n")"
            n=$((n + 1))
        done
    } >"$W/dump"
    rm -r "$C/metadata"
    "$KAFKAFS" --load "$C" <"$W/dump"
    start_kafkafs -o notify
    SHORT=${LONG:0:200}%~$(printf %s "$LONG" | sha256sum | cut -c1-32)
}

@test "a long name has one shortened file, which can be removed and made again" {
    cd "$M/config/clients"
    is "$(grep -l '"1"' -- *)" "$SHORT"
    is "$(getfattr --only-values -n user.zk.path "$SHORT")" "/config/clients/$LONG"
    is "$(in_force "anybody/$SHORT") $(grep -r . "$M/.state/brokers/1/config/clients" | grep -c 'producer_byte_rate=[1-5]$')" '1 5'
    rm "$SHORT"
    echo producer_byte_rate=8 >"$SHORT"
    cd /
    stop_kafkafs
    is "$("$KAFKAFS" --dump "$C" | grep -c "^/config/clients/$LONG .*\"8\"")" 1
}

@test "a shortened name that stands for nothing is refused" {
    local unknown=x${SHORT:1}
    refused "$EINVAL" put_line "$M/kafka-acl/Group/$unknown" "$(deny eve)"
    reason 'has not seen the full name'
    refused "$ENOENT" in_force "anybody/$unknown"
}

@test "hosted brokers serve the real names, and kafka:// changes and restores them" {
    local K=$W/client
    mkdir "$K"
    "$KAFKAFS" -o write,noguard "kafka://127.0.0.1:$(field "$M/brokers/ids/1" .port)" "$K" 3>&- 4>&-
    same() { diff -r "$M/kafka-acl/Group" "$K/kafka-acl/Group" && diff -r "$M/config/clients" "$K/config/clients"; }
    same
    cp -r "$M/kafka-acl/Group" "$M/config/clients" "$W"
    rm "$K"/kafka-acl/Group/* "$K"/config/clients/*
    settle
    is "$(find "$M/kafka-acl/Group" -type f; grep -r _rate "$M/config/clients")" ''
    (cd "$K" && sh .state/undo)
    settle
    diff -r "$W/Group" "$M/kafka-acl/Group"
    diff -r "$W/clients" "$M/config/clients"
    echo "producer_byte_rate=9" >"$K/config/clients/%2E"
    local typed
    typed=$(printf '=%.0s' {1..100})
    refused "$EINVAL" put_line "$K/config/clients/$typed" producer_byte_rate=7
    echo producer_byte_rate=7 >"$K/$(reasons "$K" | grep -F EINVAL | tail -n 1 | grep -o 'config/clients/[^ ]*$')"
    settle
    is "$(in_force anybody/%2E) $(in_force "anybody/$typed")" '9 7'
    fusermount3 -u "$K"
}
