# --save, and how --diff reads the directory. repository_changes.bats has the changes.
load ../../lib/mount
load ../../lib/proxy
load ../../lib/repository

setup() { start_repository; }
listing() { find "$R" -type f -printf '%P\n' | LC_ALL=C sort | paste -sd' '; }

@test "--save gives equal clusters equal directories, without passwords, and keeps other files" {
    printf '%s\n' 'SCRAM-SHA-256=[password=secret]' consumer_byte_rate=5 >>"$H/config/users/anna"
    echo 'SCRAM-SHA-256=[password=secret]' >>"$H/config/users/bert"
    put "$H/config/users/anna/clients/<default>" request_percentage=1.5
    acl "$ACLS/Group/gone" Allow:anna
    put "$QUOTAS/users/anna" consumer_byte_rate=4
    echo '<<<<<<< HEAD' >"$R/topics.json"
    touch "$R/README" "$R/access/NOTES"
    run -0 save
    says 'NOTES: --diff will refuse it'
    rm "$R/README" "$R/access/NOTES"
    R=new/directory save
    diff -r "$R" new/directory
    cmp "$R/topics.json" "$H/.state/admin/topics"
    is "$(listing)" "$(echo access/{.gitkeep,config/{clients/app,users/anna/{.data,clients/\<default\>}},kafka-acl/Topic/orders}) topics.json"
    run -1 grep -r SCRAM "$R"
    review
    rm -r "$QUOTAS/users"
    run -1 review
    is "$(kinds)" 'risky config/users/anna/.data,risky config/users/anna/clients/<default>'
    apply
    is "$(field "$H/config/users/anna/.data" '.config | keys')" SCRAM-SHA-256
}

@test "names that mean something to git or a shell survive a round trip" {
    local name
    for name in .git .GITignore .gitkeep %2Egit %252Egit %2Edata '*' 'a b: c' -rf; do acl "$H/kafka-acl/Group/$name" Allow:anna; done
    cp "$H/.state/tables/acls" before
    save
    is "$(find "$ACLS" -name '.*')" ''
    review
    mv "$ACLS/Group" kept
    run -1 review
    grep -F ' kafka-acl/Group/a%20b:%20c: ' changes
    apply
    is "$(ls -A "$H/kafka-acl/Group")" ''
    mv kept "$ACLS/Group"
    run -1 review
    apply
    cmp before "$H/.state/tables/acls"
}

@test "links are followed for reading, and --save changes nothing through one" {
    mv "$ACLS/Topic" "$R/topics.json" .
    ln -s "$W/Topic" "$ACLS"
    ln -s "$W/topics.json" "$R"
    review
    save
    topic new '{"0":[1]}'
    rm "$H/kafka-acl/Topic/orders"
    run -2 save
    says 'Topic is a link'
    [ -s Topic/orders ]
    [ -L "$R/topics.json" ]
    rm "$ACLS/Topic"
    save
    is "$(grep -l '"new"' topics.json "$R/topics.json")" "$R/topics.json"
    for file in access/kafka-acl/Topic .kafkafsignore topics.json access; do
        rm -rf "${R:?}/$file"
        ln -s nowhere "$R/$file"
        run -2 review
        says "$R/$file: "
        rm "$R/$file"
    done
}

@test "no message quotes a file that is reached through a link" {
    local file link text status entry='"principal":"User:a","permissionType":"Deny","host":"*"'
    cp -r "$R" good
    ln -s "$R" linked
    while IFS='|' read -r status file link text; do
        echo "$file $link $text"
        put "$R/$file" "$text"
        R=linked run "-$status" review
        says made-up
        mv "$R/$link" secret
        ln -s "$W/secret" "$R/$link"
        run "-$status" review
        says "$R/$file*through a link): "
        [[ $output$(<changes) != *made-up* ]]
        rm -r "$R" secret
        cp -r good "$R"
    done <<END
2|access/config/clients/c|access/config/clients/c|made-up
2|access/config/clients/c|access/config/clients|made-up=1
2|access/config/clients/c|access|producer_byte_rate=made-up
2|access/config/users/u/.data|access/config/users/u|{"config":{"made-up":"1"}}
2|access/config/ips/10.0.0.1|access/config|"made-up"
2|access/kafka-acl/Topic/t|access/kafka-acl/Topic/t|{"version":1,"acls":[{$entry,"operation":"made-up"}]}
2|access/kafka-acl/Topic/t|access/kafka-acl|{"version":1,"acls":[],"made-up":1}
2|topics.json|topics.json|{"made-up":1,"topics":{}}
2|topics.json|topics.json|{"topics":{"made-up":{}}}
2|topics.json|topics.json|{"topics":{"made-up":{"delete":true}}}
2|topics.json|topics.json|{"topics":{"orders":{"config":{"flush.ms":"made-up"}}}}
END
}

