# Slow brokers, and values of the properties file that are not understood. H is a hosted cluster behind the proxy.
# bats file_tags=slow,static
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster
    start_hosted
    start_proxy
}

# says LINE...: what kafkafs prints on stderr with these properties, without the failure to connect.
says() {
    printf '%s\n' "$@" >"$W/properties"
    "$KAFKAFS" --command-config="$W/properties" --dump "$C" 2>&1 >/dev/null | grep -v 'cannot read the cluster' || true
}

@test "a cluster that is slow to greet is mounted, unless the file allows less time" {
    touch "$P/slow.ApiVersions"
    echo request.timeout.ms=200 >"$W/hurried"
    refused 'the broker does not respond' "$KAFKAFS" --command-config="$W/hurried" "$C" "$M"
    start_kafkafs -o refresh=0
    [ -f "$M/brokers/ids/1" ]
    grep "Kafka's timeouts apply" "$W/daemon.log"
}

@test "request.timeout.ms lets a read of .state wait for a slow response" {
    touch "$P/slow.DescribeLogDirs"
    echo request.timeout.ms=20000 >"$W/patient"
    start_kafkafs -o refresh=0 --command-config="$W/patient"
    is "$(ls "$M/.state/brokers/1/log_dirs")" 0
    stop_kafkafs
    start_kafkafs -o refresh=0
    refused 'timed out' ls "$M/.state/brokers/1/log_dirs"
}

@test "a refusal that the broker delays is reported, after one login" {
    echo right >"$P/expect.SaslAuthenticate"
    printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN sasl.username=anna sasl.password=wrong >"$W/login"
    touch "$P/slow.SaslAuthenticate"
    refused 'the broker rejected the login' "$KAFKAFS" --command-config="$W/login" "$C" "$M"
    is "$(grep -c SaslAuthenticate "$P/requests")" 1
    rm "$P/slow.SaslAuthenticate"
    echo sasl.password=right >>"$W/login"
    start_kafkafs --command-config="$W/login"
    [[ $(cat "$M/.state/source") == *"; logged in as anna" ]]
}

@test "no value of a security setting is guessed" {
    local tls=security.protocol=SSL line
    C=kafka://$(cat "$H/.state/bootstrap")
    for line in enable.ssl.certificate.verification={0,f,FALSE,1,t,True} ssl.endpoint.identification.algorithm={,none,HTTPS} \
        ssl.enabled.protocols={TLSv1.2\,,}TLSv1.3 request.timeout.ms=9999999999; do
        is "$(says $tls "$line")" ""
    done
    for line in enable.ssl.certificate.verification={no,off,} ssl.endpoint.identification.algorithm={false,'""'} \
        ssl.enabled.protocols=TLSv1.1 ssl.cipher.suites=TLS_AES_256_GCM_SHA384 request.timeout.ms=30s; do
        [[ $(says $tls "$line") == "kafkafs: "*"$line: "* ]]
    done
    [[ $(says security.protocol=SASL_PLAINTEXT sasl.mechanism=SCRAM-SHA-256 \
        'sasl.jaas.config=M required username=a password=b tokenauth=yes;') == *"tokenauth=yes: expected true or false"* ]]
}

@test "a key's password is ISO 8859-1 by Java's names, and UTF-8 by librdkafka's" {
    local key=(security.protocol=SSL ssl.key.password=schlüssel)
    C=kafka://$(cat "$H/.state/bootstrap")
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=anna -passout pass:schlüssel \
        -keyout "$W/key" -out "$W/certificate"
    openssl pkey -in "$W/key" -passin pass:schlüssel -aes256 -passout pass:schlÃ¼ssel | cat - "$W/certificate" >"$W/java"
    cat "$W/key" "$W/certificate" >"$W/other"
    is "$(says "${key[@]}" "ssl.key.location=$W/key" "ssl.certificate.location=$W/certificate")" ""
    is "$(says "${key[@]}" "ssl.keystore.location=$W/java")" ""
    [[ $(says "${key[@]}" "ssl.keystore.location=$W/other") == *"ssl.key.password is wrong"* ]]
}
