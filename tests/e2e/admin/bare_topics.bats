# A topic's directory without partitions, and the config that a new topic inherits. first_guesses.bats has the warning on
# kafka://, and tests/live/topics.py a real Kafka.
# bats file_tags=asan,tsan
load ../../lib/mount
load ../../lib/held

setup() {
    new_cluster
}
mount_with() {
    cd / || return
    [ -z "$DAEMON" ] || stop_kafkafs
    start_kafkafs "$@"
    cd "$M" || return
}
# on_kafka OPTIONS: the working directory becomes a kafka:// mount of the hosted brokers.
on_kafka() {
    mkdir "$W/live"
    "$KAFKAFS" -o "$1" "kafka://$(<"$M/.state/bootstrap")" "$W/live" 3>&- 4>&-
    cd "$W/live" || return
}
warned() {
    sed -n 's|.* WARN /brokers/topics/\([^:]*\): this directory is not a topic yet.*|\1|p' .state/errors | xargs
}

# ---- the warning -----------------------------------------------------------------------------------------------------

warns_once_with_a_command_that_works() {
    mkdir -p brokers/topics/{whole/partitions/0,bare,half/partitions,counted,deleted}
    put_line brokers/topics/counted/.data '{"partitions":1}'
    mkdir admin/delete_topics/deleted
    settle
    settle
    is "$(warned)" 'bare half'
    eval "$(sed -n 's|.*/half: .*To create the topic: ||p' .state/errors)"
    settle
    [ "$(leader half 0)" -gt 0 ]
}

@test "a directory that stays empty gets one warning, whose command creates the topic" {
    mount_with
    warns_once_with_a_command_that_works
}

@test "the same with guards, where the znode has an assignment without partitions" {
    mount_with -o guard
    warns_once_with_a_command_that_works
}

# bats test_tags=slow
@test "the warning comes by itself, and not for mkdir -p or a raw mount" {
    mount_with
    mkdir -p brokers/topics/whole/partitions/0
    mkdir brokers/topics/bare
    until_says '*bare*' warned
    is "$(warned)" bare
    mount_with -o raw
    mkdir brokers/topics/raw
    settle
    is "$(warned)" ''
}

@test "a copied topic gets no warning" {
    mount_with
    topic t '{"0":[1,2],"1":[2,3]}'
    settle
    cp -r brokers/topics/t "$W/t"
    cp -r "$W/t" brokers/topics/copied
    rsync -a "$W/t/" brokers/topics/synced
    settle
    is "$(warned)" ''
    is "$(assigned copied 1) $(assigned synced 1)" '2,3 2,3'
}

# ---- finishing it ----------------------------------------------------------------------------------------------------

takes_a_count() {
    mkdir brokers/topics/t brokers/topics/u
    put_line brokers/topics/t/.data '{"partitions":2,"replication_factor":3,"config":{"retention.ms":"77"}}'
    put_line .state/admin/create_topics '{"version":1,"topics":{"u":{"partitions":2}}}'
    cat .state/settled
    settle
    is "$(replicas_on_disk t)" '1/t-0 1/t-1 2/t-0 2/t-1 3/t-0 3/t-1'
    is "$(replicas_on_disk u | wc -w)" 2
    grep -x retention.ms=77 "$M/.state/brokers/2/config/topics/t"
    is "$(field "$M/brokers/topics/t/.data" .topic_id)" "$(sed -n 's/^topic_id: //p' "$D/1/t-0/partition.metadata")"
    refused "$EINVAL" put_line brokers/topics/t/.data '{"partitions":3}'
}

@test ".data and create_topics finish an empty directory" {
    mount_with
    takes_a_count
}

