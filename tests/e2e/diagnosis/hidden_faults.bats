# A fault that a hosted broker warns of shows in .state/tables/problems while it lasts, and fails a write.
# bats file_tags=asan,tsan
# shellcheck disable=SC2030,SC2031 # Each test has its own cluster in C.
load ../../lib/mount

setup() { new_cluster; }
teardown() {
    [ -z "${TRACER-}" ] || { kill -9 "$TRACER"; wait "$TRACER"; } || true # It keeps the mount busy until it has ended.
    [ -z "${MOUNTED-}" ] || umount -l "$MOUNTED" || true
    end_cluster
}
start() {
    start_kafkafs "$@"
    cd "$M" || return
    echo '* - 8000000 10000000' >.state/tables/disks
}
remount() {
    cd / || return
    stop_kafkafs
    start "$@"
}
# rows ROW...: the table has exactly these rows, without their texts.
rows() { is "$(cut -d ' ' -f 1-3 .state/tables/problems || echo failed)" "$(printf '%s\n' "$@")"; }
# notify ENTITY [NUMBER]
notify() { put_line "config/changes/config_change_${2-}" "{\"version\":2,\"entity_path\":\"$1\"}"; }
# append ENTITY LINE...: appends the lines in one write.
append() { printf '%s\n' "${@:2}" | exact_dd bs=4096 iflag=fullblock oflag=append conv=notrunc "of=config/$1"; }
# store ENTITY KEY VALUE: writes a document, for a mount with -o raw.
store() { put "config/$1" "{\"version\":1,\"config\":{\"$2\":\"$3\"}}"; }
# inject STRACE_ARGUMENT...: makes system calls of the daemon fail, until `heal`.
inject() {
    needs_ptrace
    needs_to_trace_others
    : >"$W/strace" # An earlier tracer has written to it too.
    strace -f -p "$DAEMON" "$@" -o /dev/null 2>"$W/strace" 3>&- &
    TRACER=$!
    until_says '*attached*' cat "$W/strace"
}
heal() {
    kill "$TRACER"
    wait "$TRACER" || true
    TRACER=
}

# ---- configs ---------------------------------------------------------------------------------------------------------

@test "a refused config fails its notification, and blocks later defaults until it is repaired" {
    start
    append brokers/2 num.io.threads=64
    rows 'note config-pending brokers/2'
    refused "$EINVAL" notify brokers/2
    reason 'stays stored, but broker 2 has refused the stored config of brokers/2 (num.io.threads'
    grep num.io.threads config/brokers/2
    rows 'warning config-refused 2'
    notify 'brokers/<default>' # Nothing of this entity is dropped yet.
    append 'brokers/<default>' log.retention.ms=5000
    refused "$EINVAL" notify 'brokers/<default>'
    grep 'config-refused 2 .*brokers/2 (num.io.threads.*brokers/<default> (num.io.threads' .state/tables/problems
    append brokers/2 num.io.threads=9
    rows 'warning config-refused 2' 'note config-pending brokers/2'
    notify brokers/2
    rows
}

@test "each way to write a config fails" {
    start -o notify
    refused "$EINVAL" append brokers/1 num.io.threads=64
    refused "$EINVAL" append brokers/1 num.io.threads=64
    refused "$EINVAL" append brokers/2 log.retention.ms=5000 num.io.threads=64
    append brokers/2 num.io.threads=65 num.io.threads=16 # The last line repairs the first.
    echo num.io.threads=64 | tee "$W/file" >draft
    refused "$EINVAL" exact_dd "if=$W/file" of=config/brokers/3
    run -1 mv draft config/brokers/3
    [ ! -e draft ]
    append brokers/2 num.io.threads=32
    refused "$EINVAL" rm config/brokers/2 # It cannot go back to 8 threads at once.
    [ ! -e config/brokers/2 ]
    rows 'warning config-refused '{1,2,3}
    rm config/brokers/1
    kill_broker 2
    rows 'warning broker-down 2' 'warning config-refused 3'
    start_broker 2
    remount -o notify # A broker that starts can have any number of threads.
    rows
    refused "$EINVAL" append 'brokers/<default>' num.io.threads=64
    rows 'warning config-refused '{1,2}
    remount -o guard
    refused "$EINVAL" append brokers/1 num.io.threads=1
    rows
}

@test "a throttle that a broker refuses fails the write that sets it" {
    start -o notify
    topic t '{"0":[1]}'
    echo paused >.state/brokers/2/replication
    echo 1M >.state/admin/throttle
    put_line admin/reassign_partitions '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}'
    echo 2M >.state/admin/throttle
    refused "$EINVAL" append brokers/1 num.io.threads=64
    refused "$EINVAL" put_line .state/admin/throttle 3M
}

@test "a notification that is ignored for its number fails a write" {
    start
    notify clients/c 0000000500
    append clients/c producer_byte_rate=1000
    refused "$EINVAL" notify clients/c 0000000007
    reason 'ignored the stored notification, because number 500 was already processed'
    rows 'note config-pending clients/c'
    notify clients/c
    rows
}

