# How old a config, quota or ACL file on kafka:// can be. H is a hosted cluster, which also plays the other clients.
# bats file_tags=early,tsan
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster "${AUTHORIZER[@]}"
    start_hosted -o notify
    M=$H topic orders '{"0":[1,2]}'
    other 'echo segment.ms=900000 >config/topics/orders'
    start_proxy
}

# other COMMAND: another client's change.
other() { (cd "$H" && eval "$1" && cat .state/settled >/dev/null); }
mounted() {
    start_kafkafs -o "$1"
    cd "$M" || return
}
# With refresh=0.5, each file is polled every three seconds. Only time makes a copy older than the interval.
outlast_interval() { sleep 0.6; }
sent() { grep -cx "$1" "$P/requests" || true; }
logged() { grep -c "$1" "$M/.state/errors" || true; }
# in_time ROUND: calls the function with the numbers 1, 2 and so on, until the mount has warned of no stale copy during a
# call. The manual promises a fresh value only if the cluster responds within two seconds, and on a busy machine it may not.
# The function must print its findings, which are then in FOUND. A test fails if too many of its rounds are late, because
# a mount that warns instead of waiting would otherwise pass.
LATE_ROUNDS=0 MAX_LATE_ROUNDS=2
in_time() {
    local round warnings
    for ((round = 1; LATE_ROUNDS <= MAX_LATE_ROUNDS; round++)); do
        warnings=$(logged 'may be stale')
        FOUND=$("$1" "$round")
        [ "$(logged 'may be stale')" != "$warnings" ] || return 0
        LATE_ROUNDS=$((LATE_ROUNDS + 1))
        settle
    done
    fail "$LATE_ROUNDS rounds of this test got stale copies: $(<"$M/.state/errors")"
}
many_topics() {
    seq "$1" | jq -sc '{topics: map({key: "t\(.)", value: {partitions: 1, replication_factor: 1, config: {"flush.ms": "7"}}})
        | from_entries}' >"$H/.state/admin/create_topics"
    other true
}

@test "each kind of file shows another client's change after one interval" {
    local value
    change() {
        other "echo segment.ms=$1 >config/topics/orders; echo log.segment.bytes=$1 | tee config/brokers/2 >config/brokers/\<default\>
            echo producer_byte_rate=$1 | tee config/clients/app >config/users/anna/.data
            echo 'Allow Read * User:u$1' >>kafka-acl/Topic/orders"
    }
    other 'mkdir -p config/users/anna kafka-acl/Topic'
    change 1000000
    mounted refresh=0.5
    stale_files() {
        change $((value + $1)) >/dev/null
        outlast_interval
        grep -L $((value + $1)) config/{topics/orders,brokers/{2,\<default\>},clients/app,users/anna/.data} kafka-acl/Topic/orders 2>&1 || true
    }
    for value in 2000000 3000000 4000000; do
        in_time stale_files
        is "$FOUND" '' 'stale files'
    done
}

@test "fstat after the open has the new size" {
    local key
    mounted refresh=0.5
    size_and_content() {
        other "echo $key=7$1 >>config/topics/orders"
        outlast_interval
        python3 -c 'import os, sys
os.stat("config/topics/orders")
with open("config/topics/orders", "rb") as f:
    size, data = os.fstat(f.fileno()).st_size, f.read()
print(size == len(data), sys.argv[1].encode() in data)' "\"$key\":\"7$1\""
    }
    for key in flush.ms flush.messages; do
        in_time size_and_content
        is "$FOUND" 'True True'
    done
}

# walk ROUND: changes three topics. Prints the files in which grep -r finds that, a comma, and the number of its requests.
walk() {
    local before
    other "echo flush.ms=8$1 | tee config/topics/t{1,40,79} >/dev/null"
    outlast_interval
    before=$(sent DescribeConfigs)
    echo "$(grep -rl "\"flush.ms\":\"8$1\"" config/topics | sort | xargs),$(($(sent DescribeConfigs) - before))"
}

@test "a walk shares its requests, and sees every change" {
    many_topics 80
    mounted refresh=0.5
    outlast_interval # The first poll would bring the changes.
    in_time walk
    is "${FOUND%,*}" 'config/topics/t1 config/topics/t40 config/topics/t79'
    # On a busy machine, polls and further intervals add some requests.
    [ "${FOUND#*,}" -lt 40 ]
}

# bats test_tags=slow
@test "control: a late response makes a walk stale, and the next round is judged" {
    many_topics 80
    mounted refresh=0.5
    late_once() {
        [ "$1" != 1 ] || pause "$PROXY"
        walk "$1" | tee -a "$W/rounds"
        kill -CONT "$PROXY"
    }
    in_time late_once
    [[ $(head -n 1 "$W/rounds") == ,* ]]
    is "${FOUND%,*}" 'config/topics/t1 config/topics/t40 config/topics/t79'
}

@test "control: a test fails if two of every three rounds are stale" {
    mounted refresh=0.5
    : >"$W/warnings"
    logged() { wc -l <"$W/warnings"; }
    mostly_stale() { [ "$1" = 3 ] || echo stale >>"$W/warnings"; }
    in_time mostly_stale
    refused '3 rounds of this test got stale copies' in_time mostly_stale
}

