# A write that would have no effect is refused without any option. wait_strict.bats has the requests for missing topics.
# bats file_tags=asan
# shellcheck disable=SC2016 # Inner shells expand their own variables.
load ../../lib/mount

PLAN='{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}'
ENCODED=keyFactoryAlgorithm:a,cipherAlgorithm:b,keyLength:1,salt:c,iterations:1,encryptedPassword:d,passwordLength:1,initializationVector:e

setup() {
    new_cluster
    echo password.encoder.secret=secret >>"$C/server-2.properties"
    start_kafkafs
    cd "$M" || return
    topic t '{"0":[1]}'
    topic dying '{"0":[3]}'
    echo paused >.state/brokers/3/deletion
    delete_topic dying
    mkdir -p config/users/u kafka-acl
}

# each_useless_write COMMAND: calls it with the expected error and the write.
each_useless_write() {
    "$1" "$EPERM" put admin/reassign_partition "$PLAN"
    "$1" "$EPERM" mkdir admin/delete_topic
    "$1" "$EPERM" mkdir brokers/topic
    "$1" "$EPERM" put brokers/topics/t/config retention.ms=5
    "$1" "$EPERM" put brokers/topics/t/partitions/.data 5
    "$1" "$EPERM" mkdir config/topic
    "$1" "$EPERM" put config/users/u/data producer_byte_rate=5
    "$1" "$EPERM" mkdir kafka-acl/topic
    "$1" "$EINVAL" put brokers/topics/both '{"partitions":{"0":[1]},"config":{"retention.ms":"-1"}}'
    "$1" "$EINVAL" put config/topics/t '{"version":1,"config":{},"retention.ms":"5"}'
    "$1" "$EINVAL" store_config clients/a:b producer_byte_rate=5
    "$1" "$EINVAL" put admin/reassign_partitions "${PLAN/\"replicas\"/\"log_dirs\":[\"/other\"],\"replicas\"}"
    "$1" "$EBUSY" put brokers/topics/dying/.data '{"version":1,"partitions":{"0":[3],"1":[1]}}'
    "$1" "$ENOENT" put_line config/topics/typo retention.ms=5
    "$1" "$EPERM" store_config brokers/2 listener.name.a.ssl.key.password=plain
    "$1" "$EINVAL" store_config brokers/1 "listener.name.a.ssl.key.password=$ENCODED"
}
succeeds() { "${@:2}"; }

@test "nothing is stored, with or without waiting and guards" {
    local option zxid
    for option in rw wait=none guard; do
        remount_with -o $option
        echo paused >.state/brokers/3/deletion
        [ -e brokers/topics/dying ] || { topic dying '{"0":[3]}' && delete_topic dying; }
        zxid=$(<.state/settled)
        each_useless_write refused
        is "$(<.state/settled)" "$zxid" "the last zxid with -o $option"
    done
}

@test "control: -o raw stores them all" {
    remount_with -o raw
    echo paused >.state/brokers/3/deletion
    topic dying '{"0":[3]}'
    delete_topic dying
    each_useless_write succeeds
}

@test "a password is refused only if its broker could not decode it, also while that broker is down" {
    rm brokers/ids/{1,2}
    refused "$EINVAL" store_config brokers/1 "listener.name.a.ssl.key.password=$ENCODED"
    reason 'has no password.encoder.secret'
    store_config brokers/2 "listener.name.a.ssl.key.password=$ENCODED"
}

@test "mkdir makes no gap between partitions" {
    refused "$EINVAL" mkdir -p brokers/topics/gap/partitions/{1..3}
    refused "$EINVAL" mkdir -p brokers/topics/late/partitions/{0,2}
    mkdir -p brokers/topics/whole/partitions/{0..2}
    is "$(echo brokers/topics/{gap,late,whole}/partitions/[0-9])" \
        "$(echo 'brokers/topics/gap/partitions/[0-9]' brokers/topics/late/partitions/0 brokers/topics/whole/partitions/{0..2})"
}

@test "a JSON config may come before its topic, and lines may only remove its keys" {
    store_config topics/later retention.ms=5 flush.ms=6
    refused "$ENOENT" bash -c 'echo segment.ms=900000 >>config/topics/later'
    refused "$ENOENT" bash -c 'echo -segment.ms >>config/topics/typo'
    echo -flush.ms >>config/topics/later
    topic later '{"0":[1]}'
    is "$(field config/topics/later .config)" '{"retention.ms":"5"}'
    grep -x retention.ms=5 .state/brokers/1/config/topics/later
}

@test "-KEY fails if the file lacks the key, and changes nothing" {
    echo flush.ms=5 >>config/topics/t
    echo 'SCRAM-SHA-512=[password=p]' >>config/users/u/.data
    grep -r . config/{brokers,clients,topics,users} >"$W/before"
    refused "$ENOENT" bash -c 'echo -segment.ms >>config/topics/t'
    reason 'segment.ms is not set in this file'
    refused "$ENOENT" bash -c 'echo -SCRAM-SHA-256 >>config/users/u/.data'
    refused "$ENOENT" bash -c 'echo -producer_byte_rate >>config/clients/none'
    refused "$ENOENT" bash -c 'echo -num.io.threads >>config/brokers/1'
    refused "$ENOENT" cp <(echo -segment.ms) config/topics/t
    echo -leader.replication.throttled.rate >>config/brokers/1
    grep -r . config/{brokers,clients,topics,users} | diff "$W/before" -
}

@test "a replacement with -KEY can have several writers, or come through a temporary file" {
    echo retention.ms=-1 >>config/topics/t
    { echo -retention.ms && env echo flush.ms=2 && echo flush.messages=3; } >config/topics/t
    is "$(field config/topics/t .config)" '{"flush.messages":"3","flush.ms":"2"}'
    echo -flush.ms >config/topics/t.new
    mv config/topics/t.new config/topics/t
    is "$(field config/topics/t .config)" '{}'
}

@test "a save through a temporary name stays possible, but not for a mistyped original" {
    local suffix
    for suffix in .new .tmp; do
        echo "flush.ms=${#suffix}" >config/topics/t$suffix
        mv config/topics/t$suffix config/topics/t
        echo "$PLAN" >admin/reassign_partitions$suffix
        mv admin/reassign_partitions$suffix admin/reassign_partitions
        refused "$ENOENT" put_line config/topics/typo$suffix flush.ms=5
        refused "$EPERM" put admin/reassign_partition$suffix "$PLAN"
    done
    is "$(ls config/topics) $(ls admin) $(replicas_on_disk t)" 't delete_topics 2/t-0'
}

@test "a broker that fails to start fails the write that starts it, and no other writer's" {
    echo stopped >.state/brokers/1/state
    mkdir "$D/1/not a log"
    for n in {1..20}; do topic "other$n" '{"0":[2]}'; done 3>&- &
    run ! put_line .state/brokers/1/state running
    reason 'broker 1 is not running'
    wait $!
    rmdir "$D/1/not a log"
    echo running >.state/brokers/1/state
    is "$(broker_state 1)" running
}
