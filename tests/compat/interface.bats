#!/usr/bin/env bats
# The released interface. Additions pass; a removal or a new name fails. See README.md.
load ../lib/mount
load ../lib/ensemble
load tree
load released

# ---- flags and exit statuses ----

@test "-h, --help, -V, --version" {
    local flag
    for flag in -h --help --help=all; do
        exits 0 "$flag"
        has_line out '.*--check.*'
    done
    for flag in -V --version; do
        exits 0 "$flag"
        has_line out 'kafkafs [0-9]+\.[0-9]+.*'
    done
}

@test "--brokers makes a cluster, and without -f the command returns when it is ready" {
    exits 0 --brokers=2 new "$M"
    is "$(cd "$M/brokers/ids" && echo *) $(findmnt -no FSTYPE "$M")" "1 2 fuse.kafkafs"
    ls -d new/{metadata,server-{1,2}.properties,broker-{1,2}/meta.properties}
    fusermount3 -u "$M"
    exits 0 --dump new # waits for the daemon to exit
}

@test "-b and --broker add brokers" {
    mv "$C"/server-[23].properties .
    start_kafkafs -b server-2.properties --broker=server-3.properties
    is "$(broker_state 1) $(broker_state 2) $(broker_state 3)" "running running running"
}

@test "-f stays in the foreground; SIGTERM and SIGINT unmount with status 0" {
    local signal
    for signal in TERM INT; do
        start_kafkafs
        kill "-$signal" "$DAEMON"
        daemon_ends 0
        run -1 findmnt "$M"
    done
}

@test "--load, --dump and --clone, and - for standard input" {
    dump_with >tree
    exits 0 --load loaded <tree
    exits 0 --dump loaded
    has_line out '/controller_epoch czxid=1 mzxid=0 pzxid=0 ctime=0 mtime=0 version=0 cversion=0 data=1'
    exits 0 --dump - <tree
    has_line out '/controller .* cversion=0 ephemeralOwner=1 data=\{.*\}'
    exits 0 --clone tree clone
    has_line clone/server-1.properties broker.id=1
    exits 0 --dump clone
    has_line out '/config/topics/good .*"retention.ms":"86400000".*'
    exits 1 --load loaded <tree
    exits 1 --clone tree clone
}

@test "an error gives status 1 and one line on stderr" {
    local words
    while read -ra words; do
        exits 1 "${words[@]}" <<<'not a dump'
        is "$(wc -l <out) $(wc -l <err)" "0 1" "lines on stdout and stderr of ${words[*]}"
    done <<'END'

--no-such-flag cluster mnt
-o no_such_option cluster mnt
--brokers=0 cluster mnt
--name= cluster mnt
cluster missing/mnt
--dump missing
--clone missing clone
--load new
END
}

@test "--check: statuses 0, 1 and 2, --fail-on, --ignore, and the form of a finding" {
    local level other
    dump_with >healthy
    dump_with quota-text >error
    dump_with quota-negative >kraft
    dump_with topic-config-orphan >note
    exits 0 --check healthy
    exits 0 --check note
    exits 1 --check kraft
    exits 1 --check - <error
    has_line out 'error quota-text /config/users/anna: .+'
    has_line out ' {6}[^ ].*'
    for level in error kraft note; do
        for other in error kraft note; do
            if [ $level = $other ]; then exits 1 --check --fail-on=$level $other; else exits 0 --check --fail-on=$level $other; fi
        done
    done
    exits 1 --check --fail-on=error,note note
    exits 0 --check --fail-on= error
    printf '%s\n' '# a comment' 'quota-text /config/users/anna' >accepted
    exits 0 --check --ignore=accepted error
    exits 1 --check --ignore=accepted kraft
    head -c -5 error >truncated
    exits 2 --check truncated
    exits 2 --check missing
    exits 2 --check --ignore=missing healthy
    exits 2 --check --fail-on=no-such-level healthy
}

@test "--json keys" {
    dump_with quota-text >tree
    exits 1 --check --json tree
    has_json out '[.error, .kraft, .accepted] == [1, 0, 0]'
    has_json out '[.note, .looked_at, .not_checked | type] == ["number", "string", "string"]'
    has_json out '.findings[0] | [.level, .rule, .path] == ["error", "quota-text", "/config/users/anna"]'
    has_json out '.findings[0] | [.words, .cure, .cure[0] | type] == ["string", "array", "string"]'
}

