# .state/README: its width, its headings, and the commands with which it begins.
# shellcheck disable=SC2030,SC2031 # Each test has its own C.
load ../../lib/mount
load ../../lib/ensemble
load ../../lib/proxy

setup() { new_cluster; }

# first_command N: runs that command of the README in the root of the mount.
first_command() { (cd "$M" && sh -c "$(sed -n 's/^  \([a-z]\)/\1/p' .state/README | sed -n "$1p")"); }

creates_and_deletes() {
    first_command 1
    is "$(field "$M/brokers/topics/my-topic/.data" '.partitions | length')" 3
    first_command 2
    [ ! -e "$M/brokers/topics/my-topic" ]
}

@test "its first commands create and delete a topic on a hosted cluster" {
    start_kafkafs
    creates_and_deletes
}

@test "on a live cluster, they need the option that it names" {
    start_hosted
    C=kafka://$(<"$H/.state/bootstrap")
    start_kafkafs
    refused "Read-only file system" first_command 1
    grep -F 'mounted with -i or -o write' "$M/.state/README"
    stop_kafkafs
    start_kafkafs -o write
    creates_and_deletes
}

@test "it fits 80 columns on every source" {
    local source
    start_kafkafs
    "$KAFKAFS" --dump "$C" >"$W/dump"
    cp -r "$BATS_TEST_DIRNAME/../../kraft/4.4" "$W/__cluster_metadata-0"
    start_ensemble
    for source in "$M" "kafka://$(<"$M/.state/bootstrap")" "zk://$Z" "$W/__cluster_metadata-0" "$W/dump"; do
        "$KAFKAFS" --cat "$source" .state/README >"$W/text"
        grep '^tables/topics ' "$W/text"
        run -1 grep -E '.{81}' "$W/text"
    done
}

@test "each heading stands above the first file of its group" {
    start_kafkafs
    is "$(awk '$0 == "" { first = NR + 2 } NR == first && /^[^ ]+  / { print $1 }' "$M/.state/README" | xargs)" \
        'README admin/topics tables/problems controller/broker plans/drain/B topics/T/status groups/G/status brokers/B/state'
}
