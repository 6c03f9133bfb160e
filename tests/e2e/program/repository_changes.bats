# The lines of --diff, and --apply. tests/live/repository.py lets real clients judge, and unit/program/repository tests the order.
# bats file_tags=early,tsan
load ../../lib/mount
load ../../lib/proxy
load ../../lib/repository
load ../../lib/terminal

setup() { start_repository; }
teardown() {
    local status=0
    [ ! -S "$W/tmux" ] || close_terminal
    end_cluster || status=1
    [ -z "${PROXY-}" ] || kill "$PROXY"
    return $status
}
entries() { cut -d' ' -f2,5 "$H/.state/tables/acls" | sed 's/ User//' | sort | paste -sd' '; }
commit() { mkdir "$H/.state/groups/$1" && echo "$2 0 0" >>"$H/.state/groups/$1/offsets"; }

@test "each kind of harm is risky, and those lines come first" {
    local name
    for name in compact full idle longer minimum read stray; do
        topic $name '{"0":[1]}'
        echo "$name 0 0 0 -" >"$H/.state/topics/$name/offsets"
    done
    topic mixed '{"0":[1],"1":[1,2]}'
    echo 'orders * 0 0 -' >"$H/.state/topics/orders/offsets"
    echo 'full 0 0 50 -' >"$H/.state/topics/full/offsets"
    commit billing read
    save
    edit '.compact.config["cleanup.policy"] = "compact" | .full.config["retention.ms"] = 1 | (.idle, .read, .new).partitions = 2
        | .longer.config["retention.ms"] = -1 | .minimum.config["min.insync.replicas"] = 2 | .orders.config = {} | del(.stray)
        | .weak = .minimum'
    put "$QUOTAS/clients/app" consumer_byte_rate=1000
    put "$QUOTAS/ips/10.0.0.1" connection_creation_rate=5
    rm "$ACLS/Topic/orders"
    unchanged run -1 review
    is "$(kinds)" "$(printf '%s\n' 'risky '{brokers/topics/{compact,full,minimum,orders,read,weak},config/clients/app,kafka-acl/Topic/orders} \
        'change '{brokers/topics/{idle,longer,new},config/ips/10.0.0.1} 'manual brokers/topics/'{mixed,stray} | paste -sd,)"
    output=$(<changes) says '50 of 50 messages*protected key retention.ms*group billing*opens the resource'
    apply
    diff <(grep -v ^manual changes | cut -d: -f1 | sort) <(cut -d: -f1 applied | sort)
    run -1 review
    is "$(kinds)" 'manual brokers/topics/mixed,manual brokers/topics/stray'
}

@test "a compacted internal topic gets a cleanup.policy with delete only with -o noguard" {
    echo '{"partitions":1,"config":{"cleanup.policy":"compact"}}' >"$H/brokers/topics/__transaction_state"
    for config in '{}' '{"cleanup.policy":"delete"}'; do
        edit ".__transaction_state = {partitions: 1, config: $config}"
        run -2 on_repository --apply -f
        says 'It must stay compact'
    done
    grep compact "$H/config/topics/__transaction_state"
    review -o noguard || [ $? = 1 ]
    apply -f -o noguard
    grep delete "$H/config/topics/__transaction_state"
}

@test "a new file's ending .json gets a warning, because it is part of Kafka's name" {
    acl "$ACLS/Topic/orders.json" Deny:bert
    acl "$ACLS/Topic/json" Deny:bert
    put "$QUOTAS/clients/app.json" producer_byte_rate=7000
    run -1 review
    is "$(kinds <(grep -F 'the ending .json' changes))" 'risky kafka-acl/Topic/orders.json,change config/clients/app.json'
    apply
    acl "$ACLS/Topic/orders.json" Deny:eve
    run -1 review
    run -1 grep -F 'the ending .json' changes
}

