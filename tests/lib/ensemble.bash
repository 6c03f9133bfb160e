# An ensemble without Java (tests/fixture/zookeeper.c), for files that mount a running cluster.
ENSEMBLE_PROGRAM=$(dirname "$KAFKAFS")/tests/fixture/zookeeper

# start_ensemble: its address is Z, and it has the nodes that every cluster has.
start_ensemble() {
    local path
    coproc ENSEMBLE { exec "$ENSEMBLE_PROGRAM" 3>&-; }
    read -r Z <&"${ENSEMBLE[0]}"
    for path in admin admin/delete_topics brokers brokers/ids brokers/topics config config/changes config/topics config/users; do
        zk create "/$path"
    done
}

# short_sessions: for a test that waits until a session is over. Call it before the mount. Other tests get the 18 seconds
# that kafkafs asks for, so that a busy machine does not break their connection.
short_sessions() {
    zk timeout 3000
}
# ensemble_returns: ends an outage, with sessions of the usual length.
ensemble_returns() {
    zk timeout 0
    zk back
}

# zk WORD...: another client of the ensemble, or its misbehaviour.
zk() {
    local answer
    echo "$*" >&"${ENSEMBLE[1]}"
    read -r answer <&"${ENSEMBLE[0]}"
    is "$answer" ZOK "answer to $*"
}
