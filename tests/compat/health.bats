#!/usr/bin/env bats
# The released verdict: --status, --ignore, and the rules of .state/tables/problems. See README.md.
# A later release may add rules, so a test names the rows that must be there, and never compares their texts.
load ../lib/mount
load ../lib/ensemble
load ../lib/proxy
load released

# begin [OPTION...]: M is a healthy hosted cluster with the topic t, and LIVE its address.
begin() {
    start_kafkafs --wait "$@"
    topic t '{"0":[1,2,3]}'
    echo '* - 800000 1000000' >"$M/.state/tables/disks" # The machine's own disk could be full.
    LIVE=kafka://$(<"$M/.state/bootstrap")
}

# messages DATE: t has the offsets 100 to 500, and all of them are dated so.
messages() {
    echo "t 0 100 500 $(date -ud "$1" +%FT%TZ)" >"$M/.state/topics/t/offsets"
}

# group NAME COMMIT
group() {
    mkdir "$M/.state/groups/$1"
    echo "t 0 $2" >"$M/.state/groups/$1/offsets"
}

# has_rows ROW...: the table in the file out has each LEVEL RULE SUBJECT.
has_rows() {
    local row
    for row; do has_line out "$row( .*)?"; done
}

# mount_has ROW...
mount_has() {
    cat "$M/.state/tables/problems" >out
    has_rows "$@"
}

# source_has SOURCE ROW...
source_has() {
    exits 0 --cat "$1" .state/tables/problems
    has_rows "${@:2}"
}

# ---- --status ----

@test "--status: 0 with notes, 3 if something is unknown, 1 for a warning and 2 if something is critical" {
    begin
    run -1 grep -v '^note ' "$M/.state/tables/problems"
    exits 0 --status "$LIVE"
    [ -s out ]
    is "$(<err)" '' stderr
    topic __consumer_offsets '{"0":[1]}'
    mount_has 'note offsets-topic-one-replica __consumer_offsets'
    exits 0 --status "$LIVE"
    messages tomorrow
    group g 200
    mount_has 'unknown group-stopped g'
    exits 3 --status "$LIVE"
    topic lonely '{"0":[2]}'
    kill_broker 3
    exits 1 --status "$LIVE"
    kill_broker 2
    exits 2 --status "$LIVE"
    mount_has 'critical partition-offline lonely'
    is "$(cut -d' ' -f1 out | uniq | xargs)" 'critical warning unknown note' 'order of the levels'
}

@test "--status of a cluster directory, mounted or not, of a dump, and of a cluster that has stopped" {
    local closed
    begin
    exits 0 --status "$C"
    "$KAFKAFS" --dump "$LIVE" >tree
    exits 3 --status tree
    kill_broker 3
    exits 1 --status "$C"
    stop_kafkafs
    exits 2 --status "$C"
    source_has "$C" 'critical cluster-unreachable -'
    closed=kafka://127.0.0.1:$(reserve_ports 1)
    exits 2 --status "$closed"
    echo 'cluster-unreachable -' >ignored
    exits 3 --status --ignore=ignored "$closed"
}

@test "--status gives 3 for a wrong command line" {
    begin
    echo group-stopped >malformed
    exits 3 --status
    exits 3 --no-such-flag --status "$LIVE"
    exits 3 --status "$LIVE" extra
    exits 3 --status missing
    exits 3 --status -o max_lag=soon "$LIVE"
    exits 3 --status --ignore=missing "$LIVE"
    exits 3 --status --ignore=malformed "$LIVE"
}

@test "-o max_lag, for --status and for a mount" {
    begin -o max_lag=7200
    group g 200
    messages '1 minute ago'
    exits 0 --status "$LIVE"
    exits 1 --status -o max_lag=30 "$LIVE"
    messages '6 minutes ago'
    exits 1 --status "$LIVE"
    exits 0 --status -o max_lag=7200 "$LIVE"
    run -1 grep -v '^note ' "$M/.state/tables/problems"
}