# bats test_tags=slow
@test "--expect takes only exactly the reviewed changes" {
    edit_everything
    edit '.orders.partitions = 3'
    run -1 review
    cp changes reviewed
    unchanged run -1 on_repository --apply
    says 'no terminal'
    for part in 1d '/new/d' '1s/^risky/change/' '1{p;s/ / 0/}' d; do
        sed "$part" reviewed >changes
        unchanged run -1 apply
    done
    sed 's/: .*/: other words\r/' reviewed | tac >changes
    R=older save
    R=older unchanged run -1 apply
    says 'expected, but not found'
    echo producer_byte_rate=8000 >>"$H/config/clients/app"
    unchanged run -1 apply
    says 'not expected: change * config/clients/app: *8000'
    echo producer_byte_rate=9000 >>"$H/config/clients/app"
    commit late orders
    unchanged run -1 apply
    says 'not risky at the review: risky * brokers/topics/orders'
    rmdir "$H/.state/groups/late"
    start_proxy
    echo '{"ClusterId":"another"}' | tee "$P"/set.{Metadata,DescribeCluster}
    unchanged run -1 apply
    rm "$P"/set.*
    apply
    unchanged apply
    review
}

@test "each field that changes after the review is noticed, before the change is made and afterwards" {
    local file script
    edit '.new = {partitions: 2, replication_factor: 2, config: {"flush.ms": "9"}}'
    acl "$ACLS/Topic/orders" Allow:{anna,bert} Deny:eve
    put "$QUOTAS/clients/app" producer_byte_rate=7000
    run -1 review
    cp -r "$R" reviewed
    while read -r file script; do
        rm -r "$R" && cp -r reviewed "$R"
        sed -i "$script" "$R/$file"
        run -1 cmp -s "$R/$file" "reviewed/$file"
        unchanged run -1 apply
        says 'not expected'
    done <<'END'
topics.json /"new"/,$s/"partitions": 2/"partitions": 3/
topics.json /"new"/,$s/"replication_factor": 2/"replication_factor": 1/
topics.json /"new"/,${/replication_factor/d}
topics.json s/"9"/"8"/
topics.json s/flush.ms/flush.messages/
access/config/clients/app s/7000/7001/
access/config/clients/app s/$/\nconsumer_byte_rate=7000/
access/kafka-acl/Topic/orders s/bert/otto/
access/kafka-acl/Topic/orders s/bert","permissionType":"Allow/bert","permissionType":"Deny/
access/kafka-acl/Topic/orders s/\(bert[^}]*\)Read/\1Write/
access/kafka-acl/Topic/orders s/\(bert[^}]*\)\*/\110.0.0.1/
END
    rm -r "$R" && cp -r reviewed "$R"
    edit '.new.replication_factor = 1'
    on_repository --diff >other || [ $? = 1 ]
    on_repository --apply --expect=other
    run -1 apply
    says 'expected, but not found: * brokers/topics/new'
}

@test "a change counts as made only if the cluster has its value" {
    edit '.orders.config = {}'
    run -1 review
    edit 'del(.orders)'
    run -1 apply
    says 'expected, but not found'
    start_proxy
    echo 'own orders' >"$P/spoil.DescribeConfigs"
    run -1 apply
    rm "$P/spoil.DescribeConfigs" "$H/config/topics/orders"
    apply
    rm "$R/topics.json"
    run -1 apply
}

@test "a new or lower default quota is risky, and a higher one is not" {
    local file
    for file in 'users/<default>/.data' 'clients/<default>' 'users/anna/clients/<default>' users/bert/.data; do
        put "$QUOTAS/$file" producer_byte_rate=5000
    done
    run -1 review
    is "$(kinds | sed 's, config/, ,g')" 'risky clients/<default>,risky users/<default>/.data,risky users/anna/clients/<default>,change users/bert/.data'
    apply
    put "$QUOTAS/users/<default>/.data" producer_byte_rate=10000
    put "$QUOTAS/clients/<default>" producer_byte_rate=900
    put "$QUOTAS/users/anna/clients/<default>" 'producer_byte_rate=6000\nconsumer_byte_rate=9000'
    run -1 review
    is "$(kinds | sed 's, config/, ,g')" 'risky clients/<default>,risky users/anna/clients/<default>,change users/<default>/.data'
}

