# Who one is, and with whom one speaks: TLS, passwords and Kerberos, at real ZooKeeper servers.
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/mount
load ../lib/jvm

setup() {
    W=$BATS_TEST_TMPDIR R=$BATS_TEST_TMPDIR M=$W/mnt DAEMON= JVMS=$W/jvms KDC=
    mkdir -p "$M"
}
teardown() {
    local status=0
    end_cluster || status=1
    end_jvms
    [ -z "$KDC" ] || kill "$KDC"
    return $status
}

# secret_of ACL: a cluster whose /config/users only this user may read.
secret_of() {
    shell "create /brokers" "create /config" "create /config/users hidden $1"
}
# reads_secret OPTION...
reads_secret() {
    start_kafkafs "$@"
    is "$(cat "$M/config/users/.data")" hidden
}

@test "TLS, with a key of one's own" {
    openssl req -x509 -newkey rsa:2048 -nodes -keyout "$W/key.pem" -out "$W/cert.pem" -days 2 -subj /CN=localhost \
        -addext subjectAltName=IP:127.0.0.1
    cat "$W/key.pem" "$W/cert.pem" >"$W/both.pem"
    port=$(reserve_ports 1)
    start_zookeeper 1 secureClientPort=$port serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory \
        ssl.keyStore.location="$W/both.pem" ssl.trustStore.location="$W/cert.pem"
    shell "create /brokers"
    printf 'zookeeper.ssl.%s\n' client.enable=true "truststore.location=$W/cert.pem" "keystore.location=$W/both.pem" >"$W/tls"
    refused "is it the clientPort instead of the secureClientPort?" "$KAFKAFS" --zk-tls-config-file="$W/tls" "zk://$Z" "$M"
    refused "the port uses TLS (--zk-tls-config-file=FILE)" "$KAFKAFS" "zk://127.0.0.1:$port" "$M"
    C=zk://127.0.0.1:$port
    start_kafkafs --zk-tls-config-file="$W/tls"
    is "$(ls "$M/brokers" 2>&1)" ""
    stop_kafkafs
    sed -i /keystore/d "$W/tls"
    refused "certificate" "$KAFKAFS" --zk-tls-config-file="$W/tls" "$C" "$M"
}

@test "a password, as a digest and over SASL" {
    echo 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_anna="right"; };' >"$W/server.jaas"
    JVM_OPTIONS=-Djava.security.auth.login.config=$W/server.jaas start_zookeeper 1 \
        authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
    C=zk://$Z
    secret_of "sasl:anna:r"
    echo 'Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="anna" password="wrong"; };' >"$W/jaas"
    refused "authentication failed; check the credentials in --zk-auth-file; a server in FIPS mode" "$KAFKAFS" --zk-auth-file="$W/jaas" "$C" "$M"
    sed -i s/wrong/right/ "$W/jaas"
    reads_secret --zk-auth-file="$W/jaas"
    stop_kafkafs
    shell "addauth digest anna:secret" "create /config/topics hidden auth::cdrwa"
    start_kafkafs
    refused "$EACCES" ls "$M/config/users"
    refused "$EACCES" ls "$M/config/topics"
    stop_kafkafs
    echo digest anna:secret >"$W/who"
    start_kafkafs --zk-auth-file="$W/who"
    is "$(cat "$M/config/topics/.data")" hidden
}

@test "Kerberos" {
    local word
    for word in krb5kdc kadmin.local kinit; do
        command -v $word >/dev/null || skip "no $word (Debian: krb5-kdc krb5-admin-server krb5-user)"
    done
    port=$(reserve_ports 1)
    export KRB5_CONFIG=$W/krb5.conf KRB5_KDC_PROFILE=$W/kdc.conf
    printf '%s\n' '[libdefaults]' default_realm=TEST dns_canonicalize_hostname=false udp_preference_limit=1 \
        '[realms]' 'TEST = {' "kdc = 127.0.0.1:$port" '}' '[domain_realm]' localhost=TEST >"$KRB5_CONFIG"
    printf '%s\n' '[kdcdefaults]' "kdc_listen = 127.0.0.1:$port" "kdc_tcp_listen = 127.0.0.1:$port" '[realms]' 'TEST = {' \
        "database_name = $W/principal" "key_stash_file = $W/stash" '}' >"$KRB5_KDC_PROFILE"
    kdb5_util -P master create -s -r TEST
    for word in zookeeper/localhost kafka/localhost anna boss; do
        kadmin.local -q "addprinc -randkey $word"
        kadmin.local -q "ktadd -k $W/${word%/*}.keytab $word"
    done
    krb5kdc -n 3>&- &
    KDC=$!
    jaas() { # jaas SECTION KEYTAB PRINCIPAL
        echo "$1 { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab=\"$W/$2\" principal=\"$3@TEST\"; };"
    }
    jaas Server zookeeper.keytab zookeeper/localhost >"$W/server.jaas"
    jaas Client anna.keytab anna >"$W/jaas"
    JVM_OPTIONS="-Djava.security.krb5.conf=$KRB5_CONFIG -Djava.security.auth.login.config=$W/server.jaas" start_zookeeper 1 \
        authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
    secret_of "sasl:anna@TEST:r"
    C=zk://localhost:${Z#*:}
    kinit -c "$W/tickets" -kt "$W/boss.keytab" boss
    KRB5CCNAME=FILE:$W/tickets reads_secret --zk-auth-file="$W/jaas" # the file decides, not the caller's tickets
    [[ $(cat "$M/.state/source") == *"; logged in as anna@TEST" ]]
    stop_kafkafs
    # a broker of that cluster, too
    login() { # login KEYTAB PRINCIPAL
        echo "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab=\"$W/$1\" principal=\"$2@TEST\";"
    }
    printf '%s\n' broker.id=1 "log.dirs=$W/1" "zookeeper.connect=$Z/kafka" listeners=PLAINTEXT://localhost:0,SASL_PLAINTEXT://localhost:0 \
        sasl.enabled.mechanisms=GSSAPI sasl.kerberos.service.name=kafka \
        "listener.name.sasl_plaintext.gssapi.sasl.jaas.config=$(login kafka.keytab kafka/localhost)" >"$W/server-1.properties"
    JVM_OPTIONS=-Djava.security.krb5.conf=$KRB5_CONFIG start_kafka 1
    printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=GSSAPI "sasl.jaas.config=$(login boss.keytab boss)" >"$W/client"
    C=zk://localhost:${Z#*:}/kafka
    start_kafkafs --zk-auth-file="$W/jaas" --command-config="$W/client"
    is "$(cat "$M/.state/brokers/1/log_dirs/0")" "localhost:$W/1"
    [[ $(cat "$M/.state/source") == *"; logged in as anna@TEST; logged in to the brokers as boss@TEST" ]]
    stop_kafkafs
    C=zk://localhost:${Z#*:}
    kill $KDC
    KDC=
    refused "Cannot contact any KDC" "$KAFKAFS" --zk-auth-file="$W/jaas" "$C" "$M"
}
