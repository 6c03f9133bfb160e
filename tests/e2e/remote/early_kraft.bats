# KRaft before 3.3 can carry out a request in spite of ValidateOnly. Here a proxy announces such a version for hosted
# brokers, and logs what is sent. unit/remote/client/test_early_kraft.c has the other announcements, and
# tests/live/early_kraft.py has the real Kafka.
# shellcheck disable=SC2016 # held evaluates its script
load ../../lib/mount
load ../../lib/proxy
load ../../lib/held
load ../../lib/repository

WARNING='Kafka has not validated the new topics or partitions'

setup() {
    start_repository
    start_proxy
}

finalize_metadata_version() {
    jq -n --argjson level "$1" '{FinalizedFeaturesEpoch: 5, FinalizedFeatures:
        [{Name: "metadata.version", MinVersionLevel: $level, MaxVersionLevel: $level}]}' >"$P/add.ApiVersions"
}
mount_with_confirm() {
    M=$W/mnt
    start_kafkafs -o confirm=all
    cd "$M" || return
}
sent() { grep -E '^Create(Topics|Partitions)|AlterConfigs' "$P/requests" | xargs; }
# diff_sends REQUESTS WARNINGS
diff_sends() {
    : >"$P/requests"
    run -1 review
    is "$(sent)" "$1"
    is "$(grep -c "$WARNING" <<<"$output")" "$2" warnings
    is "$(kinds)" 'change brokers/topics/new,change brokers/topics/orders'
}

@test "--diff validates no topic or partition before KRaft 3.3, and says so once" {
    edit '.new.partitions = 1 | .orders.partitions = 3 | .orders.config["flush.ms"] = 9'
    diff_sends 'CreateTopics IncrementalAlterConfigs CreatePartitions' 0
    finalize_metadata_version 4
    diff_sends 'CreateTopics IncrementalAlterConfigs CreatePartitions' 0
    finalize_metadata_version 1
    diff_sends IncrementalAlterConfigs 1
}

@test "without Kafka's validation, more replicas than running brokers get a warning, because others may be fenced" {
    finalize_metadata_version 1
    edit '.fine = {partitions: 1, replication_factor: 3} | .wide = {partitions: 1, replication_factor: 4}'
    run -1 review
    says 'factor of wide is above the number of running brokers (3)'
    mount_with_confirm
    held '*factor of wide is above*' 'cat "$W/$R/topics.json" >.state/admin/topics'
    is "$(sent)" ''
}

@test "a held write is sent only when it is confirmed" {
    finalize_metadata_version 1
    mount_with_confirm
    held "*creates topic new *$WARNING*" 'echo "{\"partitions\":1}" | cat >brokers/topics/new'
    held "*partitions of orders 2 -> 3*$WARNING*" 'echo "{\"topics\":{\"orders\":{\"partitions\":3}}}" | cat >.state/admin/topics'
    is "$(sent)" ''
    confirm "$ID"
    is "$(sent)" CreatePartitions
}
