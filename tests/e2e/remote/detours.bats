# --proxy, --connect-to and kafka:// alone. M is a hosted cluster, and S the directory of tests/lib/socks_proxy.py.
# tests/live/tunnels.py has a real ssh -D, with TLS.
# bats file_tags=slow,tsan
load ../../lib/mount
load ../../lib/ensemble
load ../../lib/proxy

setup() {
    new_cluster
    S=$W/socks
    mkdir "$S"
    mkfifo "$S/port"
    python3 -B "$BATS_TEST_DIRNAME/../../lib/socks_proxy.py" "$S" >"$S/port" 3>&- 4>&- &
    SOCKS=$!
    read -r SOCKS_PORT <"$S/port"
    THROUGH=--proxy=socks5h://127.0.0.1:$SOCKS_PORT
}
teardown() {
    local status=0 pid
    end_cluster || status=1
    for pid in "$SOCKS" ${PROXY-} ${ENSEMBLE_PID-}; do kill "$pid"; done
    return $status
}

# Its brokers listen on 127.0.0.1, and advertise an address at which nobody does.
start_hidden_cluster() {
    start_kafkafs
    topic orders '{"0":[1,2,3]}'
    settle
    H=$M start_proxy
    SOURCE=$C
    "$KAFKAFS" --cat "$SOURCE" brokers/ids/{1,2,3} | jq .port >"$W/ports"
    echo '{"Host": "127.0.0.2"}' >"$P/set.Metadata"
}
port() { sed -n "$1p" "$W/ports"; }
sizes() { "$KAFKAFS" "$@" --cat "$SOURCE" .state/tables/replicas; }
ALL_SIZES=$'orders 0 1 0\norders 0 2 0\norders 0 3 0'

@test "an advertised address that is out of reach names both remedies, and each works" {
    start_hidden_cluster
    refused 'use --proxy or --connect-to' sizes
    is "$(sizes "$THROUGH")" "$ALL_SIZES"
    is "$(sizes --connect-to=127.0.0.2::127.0.0.1:)" "$ALL_SIZES"
    is "$(sizes -o "connect_to=:$(port 1):127.0.0.1:,connect_to=::127.0.0.1:")" "$ALL_SIZES"
    run -0 sizes "--connect-to=:$(port 1):127.0.0.1:"
    [[ $output == *'use --proxy or --connect-to'*'orders 0 2 -'* ]]
}

@test "a mount reads and writes through the proxy, and so do the other commands" {
    start_hidden_cluster
    "$KAFKAFS" -o "write,proxy=${THROUGH#*=}" "$SOURCE" "$(mktemp -d "$W/far.XXX")" 3>&- 4>&-
    echo segment.ms=900000 >>"$(echo "$W"/far.*)/config/topics/orders"
    grep 900000 "$M/config/topics/orders"
    "$KAFKAFS" "$THROUGH" --dump "$SOURCE" | grep '^/config/topics/orders .*900000'
    "$KAFKAFS" "$THROUGH" --clone "$SOURCE" "$W/clone"
    run -0 "$KAFKAFS" "$THROUGH" --check "$SOURCE"
    [[ $output != *'cannot connect'* ]]
}

@test "socks5h leaves the name to the proxy, and socks5 does not" {
    start_hidden_cluster
    SOURCE=kafka://localhost:$(port 1)
    sizes "$THROUGH"
    grep -x "localhost $(port 1)" "$S/targets"
    rm "$S/targets"
    sizes "${THROUGH/socks5h/socks5}"
    run -1 grep localhost "$S/targets"
}

@test "--connect-to changes the name that the proxy is asked for" {
    local scheme
    start_hidden_cluster
    for scheme in socks5h socks5; do
        rm -f "$S/targets"
        is "$(sizes "${THROUGH/socks5h/$scheme}" --connect-to=127.0.0.2::127.0.0.3:)" "$ALL_SIZES"
        grep -x "127.0.0.3 $(port 2)" "$S/targets"
        run -1 grep 127.0.0.2 "$S/targets"
    done
}

@test "two brokers that are led to one are not taken for each other" {
    start_hidden_cluster
    run -0 sizes "--connect-to=:$(port 3):127.0.0.1:$(port 2)" --connect-to=::127.0.0.1:
    [[ $output == *'answers at the address of broker 3'*$'orders 0 2 0\norders 0 3 -' ]]
    # The bootstrap connection is open before it is known which broker it should lead to.
    SOURCE=kafka://127.0.0.2:$(port 1)
    run -0 sizes "--connect-to=::127.0.0.1:$(port 2)"
    [[ $output == *$'orders 0 1 -\norders 0 2 0\norders 0 3 -' ]]
}

@test "there is no direct attempt, and ALL_PROXY is ignored" {
    start_kafkafs
    SOURCE=kafka://$(cat "$M/.state/bootstrap")
    closed=socks5h://127.0.0.1:$(reserve_ports 1)
    ALL_PROXY=$closed all_proxy=$closed sizes
    refused 'the proxy is not reachable: Connection refused' sizes --proxy="$closed"
}

