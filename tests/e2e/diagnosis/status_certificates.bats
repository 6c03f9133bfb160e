# The rule certificate-expiring. H is a hosted cluster, P the directory of tests/lib/tls_proxy.py in front of it, and K
# that of the certificates. Only --connect-to leads to the proxy, so each handshake has to take that route.
load ../../lib/mount
load ../../lib/proxy

# issue NAME CA FROM UNTIL: makes NAME.crt, and NAME.pem with the key. The times are in hours from now.
issue() {
    local signer=(-cert "$2.crt")
    [ "$1" != "$2" ] || signer=(-selfsign)
    openssl ca -batch -notext -config ca.conf -name ca "${signer[@]}" -keyfile key -in request -subj "/CN=$1" \
        -startdate "$(date -ud "$3 hours" +%y%m%d%H%M%SZ)" -enddate "$(date -ud "$4 hours" +%y%m%d%H%M%SZ)" -out "$1.crt"
    cat key "$1.crt" >"$1.pem"
}

setup_file() {
    export K=$BATS_FILE_TMPDIR
    cd "$K" || return
    printf '%s\n' '[ca]' database=index serial=serial rand_serial=yes new_certs_dir=. default_md=sha256 policy=names \
        x509_extensions=extensions '[names]' commonName=supplied '[extensions]' basicConstraints=CA:true \
        subjectAltName=IP:127.0.0.1,DNS:localhost subjectKeyIdentifier=none authorityKeyIdentifier=none >ca.conf
    : >index
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -subj /CN=any -out request
    issue root root -9000 9000
    issue good root -1 8000
    issue short-lived root -1 23
    issue expiring root -8000 48
    issue expired root -8000 -1
    issue child expiring -1 23
}

setup() {
    local b ports fronts
    new_cluster
    start_hosted
    cat "$H/.state/settled" >/dev/null
    P=$W/proxy
    mkdir "$P"
    mkfifo "$P/ports"
    mapfile -t ports < <(jq .port "$H"/brokers/ids/{1,2,3})
    python3 -B "$BATS_TEST_DIRNAME/../../lib/tls_proxy.py" "$P" "${ports[@]}" >"$P/ports" 3>&- 4>&- &
    # shellcheck disable=SC2034 # teardown reads it
    PROXY=$!
    read -ra fronts <"$P/ports"
    C=kafka://127.0.0.1:${ports[0]}
    OPTIONS=(--command-config="$W/client.conf")
    printf '%s\n' security.protocol=SSL "ssl.truststore.location=$K/root.crt" >"$W/client.conf"
    for b in 1 2 3; do
        OPTIONS+=("--connect-to=:${ports[b - 1]}:127.0.0.1:${fronts[b - 1]}")
        serve $b good
    done
}

# serve BROKER NAME [CA]: new connections get this certificate.
serve() {
    cat "$K/$2.pem" ${3:+"$K/$3.crt"} >"$P/new"
    mv "$P/new" "$P/$1.pem"
}
# Prints LEVEL SUBJECT NAME for each row of the rule.
findings() { sed -En 's/^([a-z]+) certificate-expiring ([^ ]+) (.*CN=([a-z-]+))?.*/\1 \2 \4/p'; }
of_mount() { findings <"$M/.state/tables/problems" || echo failed; }
of_command() { "$KAFKAFS" "${OPTIONS[@]}" --cat "$C" .state/tables/problems >"$W/table" && findings <"$W/table" || echo failed; }
mount_it() { start_kafkafs "${OPTIONS[@]}"; }
count() { grep -c "$2" "$P/$1.log"; }

@test "an expiring certificate or CA is a warning, but not a short-lived or unused one" {
    serve 1 short-lived
    serve 2 good expiring
    is "$(of_command)" ""
    is "$(cat "$P"/?.log | grep -c clean)" 0 "separate handshakes"
    serve 2 expiring
    serve 3 child expiring
    is "$(of_command)" $'warning 2 expiring\nwarning 3 expiring'
    printf '%s\n' security.protocol=SSL enable.ssl.certificate.verification=false >"$W/client.conf"
    serve 3 expired
    is "$(of_command | sort)" $'warning 2 expiring\nwarning 3 expired'
}

@test "a renewal under an open connection clears the warning at once" {
    serve 2 expiring
    mount_it
    is "$(of_mount)" "warning 2 expiring"
    serve 2 good
    local since=$SECONDS before
    is "$(of_mount)" ""
    until_says clean tail -n 1 "$P/2.log"
    before=$(count 2 accepted)
    is "$(of_mount)" ""
    ((SECONDS - since >= 5)) || is "$(count 2 accepted)" "$before" connections
}

@test "an expired certificate is reported, with and without a connection that still works" {
    serve 2 expiring
    mount_it
    is "$(of_mount)" "warning 2 expiring"
    serve 2 expired
    is "$(of_mount)" "warning 2 expired"
    run -1 grep broker-unreachable "$M/.state/tables/problems"
    is "$(of_command)" "warning 2 expired"
}

@test "the client's own certificate counts only if new connections use it" {
    echo "ssl.keystore.location=$W/own.pem" >>"$W/client.conf"
    cp "$K/expiring.pem" "$W/own.pem"
    is "$(of_command)" ""
    cp "$K/root.crt" "$P/clients"
    is "$(of_command)" "warning - expiring"
    mount_it
    cat "$K/expired.pem" "$K/good.crt" >"$W/own.pem"
    is "$(of_command)" ""
    is "$(of_mount)" "warning - expiring" "with the key store that the mount has read"
}

# bats test_tags=slow
@test "a handshake that gets no response is tried once, and the row gives the reason" {
    echo socket.connection.setup.timeout.ms=1500 >>"$W/client.conf"
    serve 2 expiring
    mount_it
    is "$(of_mount)" "warning 2 expiring"
    local before
    before=$(count 2 accepted)
    touch "$P/2.silent"
    grep ' certificate-expiring 2 .*the new connection timed out' "$M/.state/tables/problems"
    is "$(count 2 accepted)" $((before + 1)) connections
    rm "$P/2.silent"
    serve 2 good
    is "$(of_mount)" ""
}

# bats test_tags=slow
@test "a mount notices that a good certificate was replaced by an expiring or untrusted one" {
    mount_it
    is "$(of_mount)" ""
    serve 3 expiring
    serve 1 child
    until_says $'warning 3 expiring\nunknown 1 *' of_mount
}
