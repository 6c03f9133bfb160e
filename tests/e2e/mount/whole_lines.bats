# A line is read whole, or refused. One table has every file of lines, and each test tries a form of input on all rows.
# bats file_tags=slow
# shellcheck disable=SC2016 # the scripts are evaluated later
load ../../lib/mount
load ../../lib/proxy
load ../../lib/held
load ../../lib/repository

# Each row is FILE|SOURCES|LINE, and its line changes something. `all` includes kafka://. The extra word goes in place of
# the @, or else at the end. A principal is the rest of its line, because a certificate's name has spaces.
ROWS=(
    'config/topics/t|all|retention.ms=86400000'
    'config/topics/t|all|-flush.ms'
    'config/topics/t|all|cleanup.policy=compact,delete'
    'config/brokers/<default>|hosted|log.cleaner.threads=2'
    'config/clients/app|all|producer_byte_rate=5000000'
    'config/ips/10.0.0.1|all|connection_creation_rate=100'
    'config/users/anna/.data|all|request_percentage=50'
    'config/users/anna/.data|all|SCRAM-SHA-256=[password=secret]'
    'config/users/anna/.data|all|-SCRAM-SHA-256'
    'kafka-acl/Topic/t|all|Allow Read *@ User:app'
    'kafka-acl/Topic/t|all|-Allow Read * User:app'
    '.state/admin/create_topics|all|{"topics":{"new":{"partitions":1}}}'
    '.state/admin/topics|all|{"topics":{"new":{"partitions":2}}}'
    '.state/admin/delete_records|all|t * 7'
    '.state/admin/delete_records|all|t,0,8'
    '.state/admin/throttle|all|50M'
    '.state/admin/max_moves|all|2'
    '.state/groups/g/offsets|all|t 0 10'
    '.state/groups/g/offsets|all|t 0 11 20 9'
    '.state/groups/g/offsets|all|t 0 12 metadata=x'
    '.state/groups/g/offsets|all|g,t,0,13'
    '.state/groups/g/offsets|all|t * latest'
    '.state/groups/g/offsets|all|t 0 none'
    '.state/groups/g/members|hosted|m app /10.0.0.1 t-0'
    '.state/groups/g/members|hosted|m app /10.0.0.1 -'
    '.state/groups/g/members|hosted|none'
    '.state/topics/t/offsets|hosted|t 0 8 30 -'
    '.state/tables/replicas|hosted|t 0 1 5'
    '.state/tables/disks|hosted|1 - 50 1000000'
    '.state/tables/disks|hosted|1 - 60 1000000 logs/1'
    '.state/faults|hosted|DeleteTopics drop topic=t'
    '.state/faults|hosted|-DeleteTopics drop topic=t'
    '.state/faults|hosted|* hold client=app'
    '.state/faults|hosted|none'
    '.state/brokers/3/replication|hosted|paused'
    '.state/brokers/3/deletion|hosted|paused'
    '.state/brokers/3/state|hosted|stopped'
)
# These need an earlier write, so they have a test of their own.
OTHER_FILES=(.state/confirm .state/lost_writes)

setup() {
    new_cluster "${AUTHORIZER[@]}"
}

