# --clone: a cluster to rehearse on. $W/clone is mounted at $W/there while the original is at $M.
load ../../lib/mount

setup() {
    new_cluster
    mkdir "$W/there"
}

# clone [SOURCE]: makes $W/clone, and keeps what was said in $output.
clone() {
    run -0 "$KAFKAFS" --clone "${1:-$C}" "$W/clone"
    [[ $output == *"mount it: kafkafs -o guard '$W/clone' MOUNTPOINT"* ]]
}
# mount_clone: returns when it is ready; mount_original: the original is only looked at.
mount_clone() {
    timeout 50 "$KAFKAFS" "$W/clone" "$W/there"
    cat "$W/there/.state/settled" >/dev/null
}
umount_clone() {
    umount "$W/there"
}
sums() { # of all files but the lock, which has the pid of the last reader
    find "$C" "$D" -type f ! -name lock -exec sha256sum {} + | sort
}
there() {
    cat "$W/there/$1"
}

# A cluster of three brokers: 3 is dead, and keeps a deletion from ending.
used_cluster() {
    start_kafkafs
    topic orders '{"0":[1,2],"1":[2,3],"2":[3,1]}'
    topic stuck '{"0":[1,3]}'
    topic alone '{"0":[3]}'
    echo retention.ms=60000 >>"$M/config/topics/orders"
    echo log.cleaner.threads=2 >>"$M/config/brokers/1"
    put "$M/config/users/anna" '{"version":1,"config":{"producer_byte_rate":"1000","SCRAM-SHA-256":"salt=MTIz,stored_key=MTIz,server_key=MTIz,iterations=4096"}}'
    settle
    rm "$M/brokers/ids/3"
    settle
    delete_topic stuck
    settle
    [ -e "$M/brokers/topics/stuck" ]
}

@test "a deletion that hangs is ended on the clone first; the original is as it was" {
    used_cluster
    mkdir "$W/tree"
    cp -r "$M/brokers" "$M/config" "$M/admin" "$W/tree"
    stop_kafkafs
    sums >"$W/before"
    clone
    [[ $output == *"brokers that start with a mount: 1 2"*"stay dead"*": 3"*"SCRAM"*"kafkafs"*"/clone' MOUNTPOINT" ]]
    use_free_ports "$W/clone"
    mount_clone
    # the same but for registrations and secrets: in-sync sets and leader epochs, too
    diff -r "$W/tree/brokers/topics" "$W/there/brokers/topics"
    diff -r -x users "$W/tree/config" "$W/there/config"
    diff -r "$W/tree/admin" "$W/there/admin"
    is "$(ls "$W/there/brokers/ids" | xargs)" "1 2"
    is "$(there config/users/anna/.data)" '{"version":1,"config":{"producer_byte_rate":"1000"}}'
    is "$(there .state/brokers/3/state) $(there .state/errors 2>&1)" "stopped "
    # dead at every mount, until it is started
    umount_clone
    mount_clone
    diff -r "$W/tree/brokers/topics" "$W/there/brokers/topics"
    is "$(there .state/brokers/3/state)" stopped
    touch "$W/there/brokers/ids/3"
    there .state/settled
    is "$(ls "$W/there/brokers/topics" | xargs)" "alone orders"
    is "$(field "$W/there/brokers/topics/alone/partitions/0/state" .leader)" 3
    umount_clone
    mount_clone
    is "$(there .state/brokers/3/state)" running
    sums | diff "$W/before" -
}

@test "a clone that was never mounted passes on its live, dead and unused brokers" {
    broker_file 4 listeners=PLAINTEXT://127.0.0.1:0 >"$C/server-4.properties"
    used_cluster
    stop_kafkafs
    "$KAFKAFS" --clone "$C" "$W/first"
    clone "$W/first"
    [[ $output == *"start with a mount: 1 2 4"*"stay dead"*": 3"* ]]
    mount_clone
    is "$(ls "$W/there/brokers/ids" | xargs)" "1 2 4"
    is "$(field "$W/there/brokers/topics/orders/partitions/0/state" .leader)" 1
    [[ $(there .state/topics/stuck/deletion) == "ineligible: broker 3 "* ]]
    umount_clone
}