@test "behind a link, every command still gives the line and the cluster's own facts" {
    ln -sf "$W/secret" "$R/topics.json"
    put ./secret '{"topics":{"orders":{"delete":true}}}'
    run -2 review
    says "topics.json: line 1 (through a link): *\"delete\":\"$(field "$H/brokers/topics/orders/.data" .topic_id)\""
    put ./secret '{"topics":{},\n"made-up":1}'
    run -2 apply
    says 'topics.json (through a link): line 2: \[hidden]. A link'
    start_proxy
    acl "$H/kafka-acl/Topic/hr" Deny:eve
    echo hr 29 >"$P/hide.Metadata"
    run -2 save
    says 'line 2: \[hidden]*may name hidden topics'
    put ./secret 'made-up token\nmade-up'
    ln -sf "$W/secret" "$R/.kafkafsignore"
    run -2 save
    says 'line 1: a pattern cannot*line 2: this pattern'
    [[ $output != *made-up* ]]
}

@test "--save replaces the links whose targets it changes, and keeps the others" {
    local name t=$ACLS/Topic
    for name in absolute around chain direct gone hard of_gone outside same stays through; do
        acl "$H/kafka-acl/Topic/$name" Allow:anna Deny:eve
    done
    acl "$H/kafka-acl/Group/gone" Allow:anna
    save
    ln -sf orders "$t/direct"
    ln -sf direct "$t/chain"
    ln -sf "$W/$t/orders" "$t/absolute"
    ln -s "$t/orders" back
    ln -sf "$W/back" "$t/outside"
    ln -s "$t" topics
    ln -sf "$W/topics/orders" "$t/around"
    ln -f "$t/orders" "$t/hard"
    ln -sf gone "$t/of_gone"
    ln -sf ../Group/../Topic/same "$t/through"
    ln -sf ../Topic/same "$t/stays"
    review
    ln -s new "$t/dangling"
    ln -s loop "$t/loop"
    acl "$H/kafka-acl/Topic/orders" Allow:anna Allow:bert Deny:eve
    acl "$H/kafka-acl/Topic/new" Allow:anna
    rm "$H"/kafka-acl/{Group,Topic}/gone
    ln -s "$R" linked
    R=linked save
    review
    is "$(find "$R" -type l)" "$t/stays"
}

@test "--save changes nothing if it would change what a linked directory has" {
    local prefixed=$R/access/kafka-acl-extended/prefixed
    refuses() {
        cp -a "$R" before
        run -2 save
        says "$1"
        diff -r --no-dereference before "$R"
        rm -r before
    }
    acl "$H/kafka-acl-extended/prefixed/Topic/orders" Allow:anna Deny:eve
    mkdir -p "$prefixed"
    ln -s ../../kafka-acl/Topic "$prefixed"
    acl "$H/kafka-acl/Group/g" Allow:anna
    save
    review
    acl "$H/kafka-acl/Topic/new" Allow:anna
    refuses 'prefixed/Topic: --save would change what this link leads to'

    rm "$prefixed/Topic"
    mkdir "$R/shared"
    ln -s ../../../shared "$prefixed/Topic"
    ln -s ../access/kafka-acl/Topic/orders "$R/shared"
    save
    acl "$H/kafka-acl/Topic/orders" Allow:bert
    refuses 'prefixed/Topic is a link'

    rm "$prefixed/Topic"
    ln -s ../../kafka-acl/TransactionalId "$prefixed"
    acl "$H/kafka-acl/TransactionalId/t" Allow:anna
    refuses 'prefixed/TransactionalId: --save would change'
}

@test "an override without a value is left out, and its removal is risky" {
    echo flush.ms=9 >>"$H/config/topics/orders"
    start_proxy
    echo flush.ms >"$P/withhold.DescribeConfigs"
    edit '.orders.config["flush.ms"] = "[hidden]"'
    review
    edit '.orders.config["segment.ms"] = 900000'
    run -1 review
    is "$(kinds)" 'change brokers/topics/orders'
    apply
    run -0 save
    says 'warning: brokers/topics/orders: Kafka lists flush.ms without a value'
    is "$(field "$R/topics.json" '.topics.orders.config | keys')" retention.ms,segment.ms
    run -1 review
    is "$(kinds)" 'risky brokers/topics/orders'
    apply
    review
}

@test "a rate that Kafka counts as whole is saved and restored as that number" {
    start_proxy
    echo '{"Value":1024.0000001}' >"$P/set.DescribeClientQuotas"
    save
    is "$(field "$QUOTAS/clients/app" .config.producer_byte_rate)" 1024
    review
    put "$QUOTAS/clients/app" '{"version":1,"config":{"producer_byte_rate":"1024.0000001"}}'
    review
    rm "$P/set.DescribeClientQuotas"
    run -1 review
    apply
    is "$(field "$H/config/clients/app" .config.producer_byte_rate)" 1024
    review
}