@test "--json keys for a source that cannot be read whole" {
    start_ensemble
    zk deny /config/users
    exits 2 --check --json "zk://$Z"
    has_json out '[.unreadable, .incomplete] == [1, true]'
}

@test "--chroot and -o chroot; --ch still means --check" {
    dump_with >tree
    { echo /; sed -E 's,^/ ,/a ,; t; s,^,/a,' tree; sed -E 's,^/ ,/b ,; t; s,^,/b,' tree; } >two
    exits 2 --check two
    exits 0 --ch --chroot=/a two
    C=two start_kafkafs -o chroot=/b
    is "$(ls "$M/brokers/ids")" 1
}

@test "--zk-tls-config-file and --zk-auth-file" {
    local port proxy
    start_ensemble
    zk create /brokers/topics/orders '{"version":1,"partitions":{"0":[1]}}'
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test \
        -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem
    cat cert.pem >>key.pem
    printf 'zookeeper.ssl.%s\n' client.enable=true "truststore.location=$W/cert.pem" truststore.type=PEM >tls
    echo digest anna:secret >login
    mkfifo ready
    python3 "$BATS_TEST_DIRNAME/secure_proxy.py" "${Z##*:}" key.pem anna:secret >ready 3>&- 4>&- &
    proxy=$!
    read -r port <ready
    exits 0 --dump --zk-tls-config-file=tls --zk-auth-file=login "zk://127.0.0.1:$port" || { kill $proxy; false; }
    wait $proxy
    has_line out '/brokers/topics/orders .*'
}

@test "--command-config and -o listener select how brokers are reached" {
    local option
    start_kafkafs
    publish_cluster
    echo security.protocol=PLAINTEXT >plain
    echo security.protocol=SSL >ssl
    start_kafkafs --command-config=plain -o listener=PLAINTEXT
    has_line "$M/.state/brokers/1/config/brokers/1" broker.id=1
    for option in --command-config=ssl -olistener=OTHER; do
        stop_kafkafs
        start_kafkafs "$option"
        run -1 cat "$M/.state/brokers/1/config/brokers/1"
    done
}

# ---- mount options ----

@test "-o raw and -o ro" {
    start_kafkafs
    is "$(wc -c <"$M/controller_epoch")" 2
    refused "$EINVAL" put_line "$M/config/topics/t" invalid
    stop_kafkafs
    start_kafkafs -o raw
    is "$(wc -c <"$M/controller_epoch")" 1
    put_line "$M/config/topics/t" invalid
    stop_kafkafs
    start_kafkafs -o ro
    has_line "$M/config/topics/t" invalid
    refused "$EROFS" mkdir "$M/app"
}

@test "-o write" {
    start_kafkafs
    topic t '{"0":[1]}'
    settle
    publish_cluster
    start_kafkafs
    refused "$EROFS" delete_topic t
    stop_kafkafs
    start_kafkafs -o write
    delete_topic t
    has_line "$M/.state/topics/t/deletion" 'queued(: .+)?'
    exits 0 --dump "$C"
    has_line out '/admin/delete_topics/t .*'
}

@test "-o guard and -o noguard; the last one counts" {
    local options
    for options in guard noguard,guard; do
        start_kafkafs -o $options
        topic "t-${#options}" '{"0":[1]}'
        put_line "$M/config/topics/t-${#options}" retention.ms=-1
        refused "$EPERM" rm "$M/config/topics/t-${#options}"
        stop_kafkafs
    done
    start_kafkafs -o guard,noguard
    rm "$M/config/topics/t-5"
}

@test "-o adopt" {
    start_kafkafs
    topic t '{"0":[2]}'
    settle
    stop_kafkafs
    echo messages >"$D/2/t-0/00000000000000000000.log"
    start_kafkafs
    matches "$(broker_state 2)" 'failed: .+'
    stop_kafkafs
    start_kafkafs -o adopt
    is "$(broker_state 2)" running
}

@test "-o notify and -o config_change_expiry" {
    start_kafkafs
    echo producer_byte_rate=1 >>"$M/config/clients/app"
    put_line "$M/config/changes/config_change_" '{"version":2,"entity_path":"clients/app"}'
    settle
    is "$(ls "$M/config/changes")" config_change_0000000000
    stop_kafkafs
    start_kafkafs -o notify,config_change_expiry=0
    echo producer_byte_rate=2 >>"$M/config/clients/app"
    settle
    has_line "$M/.state/brokers/1/quotas/anna/app" producer_byte_rate=2
    until_says "*$ENOENT" ls "$M/config/changes/config_change_0000000000"
}

