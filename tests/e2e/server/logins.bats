# Logins at hosted brokers.
# bats file_tags=asan
load ../../lib/mount
load ../../lib/logins

setup() { new_cluster "${WITH_LOGINS[@]}"; }

# configure BROKER KEY=VALUE...
configure() { printf '%s\n' "${@:2}" >>"$C/server-$1.properties"; }
# login MECHANISM USER PASSWORD: prints the outcome at the listener LISTENER of the broker BROKER.
login() { "$SASL_CLIENT" "$(port_of "${LISTENER-SASL_PLAINTEXT}" "${BROKER-1}")" "$@"; }
admitted() { is "$(login "$@")" served "the login $*"; }
turned_away() { [[ $(login "$@") = '58 Authentication failed'*'; closed' ]] || fail "the login $* has not failed"; }
# talk CODE: runs Python with `c` and `d`, two new connections to broker 1.
talk() {
    PYTHONPATH=${SASL_CLIENT%/*} python3 -c "from sasl_client import *
port = $(port_of "${LISTENER-SASL_PLAINTEXT}")
c, d = Client(port), Client(port)
$1"
}
notify() { put_line "$M/config/changes/config_change_" "{\"version\":2,\"entity_path\":\"$1\"}" && settle; }

@test "each conversation ends as with Kafka 3.9, and no log shows a password" {
    start_kafkafs -o notify
    set_password app scram-secret
    set_password CN%3Da%20b%2CO%3Dc scram-secret
    "$SASL_CLIENT" "$(port_of SASL_PLAINTEXT)" | diff - "$BATS_TEST_DIRNAME/../../lib/sasl_outcomes.txt"
    grep ' 1 tester - SaslHandshake UNSUPPORTED_SASL_MECHANISM' "$M/.state/requests"
    grep ' 1 tester - SaslAuthenticate SASL_AUTHENTICATION_FAILED' "$M/.state/requests"
    grep ' 1 tester - Metadata dropped' "$M/.state/requests"
    grep ' 1 tester User:bob Metadata ok' "$M/.state/requests"
    grep -F 'a request may have at most 524288 bytes' "$M/.state/errors"
    run -1 grep -E '(plain|scram|wrong)-secre|xxxx' "$M"/.state/{requests,errors,events,status} "$W/daemon.log"
}

@test ".state/errors has the cause of a failed login, once" {
    start_kafkafs -o notify
    begin_command
    turned_away PLAIN app wrong
    reason 'the login with PLAIN failed: wrong password for the user app; connection closed'
    turned_away PLAIN plain-secret app
    reason 'has no option user_NAME for this user'
    turned_away SCRAM-SHA-512 app plain-secret
    reason 'config/users has no such credential for this user'
    talk 'for i in range(200): outcome(port, lambda c: c.login("PLAIN", "app", str(i)))
outcome(port, Client.versions)'
    reason 'sent Metadata version 4: this listener requires a login'
    is "$(reasons | wc -l)" 4
    run -1 grep plain-secret "$M/.state/errors"
}

@test "kafkafs and librdkafka log in with each mechanism, and not with a wrong password" {
    command -v kcat || skip "no kcat here"
    for b in 1 2 3; do configure $b sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512; done
    start_kafkafs -o notify
    topic orders '{"0":[1,2]}'
    set_password app secret-256 SCRAM-SHA-256
    set_password app secret-512
    address=127.0.0.1:$(port_of SASL_PLAINTEXT)
    own() { "$KAFKAFS" --command-config=<(client_file "$1" app "$2") --cat "kafka://$address" brokers/topics; }
    kcat=(kcat -L -b "$address" -X security.protocol=SASL_PLAINTEXT -X sasl.username=app)
    for pair in PLAIN:plain-secret SCRAM-SHA-256:secret-256 SCRAM-SHA-512:secret-512; do
        is "$(own "${pair%:*}" "${pair#*:}")" orders
        refused 'Authentication failed' own "${pair%:*}" wrong
        "${kcat[@]}" -m 50 -X "sasl.mechanism=${pair%:*}" -X "sasl.password=${pair#*:}" | grep 'topic "orders"'
        # kcat would retry until its timeout.
        exec {output}< <(exec "${kcat[@]}" -m 50 -X "sasl.mechanism=${pair%:*}" -X sasl.password=wrong 2>&1 3>&-)
        grep -m 1 'Authentication failed' <&"$output"
        kill $!
    done
    refused SASL_PLAINTEXT "$KAFKAFS" --cat "kafka://$address" brokers/topics
}

@test "a password counts from its notification, and after a restart from what is stored" {
    start_kafkafs -o notify
    set_password app first
    first=$(<"$M/config/users/app/.data")
    set_password app second
    turned_away SCRAM-SHA-512 app first
    BROKER=2 admitted SCRAM-SHA-512 app second
    remount_with -o raw
    put "$M/config/users/app/.data" "$first"
    settle
    turned_away SCRAM-SHA-512 app first
    admitted SCRAM-SHA-512 app second
    kill_broker 2
    start_broker 2
    BROKER=2 admitted SCRAM-SHA-512 app first
    notify users/app
    admitted SCRAM-SHA-512 app first
    turned_away SCRAM-SHA-512 app second
    put "$M/config/users/app/.data" '{"version":1,"config":{}}'
    settle
    admitted SCRAM-SHA-512 app first
    notify users/app
    turned_away SCRAM-SHA-512 app first
}

@test "a client sets and removes passwords, whatever the name, and a session outlasts its password" {
    start_kafkafs -o notify
    talk 'salted = hashlib.pbkdf2_hmac("sha512", b"new", b"s", 4096).hex()
c.login("PLAIN", "app", "plain-secret")
for name in "jörg", "a=2C,b", "a b+c", "a@b/c", "<default>":
    user = {"Name": name, "Mechanism": 2, "Iterations": 4096, "Salt": b"s".hex(), "SaltedPassword": salted}
    c.ask("AlterUserScramCredentials", 0, Upsertions=[user])
    session = Client(port).login(SCRAM, name, "new")
    c.ask("AlterUserScramCredentials", 0, Deletions=[user])
    assert outcome(port, lambda c: c.login(SCRAM, name, "new")).startswith("58 ")
    session.metadata()'
    set_password a%40b encoded
    admitted SCRAM-SHA-512 a@b encoded
    turned_away SCRAM-SHA-512 a%40b encoded
    echo -SCRAM-SHA-512 >>"$M/config/users/a%40b/.data"
    turned_away SCRAM-SHA-512 a@b encoded
}

# bats test_tags=slow
@test "each listener has its own mechanisms and users, and a key without a prefix serves the others" {
    broker_file 1 listeners=PLAINTEXT://:0,A://:0,B://:0,C://:0,D://:0 'sasl.enabled.mechanisms=GSSAPI, PLAIN,PLAIN' \
        listener.security.protocol.map=PLAINTEXT:PLAINTEXT,A:SASL_PLAINTEXT,B:SASL_PLAINTEXT,C:SASL_PLAINTEXT,D:SASL_PLAINTEXT \
        "sasl.jaas.config=$PLAIN_MODULE required user_all=one;" \
        "listener.name.b.plain.sasl.jaas.config=$PLAIN_MODULE required user_b=two;" \
        listener.name.c.sasl.enabled.mechanisms=SCRAM-SHA-256 \
        "listener.name.d.plain.sasl.jaas.config=$PLAIN_MODULE required user_all=one" >"$C/server-1.properties"
    sed -i /jaas/d "$C/server-2.properties"
    start_kafkafs -o notify
    LISTENER=A admitted PLAIN all one
    LISTENER=A turned_away PLAIN b two
    is "$(LISTENER=A login GSSAPI all one)" "33 ['PLAIN']; closed"
    LISTENER=B admitted PLAIN b two
    LISTENER=B turned_away PLAIN all one
    is "$(LISTENER=C login PLAIN all one)" "33 ['SCRAM-SHA-256']; closed"
    is "$(LISTENER=PLAINTEXT login PLAIN all one)" '34 []; served'
    begin_command
    LISTENER=D turned_away PLAIN all one
    reason 'invalid: expected ; after the options'
    BROKER=2 turned_away PLAIN app plain-secret
    reason 'the listener has no sasl.jaas.config'
}

@test "a listener with TLS or without a known mechanism checks nothing, and the status says so" {
    configure 1 listeners=SASL_PLAINTEXT://:0,SASL_SSL://:0 security.inter.broker.protocol=SASL_SSL \
        sasl.mechanism.inter.broker.protocol=PLAIN authorizer.class.name=kafka.security.authorizer.AclAuthorizer
    configure 2 sasl.enabled.mechanisms=GSSAPI,OAUTHBEARER
    configure 3 listeners=SASL_PLAINTEXT://:0,PLAINTEXT://:0
    start_kafkafs -o notify
    topic orders '{"0":[1]}'
    is "$(<"$M/.state/bootstrap")" "127.0.0.1:$(port_of SASL_SSL),127.0.0.1:$(port_of PLAINTEXT 2),127.0.0.1:$(port_of PLAINTEXT 3)"
    LISTENER=SASL_SSL talk 'assert c.ask("Metadata", 1, Topics=None)["Topics"][0]["Name"] == "orders"'
    is "$(BROKER=2 login PLAIN app plain-secret)" '34 []; served'
    is "$(grep listener-unchecked "$M/.state/tables/problems" | cut -d ' ' -f 1-3 | xargs)" \
        'note listener-unchecked 1 note listener-unchecked 2'
    grep 'SASL_SSL.needs.TLS' "$M/.state/tables/problems"
    grep -E 'that checks? no login' "$M/.state/status"
}

# bats test_tags=slow
@test "connections that do not log in are closed, but not one that has logged in, or that a fault holds" {
    start_kafkafs -o notify
    echo 'SaslHandshake hold client=held' >"$M/.state/faults"
    talk "import concurrent.futures, pathlib
c.login('PLAIN', 'app', 'plain-secret')
d.client_id = 'held'
held = concurrent.futures.ThreadPoolExecutor().submit(d.login, 'PLAIN', 'app', 'plain-secret')
idle = [Client(port).versions() for _ in range(509)]
idle[0].handshake('PLAIN').socket.sendall(bytes(2))
idle.append(Client(port))
assert outcome(port, lambda c: c.login('PLAIN', 'app', 'plain-secret')) == 'closed'  # All 512 slots are taken.
assert all(client.socket.recv(1) == b'' for client in idle)
pathlib.Path('$M/.state/faults').write_text('none')
held.result().metadata()
c.metadata()"
    admitted PLAIN app plain-secret
}

@test "an injected error fails a login with the right password" {
    start_kafkafs -o notify
    for applied in '' applied; do
        echo "SaslAuthenticate error=SASL_AUTHENTICATION_FAILED $applied" >"$M/.state/faults"
        [[ $(login PLAIN app plain-secret) = '58 '*'; closed' ]]
        talk 'assert outcome(port, lambda c: c.handshake("PLAIN", 0).plain()) == "closed"'
    done
    echo none >"$M/.state/faults"
    admitted PLAIN app plain-secret
}

@test "a broker's death ends its logins, and the mount ends in the middle of one" {
    start_kafkafs -o notify
    set_password app scram-secret
    talk "c.handshake(SCRAM).token('n,,n=app,r=abc')
import os; os.remove('$M/brokers/ids/1')
assert c.socket.recv(1) == b''"
    start_broker 1
    exec {connection}<>"/dev/tcp/127.0.0.1/$(port_of SASL_PLAINTEXT)"
    admitted SCRAM-SHA-512 app scram-secret
    stop_kafkafs
    exec {connection}>&-
}
