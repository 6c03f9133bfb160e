# A replacement that fails changes nothing. replace_calls.bats has the cases that need no particular program.
# shellcheck disable=SC2086 # The names of the files have no spaces.
load ../lib/mount
load ../lib/proxy
load ../lib/held
load ../lib/replacements

REPLACE=$BATS_TEST_DIRNAME/../lib/replace
PROTECTED='{"version":1,"config":{"flush.ms":"1","retention.ms":"-1"}}'

# patch_of FILE TEXT...: a patch that gives each file its text, or deletes it if that is empty.
patch_of() {
    while [ $# -gt 0 ]; do
        local from=a/$1 to=${2:+b/$1}
        [ -e "$1" ] || from=/dev/null
        printf %s "${2:+$2$'\n'}" | diff -Nu --label "$from" --label "${to:-/dev/null}" "$1" - || true
        shift 2
    done >"$W/patch"
}

# ---- each tool ----

# table TOOL...: a valid, an invalid and, with -o confirm, a held value.
table() {
    for tool; do
        echo "$tool"
        run ! "$REPLACE" "$tool" $T "$BAD"
        has $T "$OLD"
        "$REPLACE" "$tool" $T "$NEW"
        has $T "$NEW"
        if [ -d .state/held ]; then
            run ! "$REPLACE" "$tool" $T "$RISKY"
            has $T "$NEW"
            is_held "$T: *flush.ms 2 *"
            holds "$ID"
            confirm "$ID"
            has $T "$RISKY"
        fi
        given $T "$OLD"
    done
    is "$(ls -A "$H/config/topics")" $'a\nt\nz'
}
whole_table() {
    read -ra tools < <("$REPLACE")
    table "${tools[@]}"
}

# bats test_tags=slow
@test "each tool leaves the old value or the new one on a hosted cluster" {
    hosted noguard
    whole_table
}

# bats test_tags=slow
@test "each tool leaves the old value or the new one on a hosted cluster with -o confirm" {
    hosted confirm
    whole_table
}

# bats test_tags=slow
@test "each tool leaves the old value or the new one on kafka://" {
    live confirm
    whole_table
}

# bats test_tags=kernel
@test "mv restores the file, says so, and the brokers have the old value" {
    hosted confirm
    table mv
    run ! "$REPLACE" busybox-mv $T "$BAD" # It repeats its write.
    reason 'old value was restored; the write failed: Invalid value soon'
    settle
    grep -x flush.ms=1 .state/brokers/1/$T
    run ! grep discarded .state/errors
}

@test "each kind of bad value restores the file, and mv keeps its source" {
    hosted noguard
    for text in '' '{"version":1,"config":{' '{"version":1,]' $'flush.ms=soon\n' flush.ms "{$(printf '%2000000s' '')"; do
        put "$W/new" "$text"
        run mv "$W/new" $T
        has $T "$OLD"
        reason restored
        # Rust's mv ignores an error at close.
        has_rust_coreutils || [[ $status != 0 && -e $W/new ]]
    done
    run -137 one_process 'os.remove(T); os.write(os.open(T, os.O_WRONLY | os.O_CREAT), b"flush.ms=5"); os.kill(os.getpid(), 9)'
    settle
    has $T "$OLD"
}

@test "quotas, broker configs and ACLs come back too" {
    live write,noguard
    mkdir -p "$H/config/users/"{u,v/clients}
    while read -r file old; do
        given "$file" "$old"
        run ! "$REPLACE" install "$file" '{"version":1,"config":7}'
        has "$file" "$old"
    done <<END
config/users/u/.data {"version":1,"config":{"producer_byte_rate":"5000"}}
config/users/v/clients/c {"version":1,"config":{"producer_byte_rate":"5000"}}
config/brokers/<default> {"version":1,"config":{"log.cleaner.threads":"2"}}
kafka-acl/Topic/t $(acls 'User:x Deny')
END
}

@test "a stored value that is invalid comes back, and can be kept by a replacement" {
    hosted noguard
    cd /
    stop_kafkafs
    start_kafkafs -o raw
    put "$M/$T" "$BAD"
    stop_kafkafs
    start_kafkafs -o guard,wait=none # The brokers refuse the invalid value.
    cd "$M"
    run ! "$REPLACE" mv $T "${BAD/soon/later}"
    has $T "$BAD"
    "$REPLACE" mv $T "${BAD/\}/,\"segment.ms\":\"900000\"\}}"
    grep 900000 $T
}

# ---- what is restored, and what is not ----

@test "a removal stays if another process fails, or if its own fails on an unrelated file" {
    hosted noguard
    rm $T
    refused "$EINVAL" put_line $T "$BAD"
    topic a.v2 '{"0":[1]}'
    settle
    rm -f $A.v2
    one_process 'os.remove(A); assert save(Z, BAD) == save(A + ".v2", BAD) == "EINVAL"'
    is "$(ls config/topics)" z
    one_process 'os.remove(Z); assert save(Z + ".part", BAD) == "EINVAL"'
    has $Z "$OLD"
}

@test "each file that was removed and not written again is back when the error is returned" {
    hosted noguard
    one_process '
import threading
for file in A, T, Z:
    thread = threading.Thread(target=os.remove, args=[file])
    thread.start()
    thread.join()
    assert not os.path.exists(file)
assert save(A, NEW) is None
assert save(T, BAD) == "EINVAL"
assert [open(file).read().strip() for file in (Z, T, A)] == [OLD, OLD, NEW]'
    reason "old value was restored; 1 other file that the program had removed was restored: /$Z; the write"
}

@test "the reason names each of many restored files, quoted and printable, and keeps its cause" {
    hosted noguard
    acl=$(acls 'User:x Allow')
    for name in "it's, odd" $'a\342\200\256b' $(printf '%0240d ' {1..300}); do
        echo "$acl" >"kafka-acl/Topic/$name"
    done
    begin_command
    one_process '
for name in os.listdir("kafka-acl/Topic"): os.remove("kafka-acl/Topic/" + name)
os.remove(T)
assert save(T, BAD) == "EINVAL"'
    reason '302 other files that the program had removed were restored: /kafka-acl/Topic/0'
    reason "'/kafka-acl/Topic/a\xe2\x80\xaeb', '/kafka-acl/Topic/it'\''s, odd' and those in the warnings above; the write failed: Invalid"
    is "$(reasons | grep 'were restored' | grep -oE '/kafka-acl/Topic/[0-9]{240}' | sort -u | wc -l)" 300
}

# bats test_tags=slow
@test "a removal is final after five seconds" {
    hosted noguard
    one_process 'os.remove(A); time.sleep(3); os.remove(Z); time.sleep(2.1); os.remove(T); save(T, BAD)'
    is "$(ls config/topics)" $'t\nz'
}

@test "what another client has written since the removal stays" {
    live write
    one_process '
os.remove(A), os.remove(T), os.remove(Z)
save(f"{H}/{A}", NEW), open(f"{H}/.state/settled").read()
assert save(T, BAD) == "EINVAL"'
    reason "had removed was restored: /$Z; 1 removed file could not be restored"
    grep "/$A: .* not restored: the file has been written since" .state/errors
    has $A "$NEW"
    has $T "$OLD"
}

@test "kafka:// restores the value that the cluster had, and undo then changes nothing" {
    live write
    others_write $T "$NEW"
    run ! "$REPLACE" mv $T "$BAD"
    has $T "$NEW"
    cp .state/undo "$W/undo"
    sh "$W/undo"
    has $T "$NEW"
}

@test "--run reports no change after a restoration, unless there was another" {
    live write
    run -1 "$KAFKAFS" -o write --run "$C" -- "$REPLACE" mv $T "$BAD"
    [[ $output == *restored* && $output != *'was changed'* ]]
    run -1 "$KAFKAFS" -o write --run "$C" -- sh -c "rm $A; \"\$@\"" sh "$REPLACE" mv $T "$BAD"
    [[ $output == *restored*'the cluster was changed. To undo'* ]]
}

@test "a poll between the removal and an exclusive creation does no harm" {
    live write
    one_process '
os.remove(T), open(".state/settled").read()
assert save(T, NEW, "xb") is None
assert save(T, OLD, "xb") == "EEXIST"'
    has $T "$NEW"
}

@test "a restoration that the cluster refuses is reported" {
    live write proxy
    one_process '
os.remove(T)
save(f"{P}/error.DescribeConfigs", "29")
assert save(T, "{]") == "EINVAL"'
    reason "/$T: 1 removed file could not be restored; this file had $OLD"
    rm "$P/error.DescribeConfigs"
    cp .state/undo "$W/undo"
    sh "$W/undo"
    has $T "$OLD"
}

# ---- git ----

@test "git updates a file with a protected key, but cannot remove it" {
    live confirm
    for tool in git-apply git-checkout; do
        given $T "$PROTECTED"
        run ! "$REPLACE" $tool $T "$NEW"
        has $T "$PROTECTED"
        "$REPLACE" $tool $T "${PROTECTED/\"1\"/\"2\"}"
        has $T "${PROTECTED/\"1\"/\"2\"}"
        given kafka-acl/Topic/t "$(acls 'User:x Allow')"
        "$REPLACE" $tool kafka-acl/Topic/t "$(acls 'User:x Allow' 'User:y Allow')"
        grep User:y "$H/kafka-acl/Topic/t"
    done
    run ! grep '~' .state/events
    git init -q "$W/repo"
    git --git-dir="$W/repo/.git" add $T
    refused "$EPERM" git --git-dir="$W/repo/.git" rm -f $T
    refused "$EPERM" "$REPLACE" mv $T "$PROTECTED"
}

@test "a patch that fails leaves no file removed" {
    hosted guard
    given $A "$PROTECTED"
    for first in $A config/clients/new; do
        patch_of "$first" "$BAD" $T "$NEW" $Z ''
        run ! git apply "$W/patch"
        reason '2 other files that the program had removed were restored: /config/topics/'
        is "$(cat $A $T $Z)" "$(printf '%s\n' "$PROTECTED" "$OLD" "$OLD")"
    done
}

@test "a patch that keeps a short retention is not held, and its deletion of a file stays" {
    live confirm
    given $T "$RISKY"
    patch_of $A '' $T "${RISKY/\}/,\"segment.ms\":\"900000\"\}}"
    git apply "$W/patch"
    holds
    is "$(field "$H/$T" '.config | keys') $(field "$H/$A" .config)" 'retention.ms,segment.ms {}'
}

@test "a patch that is held leaves no removal to confirm" {
    live confirm=all
    patch_of $A "$NEW" $T "$NEW"
    run ! git apply "$W/patch"
    is_held "$A: flush.ms 1 * -> 2 *"
    holds "$ID"
}

@test "a checkout that fails leaves no removal to confirm" {
    live confirm=all
    run ! "$REPLACE" git-checkout $T '{]'
    reason 'was discarded, because its program has failed'
    holds
    has $T "$OLD"
}

@test "a checkout is not taken for git clean because of its arguments" {
    hosted guard
    topic clean '{"0":[1]}'
    settle
    given config/topics/clean "$PROTECTED"
    "$REPLACE" git-checkout config/topics/clean "${PROTECTED/\"1\"/\"2\"}"
    has config/topics/clean "${PROTECTED/\"1\"/\"2\"}"
}

# ---- an editor that removes what it cannot save ----

@test "neovim keeps a file that another client has changed" {
    live write
    for mistake in 2 '"]'; do
        given $T "${PROTECTED/-1/9000}"
        others_write $T "$NEW"
        run ! env HOME="$W" nvim -u NONE -es -i NONE --cmd 'set backupskip=' -c "1s/\"1\"/\"$mistake\"/" -c wq -c cq $T </dev/null
        reason 'may not remove it'
        has $T "$NEW"
    done
}

@test "a refused copy in the manner of libuv cannot remove its target" {
    hosted noguard
    refused PermissionError one_process '
file = os.open(T, os.O_WRONLY | os.O_CREAT)
os.ftruncate(file, 0)
assert save(file, BAD) == "EINVAL"
os.remove(T)'
    has $T "$OLD"
}

@test "a refused attempt to write the old value back stops a removal, but two bad values do not" {
    live write
    given $T "$RISKY"
    others_write $T "$NEW"
    refused PermissionError one_process '
old = open(T).read()
assert save(T, old + " ") == save(T, old) == "EBUSY"
os.remove(T)'
    has $T "$NEW"
    one_process 'assert save(T, BAD) == save(T, BAD) == "EINVAL"; os.remove(T)'
    is "$(field "$H/$T" .config)" '{}'
}
