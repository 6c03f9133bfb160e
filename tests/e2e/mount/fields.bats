# A field that would not be carried out is refused. The names H, C and R are those of lib/repository.bash.
# bats file_tags=asan
load ../../lib/mount
load ../../lib/proxy
load ../../lib/repository

ENTRY='"principal":"User:x","permissionType":"Deny","operation":"Read","host":"*"'
PARTITION='"topic":"t","partition":0'
TOPICS_TO_MOVE='{"topics":[{"topic":"t"},{"topic":"orders"}],"version":1}'

setup() { :; } # Each test starts its own cluster.
add_topic() {
    topic t '{"0":[1,2]}'
    echo 't 0 0 50 -' >"$H/.state/topics/t/offsets"
}
# Runs the function in a hosted cluster, and then in a kafka:// mount of it.
on_both_sources() {
    local root
    start_repository
    add_topic
    M=$W/mnt
    start_kafkafs -o write,refresh=0
    for root in "$H" "$M"; do
        cd "$root" || return
        M=$root "$1"
    done
}
write() { echo "$2" >"$1"; }
append() { echo "$2" >>"$1"; }

# Each row is refused with its extra field in place of the @, and then accepted without it.
check_documents() {
    local how file document field why new=new${M##*/}
    while IFS='|' read -r how file document field why; do
        unchanged refused "$EINVAL" "$how" "$file" "${document/@/,$field}"
        reason "${why:-the field ${field%%:*} is not supported}"
        "$how" "$file" "${document/@/}"
        settle
    done <<END
write|brokers/topics/$new|{"partitions":1@}|"validate_only":true
write|brokers/topics/$new.a|{"version":1,"partitions":{"0":[1]}@}|"config":{}|Give a partition count
write|.state/admin/create_topics|{"topics":{"$new.b":{"partitions":1}}@}|"dry_run":true
write|.state/admin/create_topics|{"topics":{"$new.c":{"partitions":1,"delete":false@}}}|"topic_id":"x"
write|.state/admin/topics|{"topics":{"t":{"delete":false},"$new.d":{"partitions":1@}}}|"delete":true
write|admin/delete_topics/.data|{"version":1,"topics":["$new"]@}|"dry_run":true
write|.state/admin/delete_records|{"partitions":[{$PARTITION,"offset":0}]@}|"dry_run":true
write|.state/admin/delete_records|{"partitions":[{$PARTITION,"offset":0@}]}|"timestamp":1
write|admin/reassign_partitions|{"partitions":[{$PARTITION,"replicas":[1,2],"log_dirs":["any","any"]}]@}|"throttle":9
write|admin/reassign_partitions|{"partitions":[{"topic":"$new.a","partition":0,"replicas":[1]},{$PARTITION,"replicas":[1,2]@}]}|"log_dir":"a"|partitions[1]: the field "log_dir"
write|admin/preferred_replica_election|{"partitions":[{$PARTITION}]@}|"electionType":"UNCLEAN"
write|admin/preferred_replica_election|{"partitions":[{$PARTITION@}]}|"replicas":[2,1]|"replicas" differs
write|admin/preferred_replica_election|{"partitions":[{$PARTITION,"replicas":[1,2]@}]}|"log_dirs":["/a","any"]|log_dirs other than
write|config/topics/t|{"version":1,"config":{"flush.ms":"5"}@}|"flush.messages":"5"|"flush.messages" is not supported here: at the top level
write|config/users/$new|{"config":{"producer_byte_rate":"9000"}@}|"path":"/config/users/other"
write|config/changes/config_change_|{"version":2,"entity_path":"topics/t"@}|"entity_name":"orders"
write|kafka-acl/Topic/$new.a|{"version":1,"acls":[{$ENTRY@}]}|"patternType":"PREFIXED"|prefixed ones in kafka-acl-extended/prefixed
append|kafka-acl/Topic/$new.b|{"version":1,"acls":[{$ENTRY@}]}|"expires":"2030"
append|kafka-acl/Topic/$new.a|{"version":1,"acls":[{$ENTRY}]@}|"remove":true
append|kafka-acl/Topic/$new.a|{"version":1,"acls":[{$ENTRY@}]}|"permissionType":"Allow"|duplicate key "permissionType"
END
}

@test "every document refuses and names a field that would be ignored" {
    on_both_sources check_documents
}

check_topics_to_move() {
    local file
    for file in admin/{reassign_partitions,delete_topics/.data,preferred_replica_election} .state/admin/{topics,delete_records}; do
        unchanged refused "$EINVAL" write "$file" "$TOPICS_TO_MOVE"
        reason 'this is a topics-to-move file'
    done
}

@test "a topics-to-move file is named as one" {
    on_both_sources check_topics_to_move
}

@test "a stored znode with a foreign field can be copied and edited, but a request cannot" {
    new_cluster
    start_kafkafs -o raw
    cd "$M"
    write brokers/topics/u '{"version":1,"partitions":{"0":[1]},"owner":"ops"}'
    write config/topics/u '{"version":1,"config":{"flush.ms":"5"},"owner":"ops"}'
    write admin/delete_topics/.data '{"topics":["u"],"dry_run":true}'
    settle
    remount_with
    cp brokers/topics/u/.data brokers/topics/v
    sed -i s/5/6/ config/topics/u
    is "$(field brokers/topics/v/.data .owner) $(field config/topics/u '.owner + .config[]')" 'ops ops6'
    refused "$EINVAL" write config/topics/u '{"version":1,"config":{"flush.ms":"6"},"owner":"dev"}'
    refused "$EINVAL" write admin/delete_topics/.data '{"topics":["u"],"dry_run":true}'
    reason '"dry_run"'
}

@test "--diff and --apply refuse such a field, and \"delete\":false deletes nothing" {
    local file document why
    start_repository
    add_topic
    save
    edit '.t.delete = false'
    review
    while IFS='|' read -r file document why; do
        put "$R/$file" "$document"
        unchanged run -2 review
        says "$why"
        unchanged run -2 apply
        rm "$R/$file"
    done <<END
access/kafka-acl/Topic/t|{"version":1,"acls":[{$ENTRY},\n{$ENTRY,\n"patternType":"PREFIXED"}]}|line 3, column 1*"patternType"
access/kafka-acl/Topic/t|{"path":"/kafka-acl/Topic/other","version":1,"acls":[{$ENTRY}]}|the field "path"
access/config/clients/c|{"config":{"producer_byte_rate":"9000"},\n"user":"anna"}|line 2, column 1*"user"
topics.json|{"topics":{"t":{"delete":"$(field "$H/brokers/topics/t/.data" .topic_id)",\n"dry_run":true}}}|line 2, column 1*"dry_run"
END
}
