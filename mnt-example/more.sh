# shellcheck shell=bash
# Mount the same cluster at mnt, and kill broker 3. A deletion now waits for it, and the status says so.
mkdir mnt; kafkafs demo mnt
rm mnt/brokers/ids/3
mkdir mnt/admin/delete_topics/payments
cat mnt/.state/status
# Check the metadata for problems.
umount mnt
kafkafs --check demo
# Rehearse on a clone: what happens when broker 3 returns?
kafkafs --clone demo rehearsal
kafkafs -o guard rehearsal mnt
touch mnt/brokers/ids/3
grep -o "topic payments deletion.*" mnt/.state/events