@test "a write does not fail for what another writer's config causes" {
    start -o notify
    for i in {1..40}; do append brokers/1 "num.io.threads=$((100 + i))" && echo accepted; done >"$W/bad" 2>&1 &
    writer=$!
    for i in {1..40}; do
        append brokers/2 "log.retention.ms=$i"
        append clients/c "producer_byte_rate=$i"
    done
    wait $writer || true
    is "$(grep -c "$EINVAL" "$W/bad")" 40
}

@test "refused topics and quotas end when they are accepted or gone, and no password is shown" {
    start -o raw
    topic t '{"0":[1]}'
    topic u '{"0":[1]}'
    for entity in topics/t topics/u; do store $entity retention.ms soon; done
    store clients/c producer_byte_rate much
    store brokers/3 listener.name.a.ssl.key.password hunter2
    remount
    grep '^warning config-refused 1 .*clients/c .*producer_byte_rate.*topics/t .*retention.ms.*topics/u' .state/tables/problems
    grep '^warning config-refused 3 .*brokers/3 .*ssl.key.password' .state/tables/problems
    run -1 grep hunter2 .state/{tables/problems,status,errors}
    for entity in topics/t clients/c brokers/3; do refused "$EINVAL" notify $entity; done
    delete_topic t
    put_line config/topics/u retention.ms=5
    put_line config/clients/c producer_byte_rate=5
    rm config/brokers/3
    for entity in topics/u brokers/3; do notify $entity; done
    rows 'warning config-refused '{1,2,3} 'note config-pending clients/c'
    notify clients/c
    rows
}

@test "config-pending names brokers and quotas, also removed ones, and an ignore file can too" {
    printf 'config-pending %s\n' 'brokers/<default>' 'users/*' >"$W/ignored"
    start -o "ignore=$W/ignored"
    append clients/old producer_byte_rate=1
    notify clients/old
    rm config/clients/old
    mkdir -p config/users/u/clients
    append users/u/clients/c producer_byte_rate=1
    append ips/127.0.0.1 connection_creation_rate=100
    for id in '<default>' 2 7; do append "brokers/$id" log.retention.ms=5000; done
    rows 'note config-pending '{brokers/2,clients/old,ips/127.0.0.1} \
        'ignored config-pending '{'brokers/<default>',users/u/clients/c}
    grep ^Healthy .state/status
    remount
    rows
}

# ---- the store -------------------------------------------------------------------------------------------------------

# The write waits for a broker's disk, while the store is removed.
# write_while_store_fails: sets `status` to the outcome of a deletion.
write_while_store_fails() {
    start
    topic t '{"0":[1]}'
    inject -P "$D/1" -e trace=fsync -e inject=fsync:delay_enter=600s
    delete_topic t 2>"$W/said" 3>&- &
    writer=$!
    until_says '' replicas_on_disk t
    rm -r "$C/metadata"
    kill -9 "$TRACER"
    status=0
    wait $writer || status=$?
}

@test "a write fails if the store fails while it waits" {
    write_while_store_fails
    is $status 1
    grep 'Input/output error' "$W/said"
    grep 'EIO /admin/delete_topics/t: the change stays stored' .state/errors
}

@test "a write to .state fails if the store fails during its work" {
    start
    topic t '{"0":[1,2]}'
    echo paused >.state/brokers/2/deletion
    delete_topic t
    inject -P "$D/2" -e trace=fsync -e inject=fsync:delay_enter=600s
    echo running 2>"$W/said" >.state/brokers/2/deletion 3>&- &
    until_says '' replicas_on_disk t
    rm -r "$C/metadata"
    kill -9 "$TRACER"
    wait $! || true
    grep 'Input/output error' "$W/said"
}

# bats test_tags=slow
@test "a wait lasts over ten seconds while its work makes progress" {
    start
    inject -P "$D/1" -e trace=mkdirat -e inject=mkdirat:delay_enter=1s
    local began=$SECONDS
    topic t "$(jq -cn '[range(12) | {(tostring): [1]}] | add')"
    [ $((SECONDS - began)) -ge 11 ]
    [ -d "$D/1/t-11" ]
}

@test "a full store fails the write whose work does not fit, but not the deletion of another topic" {
    needs_root 'fill a disk'
    mkdir "$C/metadata"
    mount -t tmpfs -o size=8m,mode=700 none "$C/metadata"
    MOUNTED=$C/metadata
    start
    topic t '{"0":[1]}'
    run ! cp /dev/zero "$C/metadata/filler"
    refused 'Input/output error' put_line brokers/topics/large '{"partitions":3000}'
    reason 'the change stays stored'
    delete_topic t
    gone t
}

# ---- disks -----------------------------------------------------------------------------------------------------------

# doom TOPIC DELAY_MS: broker 1 renames a replica of the topic, and removes it after the delay. Sets DOOMED.
doom() {
    append brokers/1 "log.segment.delete.delay.ms=$2"
    topic "$1" '{"0":[1]}'
    delete_topic "$1"
    DOOMED=$(echo "$D/1/$1"-0.*-delete)
}

