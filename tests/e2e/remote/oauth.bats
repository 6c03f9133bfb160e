# Logins with OAuth's client credentials. E is the directory of tests/lib/token_endpoint.py, and URL its address.
# The requests that are expected here are those of Kafka's clients 3.9.1 and 4.4.0 and of librdkafka 2.16.
# Strimzi's follow its source.
# bats file_tags=slow
load ../../lib/mount
load ../../lib/proxy

SECRET='a"b\c d:e%f+g~*é'
# JAAS text is ISO 8859-1, as in Java.
IN_JAAS="'a\"b\\\\\\\\c d:e%f+g~*\\u00e9'" IN_PROPERTY='a"b\\c d:e%f+g~*é' ENCODED='a%22b%5Cc+d%3Ae%25f%2Bg%7E*%C3%A9'
JAAS='sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required'

setup_file() {
    local name
    cd "$BATS_FILE_TMPDIR" || return
    for name in ca other; do
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$name" \
            -addext subjectAltName=IP:127.0.0.1 -keyout "$name.key" -out "$name.pem" 2>/dev/null
    done
    cat ca.key ca.pem >server.pem
    openssl pkcs12 -export -nokeys -in ca.pem -passout pass:changeit -out ca.p12
}

setup() {
    unset {http,https,all,no}_proxy {HTTPS,ALL,NO}_PROXY SSL_CERT_{DIR,FILE} CURL_CA_BUNDLE CURL_HOME XDG_CONFIG_HOME
    new_cluster
    start_kafkafs
    H=$M start_proxy
    cd "$W" || return
    cp "$BATS_FILE_TMPDIR"/*.{pem,p12} .
    echo 'auth=Bearer t0ken' >"$P/expect.SaslAuthenticate"
    E=$W/endpoint SERVERS=()
    serve token_endpoint.py "$E" server.pem
    URL=https://127.0.0.1:$PORT/token
    respond 200 '{"access_token": "t0ken", "token_type": "Bearer", "expires_in": 3600}'
    librdkafka_file
}
teardown() {
    local status=0
    [ ! -s "$W/err" ] || cat "$W/err"
    end_cluster || status=1
    kill "$PROXY" "${SERVERS[@]}"
    return $status
}

# serve SCRIPT DIR [ARGUMENT]: starts a server of tests/lib, and sets PORT.
serve() {
    mkdir -p "$2"
    rm -f port
    mkfifo port
    python3 -B "$BATS_TEST_DIRNAME/../../lib/$1" "${@:2}" >port 2>>servers.log 3>&- 4>&- &
    SERVERS+=($!)
    read -r PORT <port
}
respond() { printf '%s %s' "$@" >"$E/response"; }

# properties LINE...: writes the file `client`. Of two lines with one key, the later is kept.
properties() {
    printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=OAUTHBEARER "$@" | tac | awk -F= '!seen[$1]++' >client
}
librdkafka_file() {
    properties sasl.oauthbearer.{method=oidc,"token.endpoint.url=$URL",'client.id=my id',"client.secret=$IN_PROPERTY"} \
        https.ca.location=ca.pem "$@"
}
# java_file OPTIONS LINE...
java_file() {
    properties "sasl.oauthbearer.token.endpoint.url=$URL" "$JAAS clientId='my id' clientSecret=$IN_JAAS $1;" "${@:2}"
}
strimzi_file() {
    properties "$JAAS oauth.token.endpoint.uri='$URL' oauth.client.id='my id' oauth.client.secret=$IN_JAAS $1;"
}

logs_in() {
    rm -f "$E/requests" "$P/bytes.SaslAuthenticate"
    "$KAFKAFS" --command-config=client "$@" --cat "$C" cluster/id >out 2>err
    is "$(field out .id)" "$(field "$M/cluster/id" .id)"
}
# fails PATTERN [OPTION...]: the login fails with one line, which ends like this.
fails() {
    local status=0
    rm -f "$E/requests"
    "${KAFKAFS_WRAPPER[@]}" "$KAFKAFS" --command-config=client "${@:2}" --cat "$C" cluster/id >out 2>err || status=$?
    is "$status" 1 'exit status'
    is "$(wc -l <err)" 1 lines
    # shellcheck disable=SC2053 # a pattern
    [[ $(<err) == kafkafs:*$1 ]] || fail "want '$1'"
}
# requested CREDENTIALS BODY: there was one request, with these.
requested() {
    is "$(field "$E/requests" .credentials)" "$1"
    is "$(field "$E/requests" .body)" "$2"
}
extensions_are() { is "$(tr '\1' '|' <"$P/bytes.SaslAuthenticate" | grep -aoP 'Bearer t0ken\K.*?\|\|' | sort -u)" "$1||"; }

# ---- the spellings ---------------------------------------------------------------------------------------------------

@test "Java's names, with one request for all connections" {
    local options="scope='api://x/.default b+c' ssl.truststore.location='ca.p12' ssl.truststore.password=changeit"
    java_file "$options extension_logicalCluster='lkc-1' extension_identityPoolId='pool-2'"
    logs_in
    is "$(<err)" ''
    requested "my id:$SECRET" 'grant_type=client_credentials&scope=api%3A%2F%2Fx%2F.default+b%2Bc'
    is "$(field "$E/requests" '[.method, .path, .headers.accept, .headers["content-type"]]')" \
        POST,/token,application/json,application/x-www-form-urlencoded
    extensions_are '|identityPoolId=pool-2|logicalCluster=lkc-1'
    [ "$(grep -c SaslHandshake "$P/requests")" -gt 1 ]

    java_file "$options" sasl.oauthbearer.header.urlencode=true
    logs_in
    requested "my+id:$ENCODED" 'grant_type=client_credentials&scope=api%3A%2F%2Fx%2F.default+b%2Bc'

    java_file "$options" sasl.oauthbearer.{client.credentials.client.{id=new,secret=newer},'scope=n s'}
    logs_in
    requested new:newer 'grant_type=client_credentials&scope=n s'
}

@test "librdkafka's names" {
    librdkafka_file 'sasl.oauthbearer.scope=api://x/.default b+c' sasl.oauthbearer.extensions=logicalCluster=lkc-1
    logs_in
    requested "my id:$SECRET" 'grant_type=client_credentials&scope=api://x/.default b+c'
    extensions_are '|logicalCluster=lkc-1'
    librdkafka_file https.ca.location= "https.ca.pem=$(tr -d '\n' <ca.pem)"
    logs_in
    requested "my id:$SECRET" grant_type=client_credentials
    mkdir cas
    cp ca.pem cas
    librdkafka_file https.ca.location=cas
    fails 'cas: there is no certificate in it; run ?openssl rehash?'
    openssl rehash cas
    logs_in
}

@test "Strimzi's names" {
    strimzi_file "oauth.scope='a b' oauth.audience='x/y' oauth.ssl.truststore.location='ca.p12' \
        oauth.ssl.truststore.password=changeit oauth.sasl.extension.pool=one"
    logs_in
    requested "my+id:$ENCODED" 'grant_type=client_credentials&scope=a+b&audience=x%2Fy'
    extensions_are '|pool=one'
    strimzi_file "oauth.ssl.truststore.location='ca.pem' oauth.include.accept.header=false oauth.client.credentials.grant.type=own"
    logs_in
    requested "my+id:$ENCODED" grant_type=own
    is "$(field "$E/requests" .headers.accept)" null
}

@test "no value can add an option for curl" {
    local text='x"\noutput = "written\r\n\\" \t#@file\\.'
    librdkafka_file "sasl.oauthbearer.client.secret=$text" "sasl.oauthbearer.scope=$text" \
        "sasl.oauthbearer.token.endpoint.url=$URL?p={a,b}"
    logs_in
    requested "my id:$(printf %b "$text")" "grant_type=client_credentials&scope=$(printf %b "$text")"
    [ ! -e written ]
}

@test "--token-command wins, and a file: endpoint holds the token" {
    logs_in --token-command='echo t0ken'
    [ ! -e "$E/requests" ]
    properties "sasl.oauthbearer.token.endpoint.url=file://$W/it's%20here"
    fails "the token endpoint file://$W/it's%20here failed *: $ENOENT"
    echo t0ken >"it's here"
    logs_in
}

@test "a file that is not enough names what it lacks" {
    local or='add --token-command=CMD, where CMD prints an access token'
    properties
    fails "client: sasl.mechanism=OAUTHBEARER: $or"
    librdkafka_file sasl.oauthbearer.client.secret=
    fails "client: OAUTHBEARER needs sasl.oauthbearer.client.secret; or $or"
    logs_in --token-command='echo t0ken'
    librdkafka_file sasl.oauthbearer.client.{id,secret}=
    fails "needs sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret; or $or"
    java_file '' sasl.oauthbearer.token.endpoint.url=
    fails "needs sasl.oauthbearer.token.endpoint.url; or $or"
    properties "sasl.oauthbearer.token.endpoint.url=$URL"
    fails "needs clientId and clientSecret in sasl.jaas.config; or $or"
    URL='' strimzi_file ''
    fails "needs oauth.token.endpoint.uri in sasl.jaas.config; or $or"
    strimzi_file oauth.password.grant.username=anna
    fails "client: oauth.password.grant.username is not supported: $or"
    URL=ftp://127.0.0.1:$PORT/ librdkafka_file
    fails 'client: sasl.oauthbearer.token.endpoint.url: expected https://HOST/PATH, http://HOST/PATH or file:PATH'
    java_file "ssl.truststore.location='ca.p12' ssl.truststore.password=wrong"
    fails 'client: sasl.jaas.config: ca.p12: ssl.truststore.password is wrong'
}

# ---- the endpoint ----------------------------------------------------------------------------------------------------

@test "a response without a token names the endpoint and the cause" {
    local code body says
    librdkafka_file sasl.login.retry.backoff.max.ms=1
    while IFS='|' read -r code body says; do
        respond "$code" "$body"
        fails "the token endpoint $URL $says"
        is "$(field "$E/requests" .path | sort -u)" /token
    done <<'END'
401|{"error": "invalid_client", "error_description": "Bad client\r\nTrace: 1"}|returned HTTP 401: invalid_client: Bad client; check the client id and secret
400|{"error": "invalid_scope", "error_description": "No \u001b[m"}|returned HTTP 400: invalid_scope: No ?x1?[[]m
500|Oops|returned HTTP 500
500|{"access_token": "t0ken"}|returned HTTP 500
307||returned HTTP 307, a redirect, which is not followed: check the URL
200|<html>Sign in</html>|returned HTTP 200, but no JSON object: check the URL
200|{"id_token": "t0ken"}|returned HTTP 200 without an access_token
200|{"access_token": 7}|returned HTTP 200 without an access_token
200|{"access_token": "t0ken\u0001a=b"}|returned an access_token with characters that SASL does not allow
END
    respond 200 '{"access_token": "other"}'
    fails "the broker rejected the login: *; check the token from the token endpoint $URL"
}

@test "a failure that passes is retried until the time is up, and a refusal is not" {
    echo 503 429 >"$E/failures"
    logs_in
    is "$(wc -l <"$E/requests") $(<err)" '3 '
    echo 401 >"$E/failures"
    fails 'returned HTTP 401; check the client id and secret'
    is "$(wc -l <"$E/requests")" 1
    librdkafka_file sasl.login.retry.backoff.max.ms=300
    respond 503 ''
    fails 'returned HTTP 503'
}

@test "curl's network failures are retried, and its other failures are not" {
    local code
    mkdir bin
    # shellcheck disable=SC2016 # The script expands it.
    printf '#!/bin/sh\n[ -e code ] || exec "%s" "$@"\nread -r code <code; rm code; exit "$code"\n' "$(command -v curl)" >bin/curl
    chmod +x bin/curl
    for code in 6 7 18 35 56; do
        echo "$code" | tee code
        PATH=$W/bin:$PATH logs_in
        [ ! -e code ]
    done
    for code in 3 60 77; do
        echo "$code" >code
        PATH=$W/bin:$PATH fails "curl ended with exit status $code"
    done
}

@test ".state/source names the token's subject, or else the client" {
    source_line() { "$KAFKAFS" --command-config=client "$@" --cat "$C" .state/source; }
    local token
    [[ $(source_line) == *'; logged in as the OAuth client my id' ]]
    token=t0ken.$(printf '{"sub":"anna ???>>>"}' | basenc --base64url | tr -d =).signature
    respond 200 "{\"access_token\": \"$token\"}"
    [[ $(source_line) == *'; logged in as anna ???>>>' ]]
    [[ $(source_line --token-command="echo $token") == *'; logged in as anna ???>>>' ]]
    [[ $(source_line --token-command='echo t0ken.!.') != *'logged in'* ]]
}

@test "an endpoint that cannot be reached, and a missing curl" {
    mkdir empty
    printf '#!/bin/sh\nPATH="%s" exec "%s" "$@"\n' "$W/empty" "$KAFKAFS" >without-curl
    chmod +x without-curl
    KAFKAFS=./without-curl fails "the token endpoint $URL cannot be reached without curl: install it, or add --token-command=CMD"
    local closed
    closed=https://127.0.0.1:$(reserve_ports 1)/token
    URL=$closed librdkafka_file sasl.login.retry.backoff.max.ms=300
    fails "the token endpoint $closed failed: curl: (7) *onnect*"
}

@test "the certificate is checked against the endpoint's own trust store, or else the system's" {
    local refusal="the token endpoint $URL has a certificate that is not accepted: *"
    echo insecure >.curlrc
    librdkafka_file https.ca.location=other.pem enable.ssl.certificate.verification=false
    HOME=$W SSL_CERT_FILE=$W/ca.pem fails "$refusal; set https.ca.location to a file with its CA"
    [ ! -e "$E/requests" ]
    java_file ''
    fails "$refusal; set ssl.truststore.location in sasl.jaas.config to a file with its CA"
    SSL_CERT_FILE=$W/ca.pem logs_in
    URL=https://localhost:$PORT/token librdkafka_file
    fails "has a certificate that is not accepted: *'localhost'"
}

@test "with a trust store of its own, the system's CAs are not even read" {
    needs_ptrace
    mkdir bin
    printf '#!/bin/sh\nexec strace -f -o trace -e trace=file "%s" "$@"\n' "$(command -v curl)" >bin/curl
    chmod +x bin/curl
    librdkafka_file https.ca.location=other.pem
    PATH=$W/bin:$PATH fails 'has a certificate that is not accepted: *'
    is "$(grep -E '/ssl/(ca)?cert' trace)" ''
    librdkafka_file https.ca.location=probe
    PATH=$W/bin:$PATH fails 'has a certificate that is not accepted: *'
    grep -qE '/ssl/(ca)?cert' trace
}

@test "a token is not reused after it has expired" {
    local lifetime
    for lifetime in 0 '"0"'; do
        respond 200 "{\"access_token\": \"t0ken\", \"expires_in\": $lifetime}"
        logs_in
        [ "$(wc -l <"$E/requests")" -gt 1 ]
    done
    respond 200 '{"access_token": "t0ken"}'
    logs_in
    is "$(wc -l <"$E/requests")" 1
}

@test "a mount gets new tokens in the background, without the files that it has read" {
    respond 200 '{"access_token": "t0ken", "expires_in": 0}'
    topic orders '{"0":[1]}'
    settle
    mkdir live
    "$KAFKAFS" --command-config=client "$C" "$W/live" 3>&- 4>&-
    rm client ca.pem
    echo 'auth=Bearer later' >"$P/expect.SaslAuthenticate"
    respond 200 '{"access_token": "later"}'
    is "$(<live/.state/tables/replicas)" 'orders 0 1 0'
    grep -qa 'Bearer later' "$P/bytes.SaslAuthenticate"
    fusermount3 -u live
}

@test "--proxy and --connect-to apply to the endpoint" {
    local own=$PORT closed
    closed=$(reserve_ports 1)
    URL=https://127.0.0.1:$closed/token librdkafka_file
    logs_in "--connect-to=127.0.0.1:$closed::$own"
    serve socks_proxy.py socks
    librdkafka_file
    no_proxy='*' logs_in "--proxy=socks5h://127.0.0.1:$PORT"
    grep -qx "127.0.0.1 $own" socks/targets
}

@test "http:// works, with a warning if the secret may leave this machine" {
    serve token_endpoint.py "$E"
    local plain=http://127.0.0.1:$PORT/token
    URL=$plain librdkafka_file
    serve socks_proxy.py socks
    http_proxy=socks5h://127.0.0.1:$PORT logs_in
    is "$(<err)" ''
    [ ! -e socks/targets ]
    logs_in "--proxy=socks5h://127.0.0.1:$PORT"
    is "$(<err)" "kafkafs: client: the client secret is sent unencrypted to the token endpoint $plain through the proxy 127.0.0.1:$PORT; use https"
}

# ---- the secret ------------------------------------------------------------------------------------------------------

descendants() {
    local pid
    for pid in $(pgrep -P "$1"); do
        echo "$pid"
        descendants "$pid"
    done
}

@test "no message has the secret, even if the endpoint repeats it" {
    local basic
    basic=$(printf %s "my+id:$ENCODED" | base64 -w0)
    URL="${URL/127/user:password@127}?key=password" strimzi_file "oauth.ssl.truststore.location='ca.pem'"
    respond 400 "$(jq -n --arg text "$SECRET, $ENCODED, $basic" '{error: "no", error_description: $text}')"
    fails "the token endpoint $URL returned HTTP 400: no: [[]hidden], [[]hidden], [[]hidden]"
}

@test "nor after the endpoint has decoded or cut it" {
    local repeated
    librdkafka_file 'sasl.oauthbearer.client.secret=first+second%41third%FFfourth-fifth-sixth'
    for repeated in 'first secondAthird' 'first+secondAthird' 'fourth-fifth-'; do
        respond 400 "{\"error\": \"got <$repeated>\"}"
        fails 'returned HTTP 400: got <[[]hidden]>'
    done
}

@test "no message has the password of a malformed https_proxy" {
    local url
    for url in 'http://anna:hunter2@127.0.0.1:port' 'http://anna:hunter2/x@127.0.0.1:1' 'nothing://anna:hunter2@127.0.0.1:1' \
        127.0.0.1:1:anna:hunter2; do
        https_proxy=$url fails 'cannot be reached through the proxy in https_proxy: expected *'
        is "$(grep -c hunter2 err)" 0
    done
}

@test "an endpoint that hangs is given up, and meanwhile no command line or environment has the secret" {
    local secret=s$RANDOM$RANDOM$RANDOM login pid
    printf '%s\n' "$secret" "$(printf %s "my id:$secret" | base64 -w0)" >secrets
    librdkafka_file "sasl.oauthbearer.client.secret=$secret"
    respond hang ''
    mkdir tmp
    echo +0 >clock
    # With a sanitizer nothing can be preloaded, and the test waits for the real clock.
    [[ $(ldd "$KAFKAFS") == *san.so* ]] ||
        KAFKAFS_WRAPPER=(env LD_PRELOAD="$(echo /usr/lib/*/faketime/libfaketimeMT.so.1)" FAKETIME_TIMESTAMP_FILE="$W/clock" FAKETIME_NO_CACHE=1)
    TMPDIR=$W/tmp fails "the token endpoint $URL did not finish within 15 s" 3>&- &
    login=$!
    until_says "*$secret*" cat "$E/requests"
    for pid in $(descendants "$login"); do cat "/proc/$pid"/{cmdline,environ}; done >seen
    grep -qzx curl seen
    is "$(grep -acFf secrets seen)" 0
    is "$(ls -A tmp)" ''
    echo +15 >clock.new
    mv clock.new clock
    wait "$login"
}
