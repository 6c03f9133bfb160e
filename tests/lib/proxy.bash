# shellcheck shell=bash
# kafka:// without Java: kafka_proxy.py in front of hosted brokers. Loaded after mount.bash.

# start_hosted OPTION...: mounts the cluster at H, and leaves M for another mount of it.
start_hosted() {
    H=$W/hosted
    mkdir "$H"
    "$KAFKAFS" "$@" "$C" "$H" 3>&- 4>&-
}

# start_proxy: for broker 1 of H. C is then the source, and the files in P inject faults.
# shellcheck disable=SC2034 # the tests read C
start_proxy() {
    local port
    P=$W/proxy
    mkdir "$P"
    mkfifo "$P/port"
    python3 -B "$TEST_LIB/kafka_proxy.py" "$P" "$(field "$H/brokers/ids/1" .port)" >"$P/port" 3>&- 4>&- &
    PROXY=$!
    read -r port <"$P/port"
    C=kafka://127.0.0.1:$port
}

# The user has no permission on the cluster. Without this, a refusal means that the cluster does not offer the request.
lack_cluster_permissions() {
    echo '{"ClusterAuthorizedOperations":0}' >"$P/set.DescribeCluster"
}

teardown() {
    local status=0 pid
    end_cluster || status=1
    for pid in ${PROXY-} ${ENSEMBLE_PID-}; do kill "$pid"; done
    return $status
}