@test "a clone that was never mounted passes on its brokers, also if none is dead" {
    start_kafkafs
    stop_kafkafs
    "$KAFKAFS" --clone "$C" "$W/first"
    clone "$W/first"
    [[ $output == *"start with a mount: 1 2 3"* ]]
}

@test "clone and original refuse each other's log dirs" {
    start_kafkafs
    stop_kafkafs
    clone
    mount_clone
    umount_clone
    sed -i "s,^log.dirs=.*,log.dirs=$D/1," "$W/clone/server-1.properties"
    mount_clone
    [[ $(there .state/brokers/1/state) == "failed: "*cluster* ]]
}

@test "static settings come along; nothing names a place outside" {
    new_cluster num.partitions=7 broker.rack=r1 "log.dirs=$D/1,$D/2" "ssl.keystore.location=$W/key" ssl.keystore.password=hush
    rm "$C"/server-[23].properties
    start_kafkafs
    stop_kafkafs
    clone
    grep -qx num.partitions=7 "$W/clone/server-1.properties"
    grep -qx broker.rack=r1 "$W/clone/server-1.properties"
    run -1 grep -rF -e "$C" -e "$D" -e "$W/key" -e hush "$W/clone"
    mv "$W/clone" "$W/moved" # and it can be moved
    timeout 50 "$KAFKAFS" "$W/moved" "$W/there"
    is "$(ls "$W/there/brokers/ids")" 1
    is "$(ls -d "$W"/moved/broker-* | wc -l)" 2
}

@test "a saved text, and the log of a KRaft cluster" {
    used_cluster
    stop_kafkafs
    "$KAFKAFS" --dump "$C" >"$W/text"
    clone "$W/text"
    [[ $output == *"Kafka's defaults for static settings"*"no rack"* ]]
    mount_clone
    is "$(ls "$W/there/brokers/topics" | xargs)" "alone orders stuck"
    umount_clone
    rm -r "$W/clone"
    mkdir "$W/disk"
    cp -r "$BATS_TEST_DIRNAME/../../kraft/4.4" "$W/disk/__cluster_metadata-0"
    clone "$W/disk/__cluster_metadata-0"
    [[ $output == *"KRaft-only metadata"* ]]
    mount_clone
    is "$(field "$W/there/brokers/topics/orders/partitions/3/state" .leader) $(field "$W/there/brokers/ids/2" .rack)" "2 r2"
    mkdir "$W/there/admin/delete_topics/orders"
    there .state/settled
    is "$(ls "$W/there/brokers/topics")" moved
    [[ $(there .state/check) == *"nothing found in 2 brokers"* ]]
}

@test "all or nothing" {
    start_kafkafs
    stop_kafkafs
    refused "$ENOENT" "$KAFKAFS" --clone "$W/none" "$W/clone"
    echo "/a data=\\x" >"$W/bad"
    refused "line 1" "$KAFKAFS" --clone "$W/bad" "$W/clone"
    refused "a Kafka log dir" "$KAFKAFS" --clone "$C" "$D/1/clone"
    refused "new or empty" "$KAFKAFS" --clone "$C" "$C"
    refused "$W/none: $ENOENT" "$KAFKAFS" --clone "$C" "$W/none/clone"
    printf '/\n/brokers\n/admin\n/admin/%0100000d\n' 0 >"$W/long"
    refused "invalid path" "$KAFKAFS" --clone "$W/long" "$W/clone"
    mkdir "$W/small"
    needs_root 'mount a small disk'
    mount -t tmpfs -o size=100k none "$W/small" || skip "no mounts here"
    refused "No space" "$KAFKAFS" --clone "$C" "$W/small/clone"
    is "$(ls -A "$W/small" 2>&1)" ""
    refused "mount point" "$KAFKAFS" --clone "$C" "$W/small"
    is "$(ls -d "$W"/* | xargs -n 1 basename | xargs)" "bad cluster daemon.log logs long mnt small there"
    mkdir -m 700 "$W/clone" # an empty one will do
    clone
    is "$(stat -c %a "$W/clone")" 700
}
