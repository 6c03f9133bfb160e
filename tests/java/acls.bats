# ZooKeeper announces no change of an ACL. Kafka's migration tool changes them all under a mount.
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/mount
load ../lib/jvm

setup() {
    W=$BATS_TEST_TMPDIR R=$BATS_TEST_TMPDIR M=$W/mnt JVMS=$W/jvms
    export DAEMON='' JVMS
    mkdir -p "$M"
    local module=org.apache.zookeeper.server.auth.DigestLoginModule
    echo "Server { $module required user_kafka=\"secret\"; };" >"$R/server.jaas"
    echo "Client { $module required username=\"kafka\" password=\"secret\"; };" >"$R/client.jaas"
    JVM_OPTIONS=-Djava.security.auth.login.config=$R/server.jaas start_zookeeper 1 \
        authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
    shell "create /brokers" "create /config" "create /config/users" "create /config/users/anna old"
    C=zk://$Z start_kafkafs
}
teardown() {
    local result=0
    end_cluster || result=1
    end_jvms
    return $result
}

as_kafka() {
    JVM_OPTIONS=-Djava.security.auth.login.config=$R/client.jaas "$@"
}
migrate() {
    # shellcheck disable=SC2153 # jvm.bash sets it
    as_kafka "$JVM" run kafka.admin.ZkSecurityMigrator --zookeeper.connect "$Z" --zookeeper.acl "$1"
}
# there_and_back COMMAND: it gets a pattern and a command, and waits until the mount is current.
there_and_back() {
    is "$(ls "$M/config/users") $(cat "$M/config/users/anna/.data")" "anna old"
    migrate secure
    "$1" "*$EACCES" cat "$M/config/users/anna/.data"
    "$1" "*$EACCES" ls "$M/config/users"
    refused "$EACCES" cat "$M/config/users/bob/.data"
    as_kafka shell "set /config/users/anna new" "create /config/users/bob hidden auth::cdrwa"
    migrate unsecure
    "$1" hidden cat "$M/config/users/bob/.data"
    "$1" new cat "$M/config/users/anna/.data"
    "$1" "anna?bob" ls "$M/config/users"
}
says_after_settled() {
    settle
    # shellcheck disable=SC2053
    [[ $("${@:2}" 2>&1) == $1 ]] || fail "${*:2} does not say '$1': $("${@:2}" 2>&1)"
}

@test "settled shows the result of a security migration" {
    there_and_back says_after_settled
}

@test "the mount notices a security migration by itself" {
    there_and_back until_says
}

@test "a new znode is as private as its parent" {
    migrate secure
    stop_kafkafs
    C=zk://$Z start_kafkafs -o write,raw --zk-auth-file="$R/client.jaas"
    printf secret >"$M/config/users/bob"
    printf public >"$M/config/open"
    stop_kafkafs
    C=zk://$Z start_kafkafs
    refused "$EACCES" cat "$M/config/users/bob/.data"
    is "$(cat "$M/config/open")" public
    as_kafka shell "getAcl /config/users/bob"
    is "$(grep "^'" "$W/shell")" "'sasl,'kafka"
}

# new_user NAME: creates a user and a znode below it, with the login in $R/who.
new_user() {
    stop_kafkafs
    C=zk://$Z start_kafkafs -o write,raw --zk-auth-file="$R/who"
    mkdir -p "$M/config/users/$1/clients"
    printf secret >"$M/config/users/$1/clients/app"
}

@test "a new secret is private below an open parent, unless the brokers set no ACLs" {
    cp "$R/client.jaas" "$R/who"
    new_user no_broker
    printf public >"$M/config/open"
    echo digest admin:secret >"$R/who"
    shell "create /controller {} sasl:kafka:cdrwa,world:anyone:r"
    new_user secure
    as_kafka shell "setAcl /controller world:anyone:cdrwa"
    new_user unsecured
    stop_kafkafs
    C=zk://$Z start_kafkafs
    refused "$EACCES" ls "$M/config/users/no_broker"
    refused "$EACCES" ls "$M/config/users/secure"
    is "$(cat "$M/config/open" "$M/config/users/unsecured/clients/app")" publicsecret
    as_kafka shell "getAcl /config/users/"{no_broker,secure}/clients/app
    is "$(sed -n "s/^'\([^:]*\).*/\1/p" "$W/shell")" "sasl,'kafka"$'\n'"digest,'admin"$'\n'"sasl,'kafka"
}