# ---- --ignore; stored_data.bats has the forms of its lines ----

@test "--ignore and -o ignore, for --status, --cat and a mount, which notices an edit" {
    local option
    : >ignored
    begin -o ignore=ignored
    messages '1 hour ago'
    group nightly 200
    mount_has 'warning group-stopped nightly'
    echo 'group-stopped night*' >ignored
    mount_has 'ignored group-stopped nightly'
    exits 0 --status "$C"
    exits 1 --status "$LIVE"
    for option in --ignore=ignored -oignore=ignored; do
        exits 0 --status "$option" "$LIVE"
        exits 0 --cat "$option" "$LIVE" .state/tables/problems
        has_rows 'ignored group-stopped nightly'
    done
    messages tomorrow
    exits 3 --status "$LIVE"
    exits 0 --status --ignore=ignored "$LIVE"
}

@test "a limit ignores a group until its messages are older or more, and only a rule about groups takes one" {
    local pair
    begin
    messages '3 hours ago'
    group nightly 200
    for pair in 4h:0 2h:1 300:0 299:1 soon:3; do
        echo "group-stopped night* ${pair%:*}" >ignored
        exits "${pair#*:}" --status --ignore=ignored "$LIVE"
    done
    echo 'disk-full 1 4h' >ignored
    exits 3 --status --ignore=ignored "$LIVE"
}

# Hosted brokers have no quorum, so this is the only check of voter-absent.
@test "an ignore file can name each rule" {
    dump_with >tree
    printf '%s -\n' cluster-unreachable no-controller broker-{unreachable,down} log-dir-offline \
        partition-{offline,under-min-isr,under-replicated} voter-absent disk-full certificate-expiring replica-missing \
        metadata deletion-{stuck,paused} move-stuck throttle-unused group-{overrun,behind,stopped} transaction-open \
        config-pending offsets-topic-one-replica store-failed group-{unassigned,ahead} config-refused \
        broker-file-unused >ignored
    exits 0 --check --ignore=ignored tree
    # control: --check notices a name that is no rule
    echo 'no-such-rule -' >>ignored
    exits 2 --check --ignore=ignored tree
}

# ---- rules, with their levels and subjects ----

@test "rules about brokers, partitions, deletions and moves" {
    local rows=('critical log-dir-offline 2' 'critical partition-offline orders' 'critical partition-under-min-isr orders'
        'warning broker-down 3' 'warning partition-under-replicated orders' 'warning move-stuck moving')
    busy_cluster
    mount_has "${rows[@]}" 'warning deletion-stuck payments'
    source_has "kafka://$(<"$M/.state/bootstrap")" "${rows[@]}"
}

@test "rules about disks, configs and paused deletions of a hosted cluster" {
    begin
    echo '2 - 50000 1000000' >"$M/.state/tables/disks"
    rm -r "$D/1/t-0"
    echo flush.ms=5 >>"$M/config/topics/gone"
    echo min.insync.replicas=4 >>"$M/config/topics/t"
    mount_has 'warning disk-full 2' 'warning replica-missing t' 'warning metadata -' 'note config-pending t'
    echo leader.replication.throttled.replicas=0:1 >>"$M/config/topics/t"
    echo leader.replication.throttled.rate=1000 >>"$M/config/brokers/1"
    put_line "$M/config/changes/config_change_" '{"version":2,"entity_path":"topics/t"}'
    put_line "$M/config/changes/config_change_" '{"version":2,"entity_path":"brokers/1"}'
    topic paused '{"0":[3]}'
    echo paused >"$M/.state/brokers/3/deletion"
    delete_topic paused
    mount_has 'warning throttle-unused t' 'note partition-under-min-isr t' 'note deletion-paused paused'
}