@test "while a move changes the replication factor, the old and the new one are both right" {
    local partitions factor
    topic moved '{"0":[1],"1":[1]}'
    save
    rm "$H/brokers/ids/2"
    for partitions in 1 '0, 1'; do
        jq -n "{version: 1, partitions: [{topic: \"moved\", partition: ($partitions), replicas: [1, 2]}]}" >"$H/admin/reassign_partitions"
        for factor in 1 2; do
            edit ".moved.replication_factor = $factor"
            review
        done
        edit '.moved.replication_factor = 3'
        run -2 review
        rm "$H/admin/reassign_partitions"
    done
    edit '.moved.replication_factor = 2'
    run -2 review
}

@test "only what can lock out the brokers or the administrator needs -o noguard" {
    local status list
    while read -r status list; do
        # shellcheck disable=SC2086 # Each word is an entry.
        acl "$ACLS/Cluster/kafka-cluster" $list
        run "-$status" review
        run -1 review -o noguard
        if [ "$status" = 2 ]; then unchanged run -2 apply; fi
        apply -o noguard
    done <<'END'
1 Allow:a:Describe
1 Allow:a:All Allow:b:ClusterAction Deny:c:Create
2 Allow:a:All Allow:b:ClusterAction Deny:c:Alter
1 Allow:a:All Allow:b:ClusterAction
2 Allow:a:All
2
END
}

@test "the undo script takes back what is harmless, and the log has each step" {
    edit_everything
    acl "$ACLS/Topic/orders" Allow:{anna,bert} Deny:eve
    R=before save
    run -1 review
    run -0 apply -f
    says "user $UID changed /kafka-acl/Topic/orders*changed /.state/admin/topics (new)*changed /config/clients/app"
    is "$(find state -type f | wc -l)" 1
    run -1 sh -c "$(sed -n 's/.*To undo that: //p' <<<"$output")"
    R=before run -1 review
    is "$(kinds)" 'manual brokers/topics/new'
}

# The proxy passes each request on, so its errors and hangups come after the change was made.
# bats test_tags=slow
@test "a failure stops all later steps, says what is known, and a new review shows the rest" {
    start_proxy
    edit_everything
    fails() {
        run -1 review
        echo "$2" >"$P/$1"
        run -2 apply
        rm -f "$P"/{error,hangup,then}.*
    }
    fails error.CreateAcls 42
    says 'INVALID_REQUEST*not applied*0 of 4 changes'
    is "$(entries)" 'Allow:anna Deny:eve Deny:mallory'
    fails then.CreateTopics hangup
    says 'kafka-acl/Topic/orders: applied in part*brokers/topics/new: the outcome is unknown*not applied (for *config/clients/app)'
    is "$(entries)" 'Allow:anna Allow:bert Deny:eve Deny:mallory'
    fails hangup.DeleteAcls ''
    says 'kafka-acl/Topic/orders: the outcome is unknown*of 1 of 3 changes is unknown; 2 are known'
    is "$(kinds applied) $(entries)" 'change brokers/topics/orders,change config/clients/app Allow:bert Deny:eve Deny:mallory'
    run -1 review
    apply
    is "$(entries)" 'Allow:bert Deny:mallory'
}

# bats test_tags=slow
@test "no Allow follows a Deny that the brokers do not show, and a value that stays different is no success" {
    start_proxy
    echo '{"Host":"10.0.0.1"}' >"$P/set.DescribeAcls"
    save
    acl "$ACLS/Topic/new" Deny:bert Allow:all
    run -1 review
    run -2 apply
    says 'does not show'
    is "$(entries)" 'Allow:anna Deny:bert Deny:eve'
    echo '{"Value":9000}' >"$P/set.DescribeClientQuotas"
    save
    put "$QUOTAS/clients/app" producer_byte_rate=7000
    run -1 review
    run -2 apply
    says 'config/clients/app: this still differs'
}

during_first_request() {
    start_proxy
    edit_everything
    run -1 review
    during CreateAcls "$@"
}

@test "another client's change during the run is not overwritten" {
    during_first_request put "$H/config/topics/orders" 'retention.ms=-1\nflush.ms=5'
    says 'brokers/topics/orders: another client has changed this'
    is "$status $(field "$H/config/topics/orders" '.config["flush.ms"]')" '2 5'
}