@test "-o listen" {
    local address
    start_kafkafs -o listen=127.0.0.77
    address=127.0.0.77:$(field "$M/brokers/ids/1" .port)
    kcat -L -J -m 30 -b "$address" >out
    has_json out '.brokers | length == 3'
}

# How many of the daemon's descriptors are TCP sockets.
tcp_sockets() {
    getfattr --absolute-names -n system.sockprotoname "/proc/$DAEMON"/fd/* 2>/dev/null | grep -ac '"TCP' || true
}

@test "-o listen=none: the brokers work without an endpoint" {
    start_kafkafs --wait -o listen=none
    topic t '{"0":[1,2,3]}'
    is "$(in_sync t 0)" 1,2,3
    has_json "$M/brokers/ids/1" '.endpoints == []'
    run -1 cat "$M/.state/bootstrap"
    is "$(tcp_sockets)" 0
    stop_kafkafs
    start_kafkafs
    [ "$(tcp_sockets)" -gt 0 ]
}

@test "-o uid, gid and umask" {
    start_kafkafs
    is "$(stat -c '%u %g %a' "$M/brokers")" "$(id -u) $(id -g) 755"
    stop_kafkafs
    start_kafkafs -o uid=1234,gid=5678,umask=002
    is "$(stat -c '%u %g %a' "$M/brokers")" "1234 5678 775"
    stop_kafkafs
    start_kafkafs -o uid=nobody,gid=nogroup
    is "$(stat -c '%U %G' "$M/brokers")" "nobody nogroup"
}

@test "-o log" {
    local what counts=()
    for what in all errors none; do
        : >daemon.log
        start_kafkafs -o log=$what
        refused "$EINVAL" put_line "$M/config/topics/t" invalid
        stop_kafkafs
        counts+=("$(awk '/EINVAL \/config/ { error = 1 } /broker 1 registered/ { event = 1 } END { print error + 0, event + 0 }' daemon.log)")
    done
    is "${counts[*]}" "1 1 1 0 0 0"
}

@test "options of FUSE and mount(8)" {
    local option
    [ $EUID -eq 0 ] || skip "allow_other needs root"
    start_kafkafs -o allow_other,sync,dirsync
    findmnt -no OPTIONS "$M" | tr , '\n' >options
    for option in allow_other sync dirsync; do has_line options $option; done
    stop_kafkafs
    start_kafkafs -o rw,dev,suid,exec,nodev,nosuid,noexec,auto,noauto,user,nouser,users,owner,group,defaults,_netdev \
        -o nofail,default_permissions,atime,noatime,diratime,nodiratime,relatime,norelatime,strictatime,nostrictatime \
        -o lazytime,nolazytime,x-systemd.automount,X-mount.mkdir,comment=text,async,allow_root,auto_unmount
    kill_kafkafs
    until_says '' awk -v path="$M" "\$5 == path" /proc/self/mountinfo
    # A mount with these needs SELinux, so they are only parsed.
    for option in context fscontext defcontext rootcontext; do
        exits 0 --dump -o "$option=system_u:object_r:fusefs_t:s0" "$C"
    done
    exits 1 --dump -o no_such_context=x "$C"
}

# ---- files ----

@test "extended attributes, .data and encoded names" {
    local name
    start_kafkafs
    mkdir -p "$M/app/%2Edata"
    put "$M/app/.data" abc
    getfattr --absolute-names -d "$M/app" >attributes
    for name in "${STAT_FIELDS[@]}"; do has_line attributes "user\\.zk\\.$name=\"[0-9]+\""; done
    has_line attributes 'user.zk.dataLength="3"'
    has_line attributes 'user.zk.numChildren="1"'
    is "$(getfattr --absolute-names --only-values -n user.zk.path "$M/app/%2Edata")" /app/.data
}

@test "a topic by its counts, a deletion list, a drain plan, paused replication and undo" {
    start_kafkafs -o guard
    cd "$M"
    put_line brokers/topics/a '{"partitions":2,"replication_factor":2,"config":{"retention.ms":"-1"}}'
    topic b '{"0":[1,2]}'
    settle
    has_json brokers/topics/a/.data '[.partitions[] | length] == [2, 2]'
    has_json config/topics/a '.config == {"retention.ms": "-1"}'
    put_line admin/delete_topics/.data '{"version":1,"topics":["a"]}'
    settle
    is "$(ls brokers/topics)" b

    echo paused >.state/brokers/3/replication
    cat .state/plans/drain/2 >"$W/plan"
    has_json "$W/plan" '[.version, (.partitions[] | .topic, .partition, .replicas)] == [1, "b", 0, [1, 3]]'
    cat "$W/plan" >admin/reassign_partitions
    settle
    is "$(cat .state/brokers/3/replication .state/partitions/reassigning | xargs)" "paused b-0"
    echo running >.state/brokers/3/replication
    settle
    is "$(assigned b 0)" 1,3

    echo segment.ms=900000 >>config/topics/b
    cat .state/undo >"$W/undo"
    sh "$W/undo"
    has_json config/topics/b '.config == {}'
}

@test "a paused deletion continues after running, or after a restart" {
    start_kafkafs
    topic t '{"0":[1,2,3]}'
    settle
    echo paused | tee "$M"/.state/brokers/{2,3}/deletion
    delete_topic t
    settle
    has_line "$M/.state/brokers/2/deletion" paused
    has_line "$M/.state/topics/t/deletion" 'started(: .+)?'
    is "$(replica_state t 0 1) $(replica_state t 0 2)" 'ReplicaDeletionSuccessful ReplicaDeletionStarted'
    is "$(replicas_on_disk t)" '2/t-0 3/t-0'
    refused "$EINVAL" put_line "$M/.state/brokers/2/deletion" invalid
    echo running >"$M/.state/brokers/2/deletion"
    settle
    is "$(replicas_on_disk t)" 3/t-0
    kill_broker 3
    start_broker 3
    gone t
}

@test "a notification that kafkafs has numbered is applied after a higher number" {
    local number rate=0
    start_kafkafs
    for number in 12231 ''; do
        echo "producer_byte_rate=$((++rate))" >>"$M/config/clients/app"
        put_line "$M/config/changes/config_change_$number" '{"version":2,"entity_path":"clients/app"}'
        settle
        has_line "$M/.state/brokers/1/config/clients/app" "producer_byte_rate=$rate"
    done
}

# bats test_tags=slow
@test ".state, metrics and events of a cluster directory" {
    busy_cluster
    refused "$EINVAL" put_line "$M/config/topics/orders" invalid
    check_state state.txt d
    check_metrics d
    echo running >"$M/.state/brokers/3/state"
    settle
    stop_broker 2
    rm "$M/controller"
    settle
    check_state events.txt d
}

# bats test_tags=slow
@test ".state, metrics and events of zk://" {
    local registration
    busy_cluster
    publish_cluster
    short_sessions
    start_kafkafs -o write
    refused "$EINVAL" put_line "$M/config/topics/orders" invalid
    check_state state.txt z
    check_metrics z
    registration=$(<"$M/brokers/ids/2")
    while read -r; do
        zk "$REPLY"
        settle
    done <<END
set /brokers/topics/orders/partitions/0/state {"controller_epoch":1,"leader":2,"version":1,"leader_epoch":9,"isr":[1,2]}
create /brokers/topics/new {"version":1,"partitions":{"0":[3]}}
create /admin/delete_topics/new
delete /brokers/topics/new
set /config/clients/app {"version":1,"config":{"consumer_byte_rate":"1"}}
delete /admin/reassign_partitions
delete /brokers/ids/2
create /brokers/ids/2 $registration
delete /controller
create /controller {"version":1,"brokerid":2,"timestamp":"1"}
set /controller {"version":2,"brokerid":3000,"timestamp":"1","kraftControllerEpoch":4}
create /migration {"version":0,"kraft_metadata_offset":17}
END
    has_line "$M/.state/source" "migrating, connected $Z since $TIME"
    zk away
    zk disconnect
    until_says '*disconnected*' cat "$M/.state/source"
    has_line "$M/.state/source" "migrating, disconnected since $TIME: .+"
    ensemble_returns
    until_says 'migrating, connected*' cat "$M/.state/source"
    check_state events.txt z
}

@test "zk:// takes a list of servers and a chroot" {
    local path
    start_ensemble
    for path in /kafka{,/brokers{,/ids,/topics{,/inside}}}; do zk create "$path"; done
    exits 0 --dump "zk://$Z,$Z/kafka"
    has_line out '/brokers/topics/inside .*'
}

@test "ZooKeeper's data and KRaft's metadata log mount as a directory or as one file" {
    local source
    cp -r "$BATS_TEST_DIRNAME/../saved/3.9" zookeeper
    cp -r "$BATS_TEST_DIRNAME/../kraft/4.4" __cluster_metadata-0
    for source in zookeeper{,/snapshot.30}; do
        C=$source start_kafkafs
        has_line "$M/.state/source" "snapshot [0-9]+ $TIME"
        stop_kafkafs
    done
    for source in __cluster_metadata-0{,/00000000000000000193-0000000001.checkpoint}; do
        C=$source start_kafkafs
        has_line "$M/.state/source" "metadata log, offset [0-9]+ of $TIME, (un)?confirmed.*"
        has_keys "$M/kraft/brokers/1" . brokerId isMigratingZkBroker incarnationId brokerEpoch endPoints features \
            rack fenced inControlledShutdown logDirs cordonedLogDirs
        has_keys "$M/kraft/controllers/1" . controllerId incarnationId zkMigrationReady endPoints features
        has_keys "$M/kraft/brokers/1" '.endPoints[0]' name host port securityProtocol
        has_keys "$M/kraft/brokers/1" '.features[0]' name minSupportedVersion maxSupportedVersion
        has_keys "$M/kraft/topics/orders" '.["0"]' directories
        stop_kafkafs
    done
}

# ---- rule names ----

# bats test_tags=slow
@test "rules about the tree" {
    local rule count=0
    while read -r _ rule; do
        dump_with "$rule" >tree
        reports "$rule" tree
        count=$((count + 1))
    done < <(grep '^= ' "$BATS_TEST_DIRNAME/rules.txt")
    [ $count -ge 130 ]
}

@test "rules about the log dirs of a KRaft broker" {
    cp -r "$BATS_TEST_DIRNAME/../kraft/4.4-outage" __cluster_metadata-0
    printf '%s\n' version=1 node.id=3 cluster.id=AAAAAAAAQACAAAAAAAAAAA | tee meta.properties >"$D/3/meta.properties"
    mkdir "$D"/3/{gone-0,old-0.0123456789abcdef0123456789abcdef-stray}
    printf 'version: 0\ntopic_id: Rk3Jd7gWSxKJ1mR0yv0q9A' >"$D/3/gone-0/partition.metadata"
    printf '%s\n' process.roles=broker node.id=3 "log.dirs=$D/3" >broker
    reports log-dir-leftover -b broker __cluster_metadata-0
    reports log-dir-stray -b broker __cluster_metadata-0
}

@test "rules about a half-done deletion in ZooKeeper mode are notes" {
    local rule
    start_kafkafs
    topic t '{"0":[1]}'
    echo retention.ms=-1 >>"$M/config/topics/t"
    settle
    rm -r "$M/brokers/topics/t"
    settle
    mkdir "$D/1/old-0.0123456789abcdef0123456789abcdef-stray"
    cat "$M/.state/check" >hosted
    publish_cluster
    exits 0 --check --fail-on= -b cluster/server-1.properties "$C"
    for rule in log-dir-leftover log-dir-stray topic-config-orphan topic-cache-leftover; do
        has_line hosted "note $rule /.+"
        has_line out "note $rule /.+"
    done
}

@test "rules about broker files, log dirs and the store" {
    start_kafkafs
    topic t '{"0":[1]}'
    settle
    stop_kafkafs
    "$KAFKAFS" --dump "$C" >tree
    broker_file 1 broker.id=-1 >broker
    reports broker-id-generated -b broker tree
    broker_file 1 "log.dirs=$D/1,$W/tree" >broker
    reports broker-log-dir-offline -b broker tree
    broker_file 1 inter.broker.protocol.version=3.3 >broker
    reports broker-protocol-3.3 -b broker tree
    broker_file 1 inter.broker.protocol.version=3.6 >broker
    reports broker-old-protocol -b broker tree
    broker_file 1 zookeeper.metadata.migration.enable=true >broker
    reports broker-without-migration -b broker -b "$C/server-2.properties" tree
    sed 's/"id":"[^"]*/"id":"keW4xZycSeCityGQfSmiuA/' tree >changed
    reports cluster-id-other -b "$C/server-1.properties" changed
    sed 's/"topic_id":"[^"]*/"topic_id":"keW4xZycSeCityGQfSmiuA/' tree >changed
    reports topic-id-changed -b "$C/server-1.properties" changed
    sed -i 's/leader_epoch/LEADER_EPOCH/g' "$C/metadata/data.mdb"
    reports store-damaged "$C"
    exits 1 --check --fail-on= "$C"
}
