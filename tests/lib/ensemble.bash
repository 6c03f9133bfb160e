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

# read_settled: begins to read .state/settled in the background. Returns when a read that does not wait for the
# controller has had its answer: the mount has the request, and two later writes have been to the ensemble and back.
read_settled() {
    busybox dd status=none bs=21 count=1 if="$M/.state/settled" >"$W/settled" 3>&- &
    READER=$!
    until_in_call $READER '0x* 0x* 0x15 *' # a read of 21 bytes
    echo producer_byte_rate=1 >"$M/config/users/a"
    echo producer_byte_rate=1 >"$M/config/users/b"
}
# settled_was_last: that read ends, and has seen every change so far. It gives the zxid at its end.
settled_was_last() {
    wait "$READER"
    is "$(<"$W/settled")" "$(cat "$M/.state/settled")" 'zxid of the read of settled'
}