@test "the same with guards, where the topic keeps its id" {
    mount_with -o guard
    topic older '{"0":[1]}'
    mkdir brokers/topics/kept
    settle
    id=$(field brokers/topics/kept/.data .topic_id)
    [ ${#id} = 22 ]
    put_line brokers/topics/kept/.data '{"partitions":1}'
    is "$(field brokers/topics/kept/.data .topic_id)" "$id"
    takes_a_count
}

@test "the same on kafka://" {
    mount_with
    on_kafka write
    takes_a_count
}

@test "a Kafka client can create a topic whose directory is empty" {
    mount_with -o guard
    mkdir brokers/topics/t
    on_kafka write
    put_line brokers/topics/t '{"partitions":1,"replication_factor":3}'
    settle
    is "$(replicas_on_disk t)" '1/t-0 2/t-0 3/t-0'
}

@test "a count that cannot be placed leaves the directory as it was" {
    mount_with
    mkdir brokers/topics/t
    refused "$EINVAL" put_line brokers/topics/t/.data '{"partitions":1,"replication_factor":4,"config":{"retention.ms":"1"}}'
    [ ! -e config/topics/t ]
    put_line brokers/topics/t/.data '{"partitions":1}'
}

@test "a topic that has only lost its assignment is not placed again" {
    mount_with
    topic t '{"0":[1,2]}'
    settle
    rm brokers/topics/t/.data
    refused "$EINVAL" put_line brokers/topics/t/.data '{"partitions":1}'
    refused "$EEXIST" put_line .state/admin/create_topics '{"version":1,"topics":{"t":{"partitions":1}}}'
    refused "$EBUSY" cat .state/topics/t/size
}

@test "an empty directory fails no glob, and holds no broker config" {
    mount_with
    mkdir brokers/topics/bare
    settle
    is "$(cat .state/topics/*/{offsets,groups,size})" 0
    mount_with -o confirm
    echo log.retention.ms=5 >>'config/brokers/<default>'
    topic t '{"0":[1]}'
    held '* for t' "echo log.retention.ms=4 >> 'config/brokers/<default>'"
}

# ---- it is no topic --------------------------------------------------------------------------------------------------

@test "on kafka://, .state does not list a directory as a topic, and its name collides with none" {
    mount_with
    on_kafka write
    mkdir brokers/topics/a.b
    put_line brokers/topics/a_b '{"partitions":1}'
    cat .state/settled
    for directory in topics plans/replicas brokers/1/config/topics; do
        is "$(ls ".state/$directory")" a_b
    done
    refused "$EBUSY" cat .state/topics/a.b/size
    grep 'EBUSY .*a.b is not a topic yet' .state/errors
    run ! put_line brokers/topics/a.b/.data '{"partitions":1}'
}

@test "on kafka://, deleting a directory is not reported as a deletion" {
    mount_with
    topic t '{"0":[1]}'
    settle
    on_kafka write
    mkdir brokers/topics/{bare,other} admin/delete_topics/bare
    grep 'WARN .*no topic bare, so only its directory' .state/errors
    run -1 grep delete_topics .state/events .state/undo
    refused "$ENOENT" put_line admin/delete_topics/.data '{"version":1,"topics":["missing","other"]}'
    run -1 grep 'no topic other' .state/errors
    put_line admin/delete_topics/.data '{"version":1,"topics":["other","t"]}'
    grep -F 'delete_topics (t)' .state/undo
    is "$(ls brokers/topics)" ''
}

@test "metrics, the check and events take a directory for a topic only once it has a partition" {
    mount_with
    on_kafka write
    mkdir -p brokers/topics/{bare,whole/partitions/0}
    cat .state/settled
    grep 'globaltopiccount 1$' .state/metrics
    grep ' 1 topic,' .state/check
    mkdir admin/delete_topics/{bare,whole}
    run -1 grep bare .state/events
    grep 'whole: a new topic, partitions: 1' .state/events
    grep 'whole: the topic is gone' .state/events
}

@test "with guards, a directory has no row in tables/topics, and no messages to lose" {
    mount_with -o confirm
    topic t '{"0":[1]}'
    mkdir brokers/topics/bare
    settle
    is "$(cut -d ' ' -f 1 .state/tables/topics)" t
    mkdir admin/delete_topics/bare
    held '*deletes t with*' 'mkdir admin/delete_topics/t'
}

# ---- the config of an earlier topic ----------------------------------------------------------------------------------

# left_over TOPIC LINE...: another mount has written this config.
left_over() {
    mount_with
    store_config "topics/$1" "${@:2}"
    mount_with -o "${OPTIONS-confirm,noguard}"
}
KEEPS='*keeps retention.ms=1000 (1 second) from the existing config/topics/t, and can lose messages*'

# each_creation COMMAND...: runs it with each way to create the topic t, and then with each way to fill the directory u.
each_creation() {
    "$@" 'mkdir brokers/topics/t'
    "$@" "topic t '{\"0\":[1]}'"
    "$@" "put_line brokers/topics/t '{\"partitions\":1}'"
    "$@" "put_line .state/admin/create_topics '{\"topics\":{\"t\":{\"partitions\":1}}}'"
    "$@" "put_line .state/admin/topics '{\"topics\":{\"new\":{\"partitions\":1},\"t\":{\"partitions\":1}}}'"
    "$@" 'mkdir -p brokers/topics/u/partitions/0'
    "$@" "put_line brokers/topics/u/.data '{\"partitions\":1}'"
    "$@" "put_line brokers/topics/u/.data '{\"partitions\":{\"0\":[1]}}'"
    "$@" "put_line .state/admin/topics '{\"topics\":{\"u\":{\"partitions\":1}}}'"
}
refused_for_leftover() {
    refused "$EPERM" eval "$1"
    reason 'keeps retention.ms=1000 (1 second) from the existing config/topics/'
    reason '"config":{}'
}

@test "the guards refuse every way to create a topic that would inherit a short retention, and their advice works" {
    mount_with
    mkdir brokers/topics/u
    store_config topics/u retention.ms=1000 retention.bytes=-1 min.insync.replicas=2
    OPTIONS=guard left_over t retention.ms=1000 min.insync.replicas=2
    each_creation refused_for_leftover
    is "$(ls brokers/topics) $(replicas_on_disk u)" 'u '
    put_line brokers/topics/t '{"partitions":1,"config":{}}'
    put_line brokers/topics/u/.data '{"partitions":1,"config":{}}'
    is "$(field config/topics/t .config) $(field config/topics/u .config)" '{} {}'
}

@test "without guards, -o confirm holds every way to create such a topic" {
    left_over t retention.ms=1000 segment.ms=900000
    held "$KEEPS" "topic t '{\"0\":[1]}'"
    held "$KEEPS" "put_line brokers/topics/t '{\"partitions\":1}'"
    held "$KEEPS" "put_line .state/admin/create_topics '{\"version\":1,\"topics\":{\"t\":{\"partitions\":1}}}'"
    held "$KEEPS" 'mkdir -p brokers/topics/t/partitions/0'
    held "$KEEPS" "put_line brokers/topics/t/.data '{\"partitions\":1}'"
    settle
    is "$(replicas_on_disk t)" ''
    confirm "$ID"
    settle
    grep -x retention.ms=1000 .state/brokers/1/config/topics/t
    mkdir brokers/topics/t/partitions/1
}

@test "neither stops a harmless config, one that is replaced, or one that this mount wrote" {
    local OPTIONS=confirm
    left_over t retention.ms=-1 segment.ms=900000
    topic t '{"0":[1]}'
    left_over u retention.ms=1000
    put_line brokers/topics/u '{"partitions":1,"config":{}}'
    store_config topics/v retention.ms=1000 cleanup.policy=compact
    topic v '{"0":[1]}'
    holds
}

@test "writing one key does not vouch for the others" {
    left_over t retention.ms=1000
    mkdir brokers/topics/t
    echo segment.ms=900000 >>config/topics/t
    held "$KEEPS" 'mkdir -p brokers/topics/t/partitions/0'
    echo retention.ms=1000 >>config/topics/t
    mkdir -p brokers/topics/t/partitions/0
}

@test "a confirmation fails if the inherited config has changed" {
    left_over t retention.ms=1000 retention.bytes=5
    held '*retention.bytes=5*retention.ms=1000*' "topic t '{\"0\":[1]}'"
    echo -retention.bytes >>config/topics/t
    refused "$EBUSY" confirm "$ID"
    [ ! -e brokers/topics/t ]
}
