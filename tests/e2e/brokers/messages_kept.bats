# Valid record batches in a log are kept until that cluster's topic is deleted.
load ../../lib/mount

setup() {
    new_cluster
}

SEGMENT=t-0/00000000000000000000.log

# batches: three batches of one record each. The checksum does not cover the offset, so the rest can repeat.
batches() {
    python3 - <<'END'
import sys

rest = bytes.fromhex("00000041 00000000 02 678e39d8 0000 00000000 000001a282aa2f9e 000001a282aa2f9e"
                     "ffffffffffffffff ffff ffffffff 00000001 1e0000000112") + b"a message\0"
for offset in range(3):
    sys.stdout.buffer.write(offset.to_bytes(8, "big") + rest)
END
}

@test "deleting a topic in a copied cluster directory keeps the messages of the original" {
    C=$W/original start_kafkafs --brokers=1
    topic t '{"0":[1]}'
    settle
    stop_kafkafs
    batches >"$W/original/broker-1/$SEGMENT"
    cp -a "$W/original" "$W/trial"
    C=$W/trial start_kafkafs
    delete_topic t
    settle
    stop_kafkafs
    # The deletion finishes only once the broker may host messages.
    C=$W/trial start_kafkafs -o adopt
    [ ! -e "$W/trial/broker-1/t-0" ]
    batches | cmp - "$W/original/broker-1/$SEGMENT"
}

@test "the adopted log of a crashed broker is not moved, changed or marked as cleanly shut down" {
    start_kafkafs
    topic t '{"0":[1]}'
    settle
    stop_kafkafs
    batches >"$D/1/$SEGMENT"
    rm -f "$D/1/.kafka_cleanshutdown"
    cp -r "$D/1/t-0" "$W/before"
    start_kafkafs -o adopt
    refused "$EINVAL" put "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}'
    settle
    reason t-0
    stop_kafkafs
    [ ! -e "$D/1/.kafka_cleanshutdown" ]
    diff -r "$W/before" "$D/1/t-0"
    start_kafkafs -o adopt
    delete_topic t
    settle
    gone t
}

@test "a deletion that has removed messages finishes even if its request is removed" {
    start_kafkafs
    topic t '{"0":[1,2,3]}'
    settle
    batches >"$D/1/$SEGMENT"
    kill_broker 3
    delete_topic t
    settle
    is "$(replicas_on_disk t)" 3/t-0
    rm "$M/controller"
    settle
    rmdir "$M/admin/delete_topics/t"
    start_broker 3
    gone t
}
