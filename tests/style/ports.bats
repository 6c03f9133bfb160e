# Tests that run at the same time never get the same port from tests/lib/ports.py.
bats_require_minimum_version 1.5.0

setup() {
    PORTS=$BATS_TEST_DIRNAME/../lib/ports.py
}

@test "reservations made at the same time differ, although no server has bound them" {
    local n jobs=()
    for n in {1..8}; do
        "$PORTS" reserve $$ 5 >"$BATS_TEST_TMPDIR/ports-$n" &
        jobs+=($!)
    done
    wait "${jobs[@]}"
    [ "$(cat "$BATS_TEST_TMPDIR"/ports-* | tr ' ' '\n' | sort -u | wc -l)" = 40 ]
}

@test "a port that another program uses is passed over, and a free one is not" {
    PYTHONPATH=${PORTS%/*} python3 -B -c '
import socket, ports
port, = ports.reserve_ports(1)
# The lock stays with this test, so that no other takes the port meanwhile. These calls get a lock of their own.
bound = ports.bound
ports.bound = lambda family, kind, address: bound(family, kind, "" if family == socket.AF_UNIX else address)
for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
    with bound(socket.AF_INET, kind, ("127.0.0.1", port)):
        assert not ports.take(port)
assert ports.take(port)'
}
