# My topic is stuck: it was deleted, and is still there. `settled` waits until nothing more will happen by itself.
kafkafs cluster mnt
mkdir -p mnt/brokers/topics/{orders,payments}/partitions/{0..2}
rm mnt/brokers/ids/3
mkdir mnt/admin/delete_topics/payments
cat mnt/.state/settled
ls mnt/brokers/topics
cat mnt/.state/topics/payments/deletion
# Is my cluster fit for the migration to KRaft?
umount mnt
kafkafs --check cluster
# Rehearse it first: what happens when broker 3 comes back?
kafkafs --clone cluster rehearsal
kafkafs -o guard rehearsal mnt
cat mnt/.state/topics/payments/deletion
touch mnt/brokers/ids/3
cat mnt/.state/settled
ls mnt/brokers/topics
