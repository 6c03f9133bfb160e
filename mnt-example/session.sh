kafkafs --brokers=3 --run demo
# Create a topic and delete it. Each command returns when its work is done, and ls shows a broker's disk.
echo '{"partitions":1,"replication_factor":3}' > brokers/topics/orders
ls "$KAFKAFS_CLUSTER/broker-3"
mkdir admin/delete_topics/orders
ls "$KAFKAFS_CLUSTER/broker-3"
# To set a config, append KEY=VALUE. If a write fails, kafkafs says why, also in .state/errors.
echo '{"partitions":6}' > brokers/topics/payments
echo retention.ms=soon >> config/topics/payments
echo retention.ms=60000 >> config/topics/payments
# The brokers apply it when they get a notification. kafkafs adds a sequence number to the name of this file.
echo '{"version":2,"entity_path":"topics/payments"}' > config/changes/config_change_
grep '^retention.ms' .state/brokers/1/config/topics/payments
# To see a deletion half done, pause it on broker 3.
echo '{"partitions":1,"replication_factor":3}' > brokers/topics/drafts
echo paused > .state/brokers/3/deletion
mkdir admin/delete_topics/drafts
tail -n 4 .state/topics/drafts/status
echo running > .state/brokers/3/deletion
exit
