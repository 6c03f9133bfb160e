# Host three brokers, and create two topics. Reading .state/settled waits until the cluster has finished.
mkdir mnt; kafkafs --brokers=3 cluster mnt
for t in orders payments; do echo '{"partitions":1,"replication_factor":3}' > mnt/brokers/topics/$t; done
cat mnt/.state/settled >/dev/null; echo cluster/*/payments-0
# Delete one. Each broker removes its directory, and the controller records that.
mkdir mnt/admin/delete_topics/payments
cat mnt/.state/settled >/dev/null; grep -Eo 'broker . (log .* deleted|.*Successful)' mnt/.state/events | sort -sk2,2
# Store a config, then tell the brokers to apply it.
echo retention.ms=60000 >> mnt/config/topics/orders
echo '{"version":2,"entity_path":"topics/orders"}' > mnt/config/changes/config_change_
cat mnt/.state/settled >/dev/null; grep ^retention.ms mnt/.state/brokers/1/config/topics/orders
# Kill broker 3. A deletion now waits for it, and says so.
rm mnt/brokers/ids/3
mkdir mnt/admin/delete_topics/orders
cat mnt/.state/settled >/dev/null; cat mnt/.state/topics/orders/deletion
# Check the metadata for problems.
umount mnt
kafkafs --check cluster
# Rehearse on a clone: what happens when broker 3 returns?
kafkafs --clone cluster rehearsal
kafkafs -o guard rehearsal mnt
touch mnt/brokers/ids/3
cat mnt/.state/settled >/dev/null; grep -o "topic orders deletion.*" mnt/.state/events