@test "a quota of an address that only Kafka accepts is no difference after --save" {
    start_proxy
    echo '{"EntityType":"ip","EntityName":"[::1]","Key":"connection_creation_rate"}' >"$P/set.DescribeClientQuotas"
    save
    [ -s "$QUOTAS/ips/[::1]" ]
    review
}

@test "the cluster id can come from a file that was written on Windows" {
    local id
    id=$(field "$H/cluster/id" .id)
    review -o "cluster_id=$id"$'\r'
    review -o cluster_id=$'\xef\xbb\xbf'"$id"$'\r'
    run -2 review -o "cluster_id=${id}x"$'\r'
    run -2 review -o cluster_id=$'\r'
}

@test "a quota of an entity type without a file is named, and can be ignored" {
    start_proxy
    echo '{"EntityType":"client-id-prefix"}' >"$P/set.DescribeClientQuotas"
    run -2 save
    says 'client-id-prefix*list config in .kafkafsignore'
    echo config >"$R/.kafkafsignore"
    save
    edit '.new.partitions = 1 | .orders.config["flush.ms"] = 9'
    acl "$ACLS/Topic/new" Allow:anna
    run -1 review
    apply
    review
}

@test "bad input names its file and position, and changes nothing" {
    local file text why entry='"principal":"User:a","permissionType":"Deny","host":"*"'
    edit_everything
    run -1 review
    cp -r "$R" good
    while IFS='|' read -r file text why; do
        put "$R/$file" "$text"
        unchanged run -2 apply
        says "$R/$file*$why"
        rm -r "$R"
        cp -r good "$R"
    done <<END
topics.json||empty
topics.json|{"topics":{\n"a":{"partitions":1}\n"b":{}}}|line 3, column 1
topics.json|{"topics":{\n"orders":{"partitions":1}}}|line 2*cannot remove partitions
topics.json|{"topics":{\n"orders":{"replication_factor":3}}}|line 2*plans/replicas/orders/3
topics.json|{"topics":{\n"orders":{"config":{"flush.ms":"soon"}}}}|line 2*soon
topics.json|\xff\xfe{\0}\0|UTF-16
access/kafka-acl/Topic/orders| |empty
access/kafka-acl/Topic/t|{"version":1,"acls":[\n{$entry,"operation":"Read"},\n{$entry,"operation":"Reed"}]}|line 3, column 1: operation
access/kafka-acl/Topic/t|{"version":1,"acls":[\n{$entry|line 3, column 1: unexpected end
access/kafka-acl/Topic/t|Allow Read * User:a|expected JSON
access/kafka-acl/Cluster/prod|{"version":1,"acls":[{$entry,"operation":"Create"}]}|kafka-cluster
access/kafka-acl/topic/t|{"version":1,"acls":[]}|no quota or ACL file
access/kafka-acl/Topic/.gitignore|x|%2Egit
access/config/topics/orders|flush.ms=1|no quota or ACL file
access/config/clients/app|# nothing|empty
access/config/clients/app|\nproducer_byte_rate=fast|line 2
access/config/clients/app|{"config":{\n"producer_bytes":"1"}}|line 2, column 1
access/config/clients/app|{"config":{\n"producer_byte_rate":1}}|line 2, column 1*write "1"
access/config/clients/app|{"config":{},\n"producer_byte_rate":"1"}|line 2, column 1*top level
access/config/clients/a@b|producer_byte_rate=1|a%40b
.kafkafsignore|\na b|line 2
END
    mkfifo "$ACLS/Topic/pipe"
    run -2 review
    says 'pipe: this is not a regular file'
    [ ! -s changes ]
}

@test "topics with the same cause share one line" {
    topic a '{"0":[1]}'
    topic b '{"0":[1]}'
    edit '. + ([range(300) | {key: "t\(.)", value: {partitions: 1, config: {"flush.ms": "soon"}}}] | from_entries)
        | (.a, .b).replication_factor = 2'
    run -2 review
    is "${#lines[@]}" 2
    says 'replicas/TOPIC/2* (for topic a (*topic b (*soon*and 280 more)'
}

@test "another spelling is no difference, and a directory of the released guide still works" {
    printf '%s\n' 'SCRAM-SHA-256=[password=secret]' request_percentage=50 >>"$H/config/users/anna"
    echo cleanup.policy=compact,delete >>"$H/config/topics/orders"
    "$KAFKAFS" --run "$C" -- cp -r --parents --no-preserve=mode config/{clients,ips,users} kafka-acl{,-extended} "$W/$R/access"
    put "$R/topics.json" '\xef\xbb\xbf{"topics":{\r\n"orders":{"config":{"retention.ms":-1,"cleanup.policy":"delete, compact"}},\r\n}}\r'
    acl "$ACLS/Topic/orders" DENY:eve allow:anna Allow:anna
    acl "$ACLS/Topic/none"
    put "$QUOTAS/clients/app" 'producer_byte_rate = 09000'
    run -0 review
    is "$output" ''
}

@test "a password in the directory is an error, and is not printed" {
    local text
    edit '.new.partitions = 1'
    for text in 'SCRAM-SHA-512=[password=hunter2]' 'producer_byte_rate=5\nSCRAM-SHA-256=[iterations=1,password=hunter2]' \
        '{"version":1,"config":{"SCRAM-SHA-512":"[password=hunter2]"}}' '{"version":1,"config":{"SCRAM-SHA-512":"hunter2"}}' \
        'SCRAM-SHA-256=salt=hunter2A,stored_key=YWJj,server_key=YWI=,iterations=4096'; do
        put "$QUOTAS/users/anna/.data" "$text"
        run -2 review
        says 'users/anna/.data: *--apply does not set or remove passwords'
        [[ $output$(<changes) != *hunter2* ]]
        run -2 on_repository --apply -f
        [[ $output != *hunter2* && ! -e $H/brokers/topics/new ]]
    done
}

@test "a missing half is left alone and named, and a wrong command never exits with 0 or 1" {
    mv "$R/access" .
    run -0 review
    says 'quotas and ACLs are not compared'
    rm "$R/topics.json"
    run -2 review
    mv access "$R"
    run -0 review
    says 'topics are not compared'
    R=typo run -2 review
    C=$W/none run -2 review
    for option in --typo --expect=changes -ocluster_id={other,} -ocluster-id=x --status; do run -2 on_repository "$option" --diff; done
    for option in -oro -oconfirm=all --expect= --expect=none "--expect=$ACLS/Topic/orders"; do run -2 apply "$option"; done
    rm "$QUOTAS/clients/app"
    ln -sf /dev/full changes
    run -2 review
}

@test "ignored paths are not saved, compared or changed, and need no permission" {
    topic team.a '{"0":[1]}'
    topic team.tmp '{"0":[1]}'
    put "$R/.kafkafsignore" '# ours\r\n*\r\n!/brokers/topics/team.*  # all of them\r\n*.tmp\r\naccess/config/'
    run -2 review
    says 'line 5: this pattern matches nothing*ignores this path*topic orders'
    start_proxy
    lack_cluster_permissions
    echo 31 | tee "$P"/error.Describe{Acls,ClientQuotas}
    echo own orders >"$P/spoil.DescribeConfigs"
    save
    is "$(listing) $(field "$R/topics.json" '.topics | keys')" '.kafkafsignore access/.gitkeep topics.json team.a'
    edit '.["team.b"].partitions = 1'
    run -1 review
    apply
    is "$(kinds applied)" 'change brokers/topics/team.b'
    echo '!*/team.*' >>"$R/.kafkafsignore"
    run -2 review
    says 'kafka-acl*cannot be read'
}

# bats test_tags=slow
@test "what cannot be read is never saved or compared as absent" {
    local fault text
    start_proxy
    lack_cluster_permissions
    topic new '{"0":[1]}'
    cp -r "$R" before
    while read -r fault text; do
        echo "$fault $text"
        echo "$text" >"$P/$fault"
        run -2 save
        diff -r before "$R"
        run -2 review
        rm "$P/$fault"
    done <<'END'
error.DescribeAcls 31
error.DescribeAcls 42
error.DescribeClientQuotas 31
error.DescribeClientQuotas 35
set.DescribeAcls {"Operation":99}
hide.Metadata orders 29
hide.Metadata orders 5
hide.Metadata orders missing
spoil.DescribeConfigs own orders
END
    delete_topic orders
    echo 54 >"$P/error.DescribeAcls"
    run -2 review
    says 'Topic/orders: the cluster has no authorizer'
    save
    is "$(field "$R/topics.json" '.topics | keys')" new
    review
}

@test "a service that lists principals under numbers takes no new name" {
    start_proxy
    echo '{"ClusterId":"lkc-1"}' | tee "$P"/set.{Metadata,DescribeCluster}
    acl "$ACLS/Topic/new" Allow:100001 'Deny:*:Write'
    run -1 review
    acl "$ACLS/Topic/new" Allow:sa-1
    run -2 review
    says 'User:sa-1 under a number'
}

@test "--run says nothing about the files that its command does not open" {
    start_proxy
    lack_cluster_permissions
    echo 31 | tee "$P"/error.Describe{Acls,ClientQuotas}
    run -0 "$KAFKAFS" --run "$C" -- sh -c 'cat .state/settled >/dev/null; grep -q "EACCES /kafka-acl" .state/errors'
    is "$output" ''
}
