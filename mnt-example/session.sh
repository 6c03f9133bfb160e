kafkafs --wait --brokers=3 --run demo
ls
# Create two topics. Their replicas are real directories, outside the mount.
echo '{"partitions":1,"replication_factor":3}' > brokers/topics/orders
echo '{"partitions":6}' > brokers/topics/payments
# mkdir deletes a topic, whereas rm -r would leave its logs behind. To see it half done, first pause deletions on broker 3.
echo paused > .state/brokers/3/deletion
mkdir admin/delete_topics/orders
cat .state/topics/orders/status
(cd "$KAFKAFS_CLUSTER" && echo broker-*/orders-*)
echo running > .state/brokers/3/deletion
ls brokers/topics
# Append KEY=VALUE to set a config, or KEY= to remove it. If a write fails, kafkafs says why, also in .state/errors.
echo retention.ms=soon >> config/topics/payments
echo retention.ms=60000 >> config/topics/payments
# The brokers apply it when they get a notification. kafkafs appends a number to the name of this file.
echo '{"version":2,"entity_path":"topics/payments"}' > config/changes/config_change_
grep ^retention.ms .state/brokers/1/config/topics/payments
exit