@test "each bad reply of a proxy has its own reason" {
    start_hidden_cluster
    while IFS='|' read -r file reply message; do
        # shellcheck disable=SC2059 # The reply has escapes.
        printf "$reply" >"$S/$file"
        refused "through the proxy 127.0.0.1:$SOCKS_PORT: cannot connect: $message" sizes "$THROUGH"
        rm "$S/$file"
    done <<'END'
method||the proxy closed the connection at once
method|HTTP/1.1 400 Bad Request\r\n|the proxy answers with HTTP
method|SSH-2.0-OpenSSH\r\n|this is an SSH server
method|\0\133|the proxy does not answer with SOCKS5
method|\5\377|the proxy requires a login
connect||the proxy closed the connection: it cannot reach this address
connect|\5\0\0\1\0|the proxy closed the connection
connect|\5\5\0\1\0\0\0\0\0\0|the proxy reports: connection refused
connect|\5\77\0\1\0\0\0\0\0\0|the proxy reports error 63
connect|\5\0\0\7\0\0\0\0\0\0|the proxy's reply has the unknown address type 7
END
}

@test "a broker that is dead behind a tunnel is unknown, and gets no advice about TLS" {
    start_hidden_cluster
    printf '\5\0\0\1\0\0\0\0\0\0' >"$S/connect.$(port 3)"
    run -0 sizes "$THROUGH"
    [[ $output == *'may be down behind a tunnel'*'orders 0 3 -' && $output != *TLS* ]]
}

@test "ZooKeeper is reached through both" {
    start_ensemble
    zk create /brokers/topics/orders '{"version":1,"partitions":{"0":[1]}}'
    is "$("$KAFKAFS" "$THROUGH" --cat "zk://zk.invalid:${Z##*:}" brokers/topics)" orders
    grep -x "zk.invalid ${Z##*:}" "$S/targets"
    is "$("$KAFKAFS" "--connect-to=zk.invalid:2181:$Z" --cat zk://zk.invalid:2181 brokers/topics)" orders
    printf '\5\2' >"$S/connect"
    refused 'its rules do not allow' "$KAFKAFS" "$THROUGH" --dump "zk://$Z"
}

@test "kafka:// alone takes the servers of the file, which may be a pipe" {
    start_kafkafs
    topic orders '{"0":[1]}'
    settle
    field "$M/brokers/ids/1" .port >"$W/ports"
    for line in "bootstrap.servers = PLAINTEXT://127.0.0.1:$(reserve_ports 1), 127.0.0.1:$(port 1),"$'\r' \
        "metadata.broker.list=127.0.0.1:$(port 1)"; do
        is "$("$KAFKAFS" --command-config=<(echo "$line") --cat kafka:// brokers/topics)" orders
    done
    refused 'TLS handshake' "$KAFKAFS" --command-config=<(printf '%s\n' "$line" security.protocol=SSL) --cat kafka:// /
    refused 'has no bootstrap.servers' "$KAFKAFS" --command-config=<(echo bootstrap.servers=) --dump kafka://
    refused 'or --command-config=FILE with bootstrap.servers' "$KAFKAFS" --dump kafka://
}

# offline ARGUMENT...: runs kafkafs with the file client.conf and without a network, so that no name resolves.
offline() {
    unshare -n "$KAFKAFS" --command-config="$W/client.conf" "$@"
}

@test "a malformed server in the file is reported with its key and file" {
    needs_network_namespace
    for key in bootstrap.servers metadata.broker.list; do
        for value in '"a:1"' "'a:1'" '[a:1]' 'a:1 b:1' 'a:1;b:1' 'a:1 # prod' :1 a:99999 a:1/kafka a:1,SSL:// \
            'a:1 # was SSL://b:1'; do
            echo "$key=$value" >"$W/client.conf"
            run -1 offline --cat kafka:// brokers/ids
            [[ $output == "kafkafs: $key in $W/client.conf: '"*"' is not a bootstrap server: use HOST"* ]]
        done
    done
    echo bootstrap.servers=anna:secret@a:1 >"$W/client.conf"
    run -1 offline --dump kafka://
    [[ $output == *"bootstrap.servers in $W/client.conf: credentials"* && $output != *secret* ]]
}

@test "an unreachable server names the file only if it is from there" {
    local origin="from bootstrap.servers in $W/client.conf"
    needs_network_namespace
    for value in '"a.invalid"' a.invalid:1 127.0.0.1:1,127.0.0.1:2; do
        echo "bootstrap.servers=$value" >"$W/client.conf"
        refused "$origin" offline --dump kafka://
        refused "$origin" offline --cat kafka:// brokers/ids
        refused "$origin" offline kafka:// "$M"
    done
    for source in kafka://127.0.0.1:1 'kafka://"a:1"'; do
        run -1 offline --dump "$source"
        [[ $output != *client.conf* ]]
    done
}
