# The README's session with one of Kafka's own tools; the others are checked by tests/lib/readme-session.
load ../lib/mount
load ../lib/jvm

setup() {
    new_cluster default.replication.factor=3
    start_kafkafs
}

kafka-reassign-partitions.sh() {
    "$JVM" run org.apache.kafka.tools.reassign.ReassignPartitionsCommand "$@"
}
# which broker leads, and how often something has changed, is not the same each time
normal() {
    sed -E -e '/^\$/!s/[0-9]+/N/g'
}

@test "a reassignment, as the README shows it" {
    mkdir -p "$M"/brokers/topics/orders/partitions/{0..2}
    cd "$W" # where `mnt` is
    sed '1,/^Kafka.s own tools work there/d' "$BATS_TEST_DIRNAME/../../README.md" | sed -n '/^```console$/,/^```$/{/^```/!p}' >shown
    sed -n 2p shown >move.json
    while read -r command; do
        echo "\$ $command"
        eval "$command"
    done < <(sed -n 's/^\$ //p' shown) >seen
    cd /
    [ -s "$W/seen" ]
    diff <(normal <"$W/shown") <(normal <"$W/seen")
}
