# Which local users the hosted brokers admit at their ports.
# shellcheck disable=SC2016 # The commands expand their own variables.
load ../../lib/mount

setup() {
    needs_root 'act as another user'
    new_cluster
}

# This program sends ApiVersions COUNT times to ADDRESS, each time on a new connection, and prints the distinct outcomes.
# With the prefix ::ffff: it uses a dual-stack socket, as Java does.
CLIENT='
import socket, struct, sys
def ask(host, port):
    with socket.create_connection((host, int(port)), timeout=30) as s:
        try:
            s.sendall(struct.pack(">ihhih", 10, 18, 0, 7, -1))
            return "served" if s.recv(4) else "closed"
        except ConnectionError:
            return "closed"
print(*{ask(*sys.argv[1].split(",")[0].rsplit(":", 1)) for _ in range(int(sys.argv[2]))})'

# connect_as UID [PREFIX [COUNT]]
connect_as() {
    setpriv --reuid="$1" --regid=4712 --clear-groups env -C / /usr/bin/python3 -Ic "$CLIENT" \
        "${2-}${ADDRESS:-$(<"$M/.state/bootstrap")}" "${3-1}"
}

# run_in_namespace UID: starts --run as this user, who cannot use fusermount3, and sets ADDRESS.
run_in_namespace() {
    needs_mount_namespace
    setpriv --reuid="$1" unshare -U true || skip 'user namespaces are not for ordinary users here'
    coproc RUN {
        unshare -m sh -ec 'exec 5<"$0"; mount -t tmpfs -o dev tmpfs /tmp; cd /tmp; cat <&5 >kafkafs; chmod 755 kafkafs
            mknod -m 666 fuse c 10 229; mount --bind fuse /dev/fuse
            exec env -i PATH="$PATH" setpriv --reuid="$1" --regid=4712 --clear-groups --no-new-privs \
                ./kafkafs --brokers=1 --run cluster -- sh -c "xargs </proc/self/uid_map; cat .state/bootstrap; read _"' \
            "$KAFKAFS" "$1" 2>"$W/daemon.log" 3>&-
    }
    local map
    read -r map <&"${RUN[0]}"
    is "$map" "$1 $1 1"
    read -r ADDRESS <&"${RUN[0]}"
}
end_run() {
    local pid=$RUN_PID
    echo >&"${RUN[1]}"
    wait "$pid"
}

@test "only root and the user of -o uid are admitted, and many refusals give one line" {
    start_kafkafs -o uid=65534
    is "$(connect_as 0) $(connect_as 65534) $(<"$M/.state/errors")" 'served served '
    is "$(connect_as 4711 '' 600)" closed
    [[ $(<"$M/.state/errors") == *'closed a connection of uid 4711. '*'-o listen=127.0.0.1' ]]
    is "$(wc -l <"$M/.state/errors") $(connect_as 0)" '1 served'
}

@test "control: -o listen admits every user" {
    start_kafkafs -o listen=127.0.0.1
    is "$(connect_as 4711) $(<"$M/.state/errors")" 'served '
}

@test "the owner of a dual-stack socket is known too" {
    [ -e /proc/net/if_inet6 ] || skip 'this kernel has no IPv6'
    start_kafkafs -o uid=4710
    is "$(connect_as 4710 ::ffff:) $(connect_as 4711 ::ffff:)" 'served closed'
    grep 'of uid 4711' "$M/.state/errors"
}

@test "a request is dropped if its socket has no owner any more" {
    local port send='
import socket, struct, sys
request = struct.pack(">hhihih", 3, 1, 7, -1, 1, 1) + sys.argv[2].encode()
s = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
s.sendall(struct.pack(">i", len(request)) + request)'
    start_kafkafs
    port=$(field "$M/brokers/ids/1" .port)
    pause "$DAEMON"
    setpriv --reuid=4711 env -C / /usr/bin/python3 -Ic "$send" "$port" a
    resume
    # The same request creates its topic for a client that is admitted.
    python3 -c "$send; s.recv(1)" "$port" b
    settle
    is "$(ls "$M/brokers/topics") $(<"$M/.state/errors")" 'b '
}

# The client queues a Metadata request and a CreateTopics request, whose response takes a while, and closes its sending
# side. The daemon is paused until then. With a third argument, the client binds its socket to that interface.
HALF_CLOSED='
import os, signal, socket, struct, sys
s = socket.socket()
if len(sys.argv) > 3:
    s.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, sys.argv[3].encode())
s.settimeout(30)
s.connect(("127.0.0.1", int(sys.argv[1])))
name = b"t%d" % os.getpid()
create = struct.pack(">hhihih", 19, 0, 8, -1, 1, len(name)) + name + struct.pack(">ihiii", 1, 3, 0, 0, 30000)
for request in struct.pack(">hhihi", 3, 1, 7, -1, 0), create:
    s.sendall(struct.pack(">i", len(request)) + request)
s.shutdown(socket.SHUT_WR)
os.kill(int(sys.argv[2]), signal.SIGCONT)
try:
    print("served" if s.makefile("rb").read().endswith(name + bytes(2)) else "closed")
except ConnectionError:
    print("closed")'

@test "the owner's client is served if it has closed its sending side, or is bound to lo" {
    local port interface
    start_kafkafs
    port=$(field "$M/brokers/ids/1" .port)
    for interface in '' lo; do
        pause "$DAEMON"
        is "$(python3 -c "$HALF_CLOSED" "$port" "$DAEMON" $interface)" served "interface '$interface'"
        resume
    done
}

@test "clients that have left while a fault holds their requests do not use up the connections" {
    start_kafkafs
    echo 'Metadata hold' >>"$M/.state/faults"
    python3 -c '
import socket, struct, sys
for _ in range(600):
    with socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=30) as s:
        s.sendall(struct.pack(">ihhih", 10, 18, 0, 7, -1) + struct.pack(">ihhihi", 14, 3, 1, 8, -1, 0))
        assert s.recv(65536)' "$(field "$M/brokers/ids/1" .port)"
    is "$(connect_as 0)" served
}

@test "if the kernel does not tell the owner, nobody is admitted" {
    needs_ptrace
    start_kafkafs
    local thread tracer
    thread=$(dirname "$(grep -lx network /proc/"$DAEMON"/task/*/comm)")
    strace -qo /dev/null -e inject=socket:error=EAFNOSUPPORT -p "${thread##*/}" 3>&- &
    tracer=$!
    until_says closed connect_as 0
    kill "$tracer"
    wait "$tracer" || true
    grep 'whose user is unknown (sock_diag: Address family not supported by protocol).*-o listen=' "$M/.state/errors"
    is "$(connect_as 0)" served
}

@test "in the user namespace of --run, only its user is admitted" {
    run_in_namespace 4710
    is "$(connect_as 4710) $(connect_as 4711) $(connect_as 0)" 'served closed closed'
    end_run
}

@test "an unmapped user is refused although the daemon has the overflow uid" {
    run_in_namespace "$(</proc/sys/kernel/overflowuid)"
    is "$(connect_as 4711)" closed
    end_run
    grep 'this user namespace cannot identify.*-o listen=' "$W/daemon.log"
}
