# shellcheck shell=bash
# kafka:// without Java: kafka_proxy.py in front of hosted brokers. Loaded after mount.bash.

# start_proxy DIR PORT: for the broker at PORT. C is then the source, and PROXY the process that the teardown ends.
# shellcheck disable=SC2034 # the tests read them
start_proxy() {
    local port
    mkdir "$1"
    mkfifo "$1/port"
    python3 -B "$BATS_TEST_DIRNAME/../lib/kafka_proxy.py" "$1" "$2" >"$1/port" 3>&- 4>&- &
    PROXY=$!
    read -r port <"$1/port"
    C=kafka://127.0.0.1:$port
}