@test "rules about groups, with encoded subjects" {
    local rows=('warning group-behind team%2Fapp' 'warning group-stopped night%20shift' 'warning group-overrun overrun')
    begin
    group overrun 0
    messages '1 hour ago'
    group 'night shift' 200
    group team%2Fapp 200
    echo 'app-1 app /127.0.0.1 t-0' >"$M/.state/groups/team%2Fapp/members"
    group current 500
    group console-consumer-123 200
    mount_has "${rows[@]}"
    source_has "$LIVE" "${rows[@]}"
    run -1 grep -E '^[a-z]+ [a-z-]+ (current|console-consumer-123) ' out
}

@test "group-unassigned and group-ahead, and messages without a timestamp" {
    local rows=('warning group-unassigned partial' 'warning group-ahead ahead' 'unknown group-stopped undated')
    begin
    topic wide '{"0":[1],"1":[1]}'
    echo 'wide * 0 50 2020-01-01T00:00:00Z' >"$M/.state/topics/wide/offsets"
    mkdir "$M/.state/groups/partial"
    echo 'wide 0 50' >"$M/.state/groups/partial/offsets"
    echo 'app-1 app /127.0.0.1 wide-0' >"$M/.state/groups/partial/members"
    messages '1 hour ago'
    group ahead 500
    group undated 200
    echo 't 0 100 400 -' >"$M/.state/topics/t/offsets"
    mount_has "${rows[@]}"
    source_has "$LIVE" "${rows[@]}"
}

@test "store-failed: a removed store takes no write, and the mount stays readable" {
    begin
    rm -r "$C/metadata"
    run ! topic first '{"0":[1]}'
    refused "$EROFS" topic second '{"0":[1]}'
    mount_has 'critical store-failed -'
    is "$(assigned t 0)" 1,2,3
}

@test "a hosted broker that is down has the rule broker-down, and not metadata" {
    begin
    kill_broker 3
    mount_has 'warning broker-down 3'
    run -1 grep '^warning metadata ' out
}

@test "broker-unreachable" {
    begin
    exits 0 --connect-to="127.0.0.1:$(field "$M/brokers/ids/3" .port):127.0.0.1:$(reserve_ports 1)" \
        --cat "$LIVE" .state/tables/problems
    has_rows 'critical broker-unreachable 3'
}

@test "no-controller, on zk://" {
    start_ensemble
    source_has "zk://$Z" 'critical no-controller -'
    exits 2 --status "zk://$Z"
}

@test "certificate-expiring" {
    local port front
    rm "$C"/server-[23].properties
    start_kafkafs
    port=$(field "$M/brokers/ids/1" .port)
    mkdir tls
    # Only `openssl ca` can date a certificate back.
    printf '%s\n' '[ca]' database=index serial=serial rand_serial=yes new_certs_dir=. default_md=sha256 policy=names \
        x509_extensions=extensions '[names]' commonName=supplied '[extensions]' subjectAltName=IP:127.0.0.1 >ca.conf
    : >index
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -subj /CN=broker -out request
    openssl ca -batch -notext -config ca.conf -name ca -selfsign -keyfile key -in request -days 2 \
        -startdate "$(date -ud '1 year ago' +%y%m%d%H%M%SZ)" -out cert.pem
    cat key cert.pem >tls/1.pem
    printf '%s\n' security.protocol=SSL "ssl.truststore.location=$W/cert.pem" >client
    mkfifo tls/ports
    python3 -B "$BATS_TEST_DIRNAME/../lib/tls_proxy.py" tls "$port" >tls/ports 3>&- 4>&- &
    # shellcheck disable=SC2034 # teardown ends it.
    PROXY=$!
    read -r front <tls/ports
    exits 0 --command-config=client --connect-to="127.0.0.1:$port:127.0.0.1:$front" \
        --cat "kafka://127.0.0.1:$port" .state/tables/problems
    has_rows 'warning certificate-expiring 1'
}

@test "a rule that cannot be checked has a row of the level unknown" {
    dump_with >tree
    source_has tree 'unknown '{no-controller,broker-down,partition-offline,disk-full,transaction-open,group-behind}' -'
}