@test "another client's quota is not overwritten, although it was set after the topics were compared" {
    start_proxy
    edit '.orders.config["flush.ms"] = 9'
    acl "$ACLS/Topic/orders" Allow:anna
    put "$QUOTAS/clients/app" producer_byte_rate=7000
    run -1 review
    during IncrementalAlterConfigs put "$H/config/clients/app" producer_byte_rate=8000
    says 'config/clients/app: another client has changed this'
    is "$status $(kinds applied)" '2 change brokers/topics/orders'
    is "$(field "$H/config/clients/app" .config.producer_byte_rate) $(entries)" '8000 Allow:anna Deny:eve'
}

@test "a signal ends the run after its request, with a report" {
    interrupt() { kill "$APPLY" && until_says '*interrupted*' cat errors; }
    during_first_request interrupt
    says 'kafka-acl/Topic/orders: applied in part*the cluster was changed'
    is "$status $(entries)" '2 Allow:anna Deny:eve Deny:mallory'
}

@test "at a terminal it asks once, and a yes holds only for what was shown" {
    edit_everything
    edit '.orders.partitions = 3'
    open_terminal
    ask() { enter "\"\$KAFKAFS\" --apply $C $R" && asked "$1"; }
    ask 1
    enter n
    sees $'nothing was changed\nouter 1>'
    ask 2
    press C-c
    sees $'^C\nkafkafs: nothing was changed\nouter 1>'
    ask 3
    commit late orders
    enter y
    sees $'not those of the question\nouter 1>'
    is "$(entries)" 'Allow:anna Deny:eve'
    ask 4
    enter y
    sees 'outer 0>'
    review
}

@test "more partitions name the Kafka Streams applications that read the topic, on every path" {
    local warning='Kafka Streams reads orders, as counter, mapper.' command
    topic counter-totals-changelog '{"0":[1]}'
    for group in billing counter mapper; do commit $group orders; done
    echo 'm mapper-1-StreamThread-1-consumer host orders-0' >"$H/.state/groups/mapper/members"
    edit '.orders.partitions = 9'
    run -1 review
    grep -F "$warning" changes
    run -0 mkdir "$H/brokers/topics/orders/partitions/2"
    reason "$warning"
    for command in 'mkdir brokers/topics/orders/partitions/3' "cp $W/$R/topics.json .state/admin/topics"; do
        run -0 "$KAFKAFS" -o write --run "$C" -- bash -c "$command"
        says "$warning"
    done
}

# bats test_tags=slow
@test "without a changelog topic, only a reviewed write or a user with hidden topics reads the groups" {
    commit mapper orders
    echo 'm mapper-1-StreamThread-1-consumer host orders-0' >"$H/.state/groups/mapper/members"
    start_proxy
    grow() { run -0 "$KAFKAFS" -o "$1" --run "$C" -- mkdir "brokers/topics/orders/partitions/$2"; }
    grow write 2
    run -1 grep Groups "$P/requests"
    grow confirm 3
    says 'Kafka Streams reads orders, as mapper'
    echo '_kafkafs-access-probe 29' >"$P/hide.Metadata"
    grow write 4
    says 'Kafka Streams reads orders, as mapper'
}

# apply_while_denied [CONDITION]: the brokers deny DescribeAcls from the moment at which they have stored the new Deny.
apply_while_denied() {
    local pid
    review || true
    echo 'CreateAcls hold applied' >"$H/.state/faults"
    apply 2>reasons 3>&- &
    pid=$!
    until_says '* # hits 1' cat "$H/.state/faults"
    echo "DescribeAcls error=CLUSTER_AUTHORIZATION_FAILED ${1-}" >"$H/.state/faults"
    status=0
    wait $pid || status=$?
}

# bats test_tags=slow
@test "--apply outlasts the denial of a broker that has applied only a part of the ACLs, but not a lasting one" {
    acl "$ACLS/Topic/orders" Allow:anna Allow:bert Deny:eve Deny:mallory
    apply_while_denied count=2
    is "$status $(sed 's/.* # //' "$H/.state/faults")" '0 hits 2'
    acl "$ACLS/Topic/orders" Allow:anna Allow:bert Allow:carl Deny:eve Deny:mallory Deny:trudy
    apply_while_denied
    is "$status" 2
    grep 'does not show.*CLUSTER_AUTHORIZATION_FAILED' reasons
}
