# Staged disks of a hosted cluster: how they are written, and how replicas fill them.
load ../../lib/mount
load ../../lib/held

DISKS=.state/tables/disks

# Broker 3 has two log dirs.
setup() {
    new_cluster
    broker_file 3 "log.dirs=$D/3,$D/ssd  100%" >"$C/server-3.properties"
    start_kafkafs -o confirm
    cd "$M" || return
    topic t '{"0":[1],"1":[1]}'
    settle
    echo 't * * 300' >.state/tables/replicas
}
stage() { at_once "$@" >$DISKS; }
# disks: BYTES/FREE/TOTAL of each log dir.
disks() { awk '{ print $2 "/" $3 "/" $4 }' $DISKS | xargs; }
live() { XDG_STATE_HOME=$W/state "$KAFKAFS" -o write --run "kafka://$(<.state/bootstrap)" -- bash -ec "$1"; }

@test "a staged disk shows what was written, and replicas that come and go change its free space" {
    stage '* - 9000 10000' '2 77 100 10000'
    is "$(disks)" '600/9000/10000 0/100/10000 0/9000/10000 0/9000/10000'
    live "cat $DISKS" | diff $DISKS -
    is "$(jq -c '[.partitions[].replicas[]]' .state/plans/drain/1)" '[3,3]'
    held '*broker 2*' 'plan t 0 2 >admin/reassign_partitions'
    rm ".state/held/$ID"
    stage '2 - 5000 10000'
    plan t 0 2 >admin/reassign_partitions
    settle
    is "$(disks)" '300/9300/10000 300/4700/10000 0/9000/10000 0/9000/10000'
    refused "$EPERM" live "echo '1 - 5 10' >$DISKS"
}

@test "a path chooses one log dir, and the saved table can be written back" {
    stage '* - 10 100' "3 - 20 200 $D/ssd  100%" '* - 30 300 3/'
    is "$(disks)" '600/10/100 0/10/100 0/30/300 0/20/200'
    cp $DISKS "$W/saved"
    stage '* - 1 1'
    cp "$W/saved" $DISKS
    diff "$W/saved" $DISKS
    printf '\xef\xbb\xbf1\t0\t11\t100\t-\r\n\r\n# a comment\r\n2,,12,100,,\r\n3 - 13 300 %s/3 # full\r\n9 - - - -\r\n' "$D" | cat >$DISKS
    is "$(disks)" '600/11/100 0/12/100 0/13/300 0/20/200'
    is "$(<.state/errors)" ''
}

@test "one bad line refuses the whole write, and names its cause" {
    local errno line why
    while IFS='|' read -r errno line why; do
        refused "${!errno}" stage '1 - 5 10' "$line"
        reason "$why"
    done <<EOF
EINVAL|2 5 10|expected BROKER BYTES FREE TOTAL
EINVAL|BROKER BYTES FREE TOTAL PATH|is not a broker id
EINVAL|admin brokers - 5 10|needs quotes in a shell
EINVAL|2 - 5G 10G|FREE must be a whole number
EINVAL|2 - 5 -|TOTAL must be a whole number
EINVAL|2 - -5 10|FREE must be a whole number
EINVAL|2 - 11 10|FREE 11 is more than TOTAL 10
EINVAL|2 - 0 0|a full disk has FREE 0
ENOENT|2 - 5 10 GB|a size has no unit
ENOENT|2 - 5 10 $D/1|broker 2 has no log dir
ENOENT|* - 5 10 /var/lib/kafka|the cluster has no log dir "/var/lib/kafka"
ENOENT|4 - 5 10|there is no broker 4
EOF
    [ ! -e cluster/staged_disks ]
}

@test "a disk is not staged while its broker is down or its logs are unknown" {
    kill_broker 2
    refused "$EBUSY" stage '2 - 5 10'
    stage '* - 5 10'
    reason 'broker 2 is not running, so its disk was not staged'
    is "$(disks)" '600/5/10 0/5/10 0/5/10'
    put brokers/topics/t/staged/sizes/0 damaged
    refused 'Input/output error' stage '1 - 6 10'
    reason 'the size of the logs'
}