@test "a -delete directory that cannot be removed is a leftover, also after restarts, until its repair" {
    needs_root 'mount a disk'
    start -o notify
    doom waiting 600000
    doom t 600000
    rows
    mkdir "$DOOMED/inner"
    mount -t tmpfs none "$DOOMED/inner"
    MOUNTED=$DOOMED/inner
    for restart in 'start_broker 1' 'remount -o notify'; do
        kill_broker 1
        $restart
        rows 'warning metadata -'
        is "$(grep -c log-dir-undeleted .state/check)" 1
        grep "^note log-dir-undeleted /brokers/ids/1: .*$DOOMED.*something is mounted in it" .state/check
    done
    umount "$MOUNTED"
    MOUNTED=
    eval "$(sed -n 's/^ *# \(rm .*\)/\1/p' .state/check)"
    rows
}

# With a slow disk, the registration changes while the check waits for the broker. It is the znode of the finding.
@test "the check keeps a finding of a broker that is just stopping or starting" {
    needs_root 'mount a disk'
    start -o notify
    doom t 600000
    mkdir "$DOOMED/inner"
    mount -t tmpfs none "$DOOMED/inner"
    MOUNTED=$DOOMED/inner
    remount --wait=none
    inject -e trace=fsync,fdatasync -e inject=fsync,fdatasync:delay_enter=50000
    for state in stopped running; do
        echo $state >.state/brokers/1/state
        is "$state $(grep -c log-dir-undeleted .state/check)" "$state 1"
        until_says $state broker_state 1
    done
    heal
}

@test "a delayed removal that fails is reported, and EIO takes the log dir offline" {
    start -o notify
    inject -e trace=unlinkat -e inject=unlinkat:error=EPERM
    doom t 1
    until_says '*cannot remove this directory*' cat .state/errors
    rows 'warning metadata -'
    append brokers/1 log.segment.delete.delay.ms=600000
    kill_broker 1
    start_broker 1
    rows 'warning metadata -'
    heal
    inject -e trace=unlinkat -e inject=unlinkat:error=EIO
    doom u 1
    until_says 'failed*Input/output error*' broker_state 1
    heal
    is "$(grep -c log-dir-undeleted .state/check)" 2
    append brokers/1 log.segment.delete.delay.ms=0
    start_broker 1
    rows
    gone t
    gone u
}

# ---- brokers ---------------------------------------------------------------------------------------------------------

@test "a broker without a port does not respond, unless no broker listens" {
    start
    kill_broker 2
    inject -e trace=bind,listen -e inject=bind,listen:error=EADDRNOTAVAIL
    start_broker 2
    heal
    rows 'critical broker-unreachable 2'
    kill_broker 2
    start_broker 2
    rows
    remount -o listen=none
    rows
}

@test "a properties file without a broker is a problem until it is repaired or removed" {
    D=$W/other broker_file 2 >"$C/twin.properties"
    echo broker.id=four >"$C/typo.properties"
    start
    grep '^warning broker-file-unused - .*twin.properties: broker.id 2 is already used' .state/tables/problems
    rm "$C/twin.properties"
    grep '^warning broker-file-unused - .*typo.properties' .state/tables/problems
    broker_file 4 >"$C/typo.properties"
    start_broker 4
    rows
}

@test "log dirs whose locations could not be saved are a problem until a later start saves them" {
    start
    rm "$C/metadata/brokers"
    mkdir "$C/metadata/brokers"
    mkdir "$D/4"
    broker_file 4 >"$C/server-4.properties"
    start_broker 4
    echo '* - 8000000 10000000' >.state/tables/disks
    rows 'critical store-failed -'
    rmdir "$C/metadata/brokers"
    kill_broker 1
    start_broker 1
    rows
    grep -F "$D/4" "$C/metadata/brokers"
}

@test "a log dir that is removed, and a broker that fails for it, are problems until the broker starts again" {
    start
    topic t '{"0":[1,2]}'
    mv "$D/2" "$D/away"
    settle
    grep '^warning broker-down 2 ' .state/tables/problems
    mv "$D/away" "$D/2"
    start_broker 2
    rows
}

@test "without -o adopt, a move of a partition with a segment file does not wait for a real cluster" {
    start
    topic t '{"0":[1]}'
    echo bytes >"$D/1/t-0/00000000000000000000.log"
    echo paused >.state/brokers/2/replication
    put_line admin/reassign_partitions '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}'
    is "$(cat .state/topics/t/0/adding)" 2
    rows
}

# ---- the controller --------------------------------------------------------------------------------------------------

@test "a partition or plan that the controller cannot use is a problem" {
    start -o raw
    for replicas in '[]' '[2,2]'; do
        topic t "{\"0\":[1],\"1\":$replicas}"
        rows 'warning metadata -'
        delete_topic t
        rows
    done
    put brokers/topics/a+b '{"version":3,"topic_id":"AAAAAAAAAAAAAAAAAAAbcQ","partitions":{"0":[1]}}'
    rows 'warning metadata -'
    rm -r brokers/topics/a+b
    put admin/reassign_partitions nonsense
    rows 'warning metadata -'
    rm admin/reassign_partitions
    rows
}
