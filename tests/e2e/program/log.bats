# What .state/events and .state/errors said outlives the mount: the system's log.
load ../../lib/mount

setup() { new_cluster; }

# with_syslog SCRIPT: runs it where /dev/log is a socket of its own, in a mount namespace. What comes there goes to
# $W/syslog, a line each; with HANGS=1 nobody takes it.
with_syslog() {
    needs_mount_namespace
    cat >"$W/syslogd.py" <<'P'
import os, signal, socket, sys
log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
log.bind('/dev/log')
print('ready', flush=True)
if os.environ.get('HANGS'):
    signal.pause()
with open(sys.argv[1], 'wb', 0) as out:
    while line := log.recv(65536):
        out.write(line + b'\n')
P
    export KAFKAFS W M C
    unshare -m --propagation private bash -euo pipefail -c '
        mkdir "$W/dev"
        mount -t tmpfs none "$W/dev"
        cp -a /dev/{fuse,null,urandom} "$W/dev"
        ln -s /proc/self/fd "$W/dev/fd"
        mount --bind "$W/dev" /dev
        exec 5< <(exec python3 "$W/syslogd.py" "$W/syslog")
        trap "kill $!" EXIT
        read -r _ <&5
        '"$1" 3>&- 4>&-
}

@test "a line each, with the place and the reason; a flood is counted" {
    with_syslog '
        "$KAFKAFS" "$C" "$M"
        if echo x >"$M/config/topics/t"; then exit 1; fi
        mkdir -p "$M"/brokers/topics/t/partitions/{0..99}
        cat "$M/.state/settled"
        cp "$M/.state/events" "$W/events"
        umount "$M"
        # Each event is there or counted. A slow run has several counts, and the last can come after the unmount.
        missing=$(wc -l <"$W/events")
        while ((missing > 0)); do
            read -r -t 30 line || { echo "$missing events are missing"; exit 1; }
            [[ $line == "<30>"* ]] || continue
            [[ $line =~ ([0-9]+)\ similar\ messages\ were\ suppressed$ ]] || true
            missing=$((missing - ${BASH_REMATCH[1]:-1}))
        done < <(tail -n +1 -s 0.1 --pid=$$ -f "$W/syslog")'
    grep -Eq "^<29>.* kafkafs\[[0-9]+\]: $C is mounted at $M\$" "$W/syslog"
    grep -q '^<28>.*: EINVAL /config/topics/t: "x" is neither JSON nor key=value$' "$W/syslog"
    grep -q '^<30>.*: broker 1 registered' "$W/syslog"
    grep -q '^<30>.* suppressed$' "$W/syslog"
}

@test "-o log= says what is kept" {
    with_syslog '
        "$KAFKAFS" -o log=errors "$C" "$M"
        if echo x >"$M/config/topics/t"; then exit 1; fi
        umount "$M"
        "$KAFKAFS" -o log=none "$C" "$M"
        if echo x >"$M/config/topics/u"; then exit 1; fi
        umount "$M"
        "$KAFKAFS" --dump "$C" >/dev/null'
    grep -q EINVAL.*/t: "$W/syslog"
    run ! grep -E 'EINVAL.*/u:|registered' "$W/syslog"
}

@test "nobody waits for a syslog daemon that hangs" {
    HANGS=1 with_syslog '
        timeout 20 "$KAFKAFS" "$C" "$M"
        echo "{\"partitions\":100}" | timeout 20 tee "$M/brokers/topics/t"
        timeout 20 cat "$M/.state/settled"
        umount "$M"
        timeout 20 "$KAFKAFS" --dump "$C" >/dev/null'
}