# begin SOURCE [OPTION...]: H is the hosted cluster, and the working directory is the mount under test.
begin() {
    SOURCE=$1
    if [ "$SOURCE" = hosted ]; then
        H=$M
        start_kafkafs -o notify
    else
        start_hosted -o notify
    fi
    M=$H topic t '{"0":[1,2],"1":[2,1]}'
    mkdir -p "$H"/{.state/groups/g,kafka-acl/Topic,config/users/anna}
    echo flush.ms=9 >>"$H/config/topics/t"
    echo consumer_byte_rate=9000000 >>"$H/config/users/anna/.data"
    echo 't * 3 20 2020-12-01T00:00:00Z' >"$H/.state/topics/t/offsets"
    echo 't * latest' >"$H/.state/groups/g/offsets"
    echo '* - 900000 1000000' >"$H/.state/tables/disks"
    if [ "$SOURCE" != hosted ]; then
        C=kafka://$(<"$H/.state/bootstrap")
        start_kafkafs -o write,noguard,refresh=0
    elif [ $# -gt 1 ]; then
        remount_with "${@:2}"
    fi
    cd "$M" || return
}

# Prints all that a row can change.
everything() {
    cat "$H/.state/settled"
    grep -r '' "$H"/config/{topics,brokers,clients,ips,users} "$M"/.state/admin/{throttle,max_moves} \
        "$H"/.state/{admin/topics,faults,tables/{acls,disks,offsets,replicas},topics/t/offsets,groups/g/members} \
        "$H"/.state/brokers/3/{state,replication,deletion}
}
append() { cat <<<"$2" >>"$1"; }
# changes COMMAND...: it succeeds, and has an effect.
changes() {
    local before
    before=$(everything)
    "$@" || fail "failed: $*: $(reasons)"
    [ "$(everything)" != "$before" ] || fail "no effect: $*"
}
# is_refused COMMAND...: it fails with a reason, and has no effect.
is_refused() {
    local before
    before=$(everything)
    begin_command
    if "$@" 2>/dev/null; then fail "succeeded: $*"; fi
    [[ $(reasons) == *@(EINVAL|ENOENT)* ]] || fail "no reason for $*: $(reasons)"
    is "$(everything)" "$before" "the cluster after $*"
}
# for_rows FUNCTION: calls it with FILE and LINE.
for_rows() {
    local row file sources line
    for row in "${ROWS[@]}"; do
        IFS='|' read -r file sources line <<<"$row"
        if [ "$sources" = all ] || [ "$sources" = "$SOURCE" ]; then "$1" "$file" "$line"; fi
    done
}

with_extra_words() {
    local line=$2 word
    [[ $line == *@* ]] || line+=@
    for word in extra 7; do
        is_refused append "$1" "${line/@/ $word}"
    done
    changes append "$1" "${line/@/}"
}
@test "a word more is refused in every file of a hosted cluster" {
    begin hosted
    for_rows with_extra_words
}
@test "a word more is refused in every file of kafka://" {
    begin kafka
    for_rows with_extra_words
}

@test "every writable file of .state has a row" {
    begin hosted -o confirm,noguard
    is "$(find .state -type f -perm -u+w | sed 's,brokers/[12]/,brokers/3/,' | sort -u)" \
        "$(printf '%s\n' "${ROWS[@]%%|*}" "${OTHER_FILES[@]}" | grep '^\.state' | sort -u)"
}

@test "a word more confirms no write, and clears no lost write" {
    begin hosted -o confirm,noguard
    held '*' 'echo retention.ms=1000 >>config/topics/t'
    refused '' confirm "$ID extra"
    holds "$ID"
    changes confirm "$ID"
    : >brokers/topics/empty
    until_says '*empty*' cat .state/lost_writes
    refused "$EINVAL" append .state/lost_writes 'none extra'
    grep -q empty .state/lost_writes
    append .state/lost_writes none
    is "$(<.state/lost_writes)" ''
}

@test "a word more is refused in the files that commands read" {
    local file line command
    start_repository
    echo '* - 900000 1000000' >"$H/.state/tables/disks"
    while IFS='|' read -r file line command; do
        echo "${line/@/ extra}" >"$file"
        run eval "$command"
        [[ $status -gt 1 && $output == *"${file##*/}"*'line 1'* ]] || fail "$line in $file gave $status: $output"
        echo "${line/@/}" >"$file"
        run eval "$command"
        [ "$status" -le 1 ] || fail "the control $line in $file gave $status: $output"
    done <<END
ignore|disk-full *@|"$KAFKAFS" --status --ignore=ignore "$C"
ignore|group-behind g 26h@|"$KAFKAFS" --status --ignore=ignore "$C"
$R/.kafkafsignore|kafka-acl/Group/*@|review
$QUOTAS/clients/app|producer_byte_rate=9500@|review
$R/topics.json|{"topics":{}}@|review
END
    # The effect after the colon is free text for people.
    mv changes reviewed
    sed 's/: / extra: /' reviewed >changes
    run -2 apply
    says 'line 1: expected KIND ID PATH'
    grep -q 9000 "$H/config/clients/app"
    mv reviewed changes
    apply
    grep -q 9500 "$H/config/clients/app"
}

# copy_in FILE TEXT: appends the text in one write.
copy_in() {
    printf %s "$2" >"$W/text"
    exact_dd bs=64k if="$W/text" >>"$1"
}
without_last_newline() { changes copy_in "$1" $'\n'"${2/@/}"; }
@test "the last line of the only write needs no newline in a hosted cluster" {
    begin hosted
    for_rows without_last_newline
    is "$(<.state/lost_writes)" ''
}
@test "the last line of the only write needs no newline on kafka://" {
    begin kafka
    for_rows without_last_newline
}

@test "a held write has its last line without a newline" {
    local file text
    begin hosted -o confirm,noguard
    append kafka-acl/Topic/t 'Allow All * User:app' || confirm "$(ls .state/held)"
    while IFS='|' read -r file text; do
        printf %b "$text" >"$W/text"
        held '*' 'sh -c "exec busybox dd if=$W/text >>$file"'
        changes confirm "$ID"
    done <<'END'
kafka-acl/Topic/t|Deny Read * User:app\nDeny Write * User:app
config/topics/t|retention.ms=1000\nflush.ms=77
.state/admin/delete_records|t 0 5\nt 1 6
END
    is "$(grep -c Deny .state/tables/acls) $(field config/topics/t '.config["flush.ms"]')" '2 77'
    is "$(cut -d' ' -f3 .state/topics/t/offsets | xargs)" '5 6'
}

@test "blank lines before a document are skipped, also in a write of their own" {
    local file text writer n=0
    begin hosted
    for writer in '{ echo; echo "$text"; }' '{ /bin/echo && /bin/echo " " && cat <<<"$text"; }' \
        "cat <<<\$'\\r\\n '\"\$text\""; do
        n=$((n + 1))
        while read -r operator file text; do
            changes eval "$writer $operator $file"
        done <<END
> .state/admin/topics {"topics":{"a$n":{"partitions":1}}}
>> .state/admin/topics {"topics":{"b$n":{"partitions":1}}}
> .state/admin/create_topics {"topics":{"c$n":{"partitions":1}}}
> .state/admin/delete_records {"partitions":[{"topic":"t","partition":0,"offset":1$n}]}
> brokers/topics/d$n {"partitions":1}
> config/topics/t {"version":1,"config":{"flush.ms":"$n"}}
>> config/clients/c$n {"version":1,"config":{"producer_byte_rate":"5000000"}}
> kafka-acl/Topic/a$n $(acls 'User:a Allow')
>> kafka-acl/Topic/b$n $(acls 'User:a Allow')
> admin/reassign_partitions $(plan t 0 "$n")
> admin/delete_topics/.data {"version":1,"topics":["a$n"]}
END
    done
    is "$(<.state/lost_writes)" ''
}

@test "blank lines alone are no document" {
    begin hosted
    echo >"$W/blank"
    refused "$EINVAL" exact_dd if="$W/blank" of=.state/admin/topics
    until_says '*admin/topics*empty*' cat .state/lost_writes
    echo >>.state/admin/create_topics
    until_says '*admin/create_topics*empty*' cat .state/lost_writes
}

@test "a count in quotes is a count" {
    begin hosted
    echo '{"partitions":"3","replication_factor":"2"}' >brokers/topics/q
    grep -q '"q":{"partitions":3,"replication_factor":2' .state/admin/topics
    is_refused append brokers/topics/r '{"partitions":"3 extra"}'
    is_refused append brokers/topics/r '{"partitions":"0"}'
}
