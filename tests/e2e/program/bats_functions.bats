# The functions of the bats library that take a mount. bats_library.bats tests the library in a bats of its own.
bats_require_minimum_version 1.5.0

setup() {
    export KAFKAFS=${KAFKAFS:-$BATS_TEST_DIRNAME/../../../build/kafkafs}
    BATS_LIB_PATH=$BATS_TEST_DIRNAME/../../../controller/program/bats bats_load_library kafkafs
}
teardown() {
    kafkafs_stop
}

@test "kafkafs_errors and kafkafs_settle take another mount" {
    kafkafs_start --brokers=1
    local first=$KAFKAFS_MOUNT
    run -1 mkdir "$first/brokers/topics/no topic"
    [[ $(kafkafs_errors) == *'EINVAL /brokers/topics/no'* ]]
    kafkafs_start --brokers=1
    [[ $(kafkafs_errors) != *EINVAL* ]]
    [[ $(kafkafs_errors "$first") == *'EINVAL /brokers/topics/no'* ]]
    kafkafs_settle "$first"
    run -1 kafkafs_settle "$BATS_TEST_TMPDIR"
}

# as NAME ARGUMENT...: runs kafkafs with that user's login.
as() {
    "$KAFKAFS" --command-config="$KAFKAFS_LOGINS/$1.properties" "${@:2}"
}

@test "kafkafs_stop prints the faults and the last failed requests" {
    kafkafs_start --brokers=1
    echo 'Metadata error=TOPIC_AUTHORIZATION_FAILED client=tool' >>"$KAFKAFS_MOUNT/.state/faults"
    for topic in t{1..21}; do
        kcat -L -b "$KAFKAFS_BOOTSTRAP" -X client.id=tool -t "$topic" >/dev/null
    done
    kafkafs_stop >"$BATS_TEST_TMPDIR/said"
    run -0 cat "$BATS_TEST_TMPDIR/said"
    [[ $output == *'/faults'*'client=tool # hits '*'/requests'*'topic=t21 '* && $output != *' ok '* ]]
    [ "$(grep -c ' Metadata TOPIC_AUTHORIZATION_FAILED ' <<<"$output")" = 20 ]
}

@test "each user has a private login, which still works after the brokers restart" {
    kafkafs_start --brokers=2 --user=a --user=7b.c@d --user=a --user=boss super.users=User:boss
    cd "$KAFKAFS_MOUNT"
    [ "$(stat -c %a "$KAFKAFS_LOGINS"{,/*} "$KAFKAFS_CLUSTER"/*.properties | xargs)" = '700 600 600 600 600 600' ]
    mkdir -p brokers/topics/{a,b}/partitions/0 kafka-acl/Topic
    echo 'Allow Describe * User:a' >>kafka-acl/Topic/a
    echo 'Allow Describe * User:7b.c@d' >>kafka-acl/Topic/b
    rm brokers/ids/{1,2}
    touch brokers/ids/2 brokers/ids/1
    [ "$(as a --cat kafka:// brokers/topics)" = a ]
    [ "$(as 7b.c@d --cat kafka:// brokers/topics)" = b ]
    [ "$(as boss --cat kafka:// brokers/topics | xargs)" = 'a b' ]
    [ "$("$KAFKAFS" --cat "kafka://$KAFKAFS_BOOTSTRAP" brokers/topics | xargs)" = 'a b' ]
    [ -z "$(<.state/errors)" ]
    cd /
    kafkafs_start --brokers=1
    [ ! -v KAFKAFS_LOGINS ]
}

@test "a clone of a cluster or of a dump has users too" {
    kafkafs_start --brokers=1 --user=old
    mkdir -p "$KAFKAFS_MOUNT"/{brokers/topics/{a,b}/partitions/0,kafka-acl/Topic}
    echo 'Allow Describe * User:app' >>"$KAFKAFS_MOUNT/kafka-acl/Topic/a"
    "$KAFKAFS" --dump "$KAFKAFS_CLUSTER" >"$BATS_TEST_TMPDIR/dump"
    for source in "kafka://$KAFKAFS_BOOTSTRAP" "$KAFKAFS_CLUSTER" "$BATS_TEST_TMPDIR/dump"; do
        kafkafs_start --clone="$source" --user=app --wait=none -- -o guard
        [ "$(ls "$KAFKAFS_LOGINS")" = app.properties ]
        [ "$(as app --cat kafka:// brokers/topics)" = a ]
        [ "$("$KAFKAFS" --cat "kafka://$KAFKAFS_BOOTSTRAP" brokers/topics | xargs)" = 'a b' ]
    done
}

@test "kafkafs_start refuses a user who could not log in, or would be the super user" {
    for name in '' ../x .a 'a b' 'a"b' 'a;b' $'a\nb' User:a é '*'; do
        run -2 kafkafs_start --user="$name"
        [[ $output == *'a name has 1 to 200 of'* ]]
    done
    run -2 kafkafs_start --user=ANONYMOUS
    [[ $output == *'is the super user'* ]]
    run -2 kafkafs_start --user=a -- -o listen=none
    [[ $output == *'--user needs a port'* ]]
    kafkafs_start --user=a listeners=PLAINTEXT://127.0.0.1:0 2>"$BATS_TEST_TMPDIR/said" || grep 'remove the setting listeners' "$BATS_TEST_TMPDIR/said"
    [ ! -v KAFKAFS_LOGINS ]
}
