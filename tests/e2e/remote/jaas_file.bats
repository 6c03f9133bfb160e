# The JAAS file that KAFKA_OPTS names. tests/live/logins_as_java.py compares it with Java's client on a real Kafka.
# shellcheck disable=SC2016 # ${NAME} is for Java.
load ../../lib/mount
load ../../lib/proxy

OPTION=-Djava.security.auth.login.config
MODULE='org.apache.kafka.common.security.plain.PlainLoginModule required'

setup() {
    new_cluster
    start_hosted
    start_proxy
    cd "$W" || return
    echo secret >"$P/expect.SaslAuthenticate"
    printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN >client
    { echo "// für Zoë, 张伟" && section KafkaServer broker; } >broker.conf
    { section Client zookeeper && section KafkaClient anna; } | cat broker.conf - >all.conf
}
section() { printf '%s {\n  %s\n  username="%s"\n  password="secret";\n};\n' "$1" "$MODULE" "$2"; }
log_in() { KAFKA_OPTS=$1 "$KAFKAFS" --command-config=client --cat "$C" .state/source; }
logs_in_as() { [[ $(log_in "$2") == *"logged in as $1" ]] || fail "$(log_in "$2" 2>&1)"; }

@test "the section KafkaClient of the last file counts" {
    logs_in_as anna "$OPTION=all.conf"
    logs_in_as anna $'-Xmx1g\n'"$OPTION=missing  $OPTION==$W/all.conf -Dx=y"
    logs_in_as anna "$OPTION=file:$W/all.conf"
    refused 'needs sasl.jaas.config' log_in -Xmx1g
}

@test "the other options fill the names in the file, and in its path" {
    section KafkaClient '${team}-${who}${empty}-${user.name}-${unset}' >filled.conf
    logs_in_as 'a=b-anna-me-${unset}' \
        "-Dwho=ben -Dteam=a=b $OPTION=\${dir}/filled.conf -Dwho=anna -Dwhole=x -Dempty -Duser.name=me -Ddir=$W -Xunset=x"
}

@test "the mechanism selects the login module, in either order" {
    local kerberos='com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="absent" principal=ben;'
    local plain="$MODULE username=anna password=secret;" modules
    printf '%s\n' '[libdefaults]' default_realm=CHOSEN dns_lookup_kdc=false dns_lookup_realm=false >krb5.conf
    for modules in "$kerberos $plain" "$plain $kerberos"; do
        echo "KafkaClient { $modules };" >both.conf
        printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN >client
        logs_in_as anna "$OPTION=both.conf"
        echo security.protocol=SASL_PLAINTEXT >client
        refused 'no Kerberos ticket for ben' log_in "$OPTION=both.conf -Djava.security.krb5.conf=krb5.conf"
    done
}

@test "JAAS text in properties is ISO 8859-1 without a byte order mark, and a JAAS file is UTF-8" {
    section KafkaClient zoë >utf8.conf
    logs_in_as zoë "$OPTION=utf8.conf"
    echo "sasl.jaas.config=$MODULE username=\"zoë\" password=secret;" | cat client - >utf8
    cp utf8 client
    logs_in_as zoÃ« ''
    iconv -f UTF-8 -t ISO-8859-1 utf8 >client
    logs_in_as zoë ''
    printf '\xef\xbb\xbf' | cat - utf8 >client
    logs_in_as zoë ''
    iconv -f UTF-8 -t UTF-16 utf8 >client
    logs_in_as zoë ''
    head -n 2 utf8 >client
    printf '%s\n' sasl.username=zoë sasl.password=secret >>client
    logs_in_as zoë ''
}

@test "credentials in the properties come first" {
    printf '%s\n' sasl.username=ben sasl.password=secret >>client
    logs_in_as ben "$OPTION=all.conf"
    echo "sasl.jaas.config=$MODULE username=cleo password=secret;" >>client
    logs_in_as cleo "$OPTION=missing"
}

@test "a file that cannot be used is named, with the cause" {
    refused 'missing: No such file' log_in "$OPTION=missing"
    refused 'broker.conf: the file is not used, because it has no section KafkaClient' log_in "$OPTION=broker.conf"
    section KafkaClient anna | sed 's/secret";/secret"/' >bad.conf
    refused 'KAFKA_OPTS: bad.conf: line 5: expected ;' log_in "$OPTION=bad.conf"
    section KafkaClient anna | sed /username/d >bad.conf
    refused 'needs username and password in the section KafkaClient' log_in "$OPTION=bad.conf"
}