@test "a recent copy, or one of a mount that does not poll, needs no request" {
    local interval before
    for interval in 86400 0; do
        mounted refresh=$interval
        before=$(wc -l <"$P/requests")
        grep -r 900000 config/topics config/brokers kafka-acl
        is "$(wc -l <"$P/requests")" "$before"
        cd /
        stop_kafkafs
    done
}

@test "a cluster that does not respond: the copy comes with one warning, after one wait" {
    many_topics 30
    mounted write,refresh=0.5
    pause "$PROXY"
    other 'echo segment.ms=900001 >config/topics/orders'
    outlast_interval
    stat config/topics/orders
    (exec 9<>config/topics/orders)
    is "$(logged stale)" 0
    # Two seconds for each file would outlast the 18 for which the tree is shown without a connection.
    is "$(grep -r version config/topics | wc -l)" 31
    is "$(logged 'WARN /config/topics/.*: this copy is [0-9]* s old and may be stale: the cluster does not respond')" 1
    grep 900000 config/topics/orders
    is "$(logged 'may be stale')" 2 'warnings of two commands'
    resume
    settle
    change_again() {
        other "echo segment.ms=80000$1 >config/topics/orders"
        outlast_interval
        grep -c "80000$1" config/topics/orders || true
    }
    in_time change_again
    is "$FOUND" 1
}

# opens FILE PATTERN: the content of the file, or the error of its open, matches.
opens() {
    local file=$1
    content() { grep . "$file" 2>&1 || true; }
    in_time content
    # shellcheck disable=SC2053
    [[ $FOUND == $2 ]] || fail "$file: got '$FOUND', want '$2'"
}

@test "a file that has gone, or may no longer be read, fails to open" {
    other 'echo producer_byte_rate=5 | tee config/clients/app >config/clients/kept'
    mounted refresh=0.5
    cat config/clients/app config/topics/orders
    other 'echo -producer_byte_rate >>config/clients/app'
    echo 29 >"$P/error.DescribeConfigs"
    outlast_interval
    opens config/clients/app "*$ENOENT"
    opens config/topics/orders "*$EACCES"
    rm "$P/error.DescribeConfigs"
    outlast_interval
    # The file has mode 000 now, so the kernel refuses an ordinary user until the next poll.
    [ "$EUID" = 0 ] || until_says '-r*' stat -c %A config/topics/orders
    opens config/topics/orders '*900000*'
    other 'mkdir admin/delete_topics/orders'
    outlast_interval
    opens config/topics/orders "*$ENOENT"
}

# ---- replacing a file that another client has changed ----

@test "sed -i warns of each key that it reverts, and the warning's command restores it" {
    other 'echo flush.messages=5 >>config/topics/orders'
    mounted write,refresh=0
    other 'printf "%s\n" flush.ms=7 -flush.messages segment.ms=900001 >>config/topics/orders'
    sed -i 's/"900000"/"900002"/' config/topics/orders
    is "$(logged reverts)" 2
    grep 'reverts flush.ms, which another client has changed since the file was last read' .state/errors
    grep 'reverts flush.messages, which another client has removed' .state/errors
    eval "$(sed -n 's/.*To restore that change: //p' .state/errors)"
    is "$(jq -cS .config "$H/config/topics/orders")" '{"flush.ms":"7","segment.ms":"900002"}'
}

@test "so does a saved copy, although a poll has brought the change meanwhile" {
    other 'echo producer_byte_rate=5 >config/clients/app'
    mounted write,refresh=0
    cp config/clients/app "$W/saved"
    other 'echo consumer_byte_rate=6 >>config/clients/app'
    settle
    echo request_percentage=7 >>config/clients/app
    cat "$W/saved" >config/clients/app
    is "$(logged reverts) $(logged 'reverts consumer_byte_rate')" '1 1'
}

@test "so does vim, which reads the file again for its backup" {
    mounted write,refresh=0.5
    cat >"$W/meanwhile" <<END
cd "$H" && echo flush.ms=7 >>config/topics/orders && cat .state/settled && sleep 0.6
END
    # If a poll has brought the change, vim asks whether to write.
    vim -u NONE -N -es -i NONE -c 'set backupskip=' -c "call system('sh $W/meanwhile')" -c s/900000/900002/ -c wq -c cq \
        config/topics/orders <<<y
    is "$(logged 'reverts flush.ms') $(jq -c .config "$H/config/topics/orders")" '1 {"segment.ms":"900002"}'
}

@test "no warning for the mount's own change, or for an appended line" {
    mounted write,refresh=0
    cat config/topics/orders
    echo flush.messages=5 >>config/topics/orders
    echo segment.ms=900000 >config/topics/orders
    other 'echo segment.ms=900001 >>config/topics/orders'
    echo segment.ms=900000 >>config/topics/orders
    is "$(logged reverts) $(jq -c .config "$H/config/topics/orders")" '0 {"segment.ms":"900000"}'
}
