#!/usr/bin/env bats
# The released interface. Additions pass; a removal or a new name fails. See docs/compatibility.md.
load ../lib/mount
load ../lib/ensemble
load tree

TIME='[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8}(\.[0-9]+)?Z'

setup() {
    new_cluster listeners=PLAINTEXT://127.0.0.1:0
    cd "$W" || return
}

teardown() {
    local result=0
    end_cluster || result=1
    if [ -n "${HOSTED-}" ]; then DAEMON=$HOSTED daemon_ends 0 || result=1; fi
    if [ -n "${ENSEMBLE_PID-}" ]; then kill "$ENSEMBLE_PID"; fi
    return $result
}

# exits STATUS ARGUMENT...: runs kafkafs, with its output in the files out and err.
exits() {
    local result=0
    "$KAFKAFS" "${@:2}" >out 2>err 3>&- 4>&- || result=$?
    is "$result" "$1" "exit status of kafkafs ${*:2} ($(<err))"
}

# has_line FILE PATTERN
has_line() {
    grep -Eqx -- "$2" "$1" || fail "$1 has no line '$2': $(head -n 20 "$1")"
}

# matches TEXT PATTERN
matches() {
    [[ $1 =~ ^($2)$ ]] || fail "got '$1', want '$2'"
}

# has_json FILE FILTER
has_json() {
    is "$(jq "$2" "$1")" true "$2 of $(<"$1")"
}

# has_keys FILE OBJECT KEY...
has_keys() {
    is "$(jq -c --arg want "${*:3}" "(\$want / \" \") - ($2 | keys)" "$1")" '[]' "missing keys of $1"
}

# dump_with [RULE]: a dump that triggers the rule, or a healthy one.
dump_with() {
    awk -v rule="${1-}" '
        /^#/ || !NF { next }
        $1 == "=" { skip = $2 != rule; next }
        skip { next }
        $1 == "-" { delete nodes[$2]; next }
        { nodes[$1] = $0 }
        END { for (path in nodes) print nodes[path] }' "$BATS_TEST_DIRNAME/rules.txt" | sort
}

# reports RULE ARGUMENT...
reports() {
    run "$KAFKAFS" --check "${@:2}"
    [[ $output =~ (^|$'\n')(error|kraft|note)" $1 /" ]] || fail "rule $1 is not reported: $output"
}

# A mounted cluster with something to show in every part of .state.
busy_cluster() {
    echo "log.dirs=$D/2,$D/2b" >>"$C/server-2.properties"
    start_kafkafs -o notify
    mv "$D/2b" failed-disk
    settle
    topic orders '{"0":[1,2],"1":[1,3],"2":[3]}'
    topic payments '{"0":[1,3]}'
    topic moving '{"0":[1,2]}'
    settle
    printf '%s\n' min.insync.replicas=2 leader.replication.throttled.replicas=0:1,1:1 \
        follower.replication.throttled.replicas=1:1 >>"$M/config/topics/orders"
    echo log.cleaner.threads=2 >>"$M/config/brokers/1"
    echo message.max.bytes=2000000 >>"$M/config/brokers/<default>"
    echo producer_byte_rate=1000 >>"$M/config/users/anna"
    echo consumer_byte_rate=2000 >>"$M/config/clients/app"
    echo connection_creation_rate=10 >>"$M/config/ips/127.0.0.9"
    kill_broker 3
    delete_topic payments
    put_line "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"moving","partition":0,"replicas":[3]}]}'
    settle
}

# Copies the mounted tree to the mock ZooKeeper. The brokers keep running; C and M are then for a zk:// mount.
publish_cluster() {
    local path file
    start_ensemble
    while read -r path; do
        # start_ensemble has made these.
        if [[ $path =~ ^(admin(/delete_topics)?|brokers(/ids|/topics)?|config(/changes|/topics|/users)?)$ ]]; then continue; fi
        file=$M/$path
        if [ -d "$file" ]; then file+=/.data; fi
        if [ -f "$file" ]; then zk create "/$path" "$(<"$file")"; else zk create "/$path"; fi
    done < <(find "$M" -mindepth 1 \( -name '.*' -o -name zookeeper \) -prune -o -printf '%P\n')
    HOSTED=$DAEMON DAEMON='' C=zk://$Z M=$W/live
    mkdir "$M"
}

# rows TABLE d|z: the table's rows for this source, into the file rows. Fails if there are none.
rows() {
    grep -E "^[a-z]*$2[a-z]* " "$BATS_TEST_DIRNAME/$1" >rows
}

# check_state TABLE d|z
check_state() {
    local path form want file text wrong=()
    rows "$@"
    while read -r _ path form want; do
        file=$M/.state/$path want=${want//@TIME@/"$TIME"}
        want=${want//@LOGS@/"$D"}
        case $form in
        text) text=$(tr '\n' ';' <"$file") && matches "$text" "$want" ;;
        line) has_line "$file" "$want" ;;
        event) has_line "$file" "$TIME $want" ;;
        json) is "$(wc -l <"$file")" 1 && has_json "$file" "$want" ;;
        link) matches "$(readlink "$file")" "$want" ;;
        *) false ;;
        esac || wrong+=("$path")
        [[ $'\n'$(ls "${file%/*}")$'\n' == *$'\n'"${file##*/}"$'\n'* ]] || wrong+=("$path (not listed)")
    done <rows
    is "${wrong[*]}" "" "paths that differ from $1"
}

# check_metrics d|z
check_metrics() {
    local name type label suffix suffixes
    cat "$M/.state/metrics" >metrics
    rows metrics.txt "$1"
    while read -r _ name type label; do
        has_line metrics "# TYPE $name $type"
        suffixes=('')
        if [ "$type" = summary ]; then suffixes=(_sum _count); fi
        if [ -n "$label" ]; then label="\\{(.*,)?$label(,.*)?\\}"; else label='(\{.*\})?'; fi
        for suffix in "${suffixes[@]}"; do has_line metrics "$name$suffix$label [0-9.e+-]+"; done
    done <rows
}

# ---- flags and exit statuses ----

@test "-h, --help, -V, --version" {
    local flag
    for flag in -h --help; do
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

@test ".state, metrics and events of zk://" {
    local registration
    busy_cluster
    publish_cluster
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
    zk back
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

@test "rules about the tree" {
    local rule count=0
    while read -r _ rule; do
        dump_with "$rule" >tree
        reports "$rule" tree
        count=$((count + 1))
    done < <(grep '^= ' "$BATS_TEST_DIRNAME/rules.txt")
    [ $count -ge 124 ]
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
