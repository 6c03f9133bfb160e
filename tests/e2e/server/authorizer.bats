# Hosted brokers with an authorizer. tests/live compares each kind of request with Kafka's AclAuthorizer.
# bats file_tags=asan
load ../../lib/mount
load ../../lib/wire

setup() {
    new_cluster "${AUTHORIZER[0]}"
}

# start [KEY=VALUE...]: mounts the cluster with these settings added, and with the topics mine and other.
start() {
    printf '%s\n' "$@" | tee -a "$C"/*.properties
    start_kafkafs
    topic mine '{"0":[1]}'
    topic other '{"0":[1]}'
    mkdir -p "$M/kafka-acl/"{Topic,Cluster} "$M/kafka-acl-extended/prefixed/Topic"
    settle
}

# listed [BROKER]: the topics that a client without a login sees.
listed() {
    wire "print(*sorted(t['Name'] for t in connect(${1-1}).ask('Metadata', 12, Topics=None)['Topics']))"
}

delete() {
    wire "print(*outcome(connect(), 'DeleteTopics', 5, TopicNames='$*'.split(), TimeoutMs=20000))"
}

@test "an ACL counts on every broker as soon as it is written or removed, and after a restart" {
    start
    is "$(listed)" ''
    echo 'Allow Read * User:ANONYMOUS' >>"$M/kafka-acl/Topic/mine"
    is "$(listed) $(listed 2)" 'mine mine'
    echo 'Allow Describe 127.0.0.1 User:*' >>"$M/kafka-acl-extended/prefixed/Topic/ot"
    echo 'Deny All 10.0.0.1 User:*' >>"$M/kafka-acl/Topic/other"
    is "$(listed)" 'mine other'
    rm "$M/kafka-acl/Topic/mine"
    is "$(listed)" other
    stop_kafkafs
    start_kafkafs
    is "$(listed)" other
}

@test "a denial changes nothing, its line names the Deny, and the mount is not checked" {
    start allow.everyone.if.no.acl.found=TRUE
    printf '%s\n' 'Allow All * User:*' 'Deny Delete * User:*' | cat >>"$M/kafka-acl-extended/prefixed/Topic/mi"
    is "$(delete mine other)" '29 0'
    settle
    gone other
    [ -d "$D/1/mine-0" ]
    grep ' User:ANONYMOUS DeleteTopics TOPIC_AUTHORIZATION_FAILED topic=mine topic=other denied=Delete:Topic:mine deny=kafka-acl-extended/prefixed/Topic/mi$' \
        "$M/.state/requests"
    delete_topic mine
    settle
    gone mine
}

@test "an ACL for somebody else ends allow.everyone.if.no.acl.found for its resource" {
    start allow.everyone.if.no.acl.found=true
    is "$(listed)" 'mine other'
    echo 'Allow Write * User:app' >>"$M/kafka-acl/Topic/other"
    is "$(listed)" mine
    grep ' Metadata ok denied=Describe:Topic:other$' "$M/.state/requests"
}

@test "each broker has its own authorizer and super users" {
    sed -i /authorizer/d "$C/server-3.properties"
    echo 'super.users=User:root; User:ANONYMOUS' >>"$C/server-2.properties"
    start
    echo 'Deny All * User:*' >>"$M/kafka-acl/Topic/*"
    is "$(listed 1),$(listed 2),$(listed 3)" ',mine other,mine other'
}

@test "a request that needs an operation on the cluster reveals and changes nothing without it" {
    start
    echo 'Allow Read * User:secret' >>"$M/kafka-acl/Topic/mine"
    wire '
b = connect()
r = b.ask("DescribeAcls", 3, ResourceTypeFilter=1, ResourceNameFilter=None, PatternTypeFilter=1, PrincipalFilter=None, HostFilter=None,
          Operation=1, PermissionType=1)
assert (r["ErrorCode"], r["Resources"]) == (31, []), r
assert [b.ask("DescribeLogDirs", version, Topics=None)["Results"] for version in (2, 4)] == [[], []]
acl = dict(ResourceType=4, ResourceName="kafka-cluster", Principal="User:ANONYMOUS", Host="*", Operation=2, PermissionType=3)
assert outcome(b, "CreateAcls", 3, Creations=[acl, acl]) == [31, 31]
assert os.listdir(M / "kafka-acl/Cluster") == []
(M / "kafka-acl/Cluster/kafka-cluster").open("a").write("Allow Alter * User:ANONYMOUS\n")
assert outcome(b, "CreateAcls", 3, Creations=[acl]) == [0]'
}

@test "in a clone, a client without a login is a super user unless the file names others" {
    echo super.users=User:root >>"$C/server-2.properties"
    start
    stop_kafkafs
    "$KAFKAFS" --clone "$C" "$W/clone"
    mv "$C" "$W/original"
    mv "$W/clone" "$C"
    use_free_ports "$C"
    echo super.users=User:root >>"$C/server-3.properties"
    start_kafkafs
    is "$(listed 1),$(listed 2),$(listed 3)" 'mine other,mine other,' # The original's super users are left out.
    remount_with
    is "$(listed 2),$(listed 3)" 'mine other,'
}

@test "with -o guard, the first ACL is said to have no effect only if the brokers have no authorizer" {
    local warned=()
    for class in '' kafka.security.authorizer.AclAuthorizer; do
        rm -rf "$C/metadata" "${D:?}"/*/*
        echo "authorizer.class.name=$class" | tee -a "$C"/*.properties
        start_kafkafs -o guard
        mkdir -p "$M/kafka-acl/Topic"
        echo 'Allow Read * User:app' >>"$M/kafka-acl/Topic/mine"
        warned+=("$(grep -c 'no broker watches' "$M/.state/errors" || true)")
        stop_kafkafs
    done
    is "${warned[*]}" '1 0'
}
