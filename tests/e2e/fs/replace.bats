# Each way to replace a config, quota or ACL file. A removed file is never written back.
# bats file_tags=asan
# shellcheck disable=SC2086 # The names of the files have no spaces.
load ../../lib/mount
load ../../lib/proxy
load ../../lib/held
load ../../lib/replacements

REPLACE=$BATS_TEST_DIRNAME/../../lib/replace
EMPTY='{"version":1,"config":{}}'
PROTECTED='{"version":1,"config":{"flush.ms":"1","retention.ms":"-1"}}'

# ---- each tool ----

REMOVERS=(mv install tar unzip git-{apply,checkout} busybox-{mv,tar})
OVERWRITERS=(cp rsync patch sed vim nvim nano busybox-cp python-{move,replace})

# overwrites TOOL...: a valid, an invalid and, with -o confirm, a held value.
overwrites() {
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
# keeps FILE TOOL...: each tool is refused, and the file stays as it is.
keeps() {
    local old
    old=$(<"$1")
    for tool in "${@:2}"; do
        echo "$tool"
        begin_command
        run ! "$REPLACE" "$tool" "$1" "${old/\}/ \}}"
        reasons . | grep 'EPERM .*in order to replace .* cp, or use kafkafs --apply'
        has "$1" "$old"
    done
}

# bats test_tags=slow
@test "each tool that overwrites leaves the old value or the new one on a hosted cluster" {
    hosted noguard
    overwrites "${OVERWRITERS[@]}"
}

# bats test_tags=slow
@test "the same holds with -o confirm" {
    hosted confirm
    overwrites "${OVERWRITERS[@]}"
}

# bats test_tags=slow
@test "the same holds on kafka://" {
    live confirm
    overwrites "${OVERWRITERS[@]}"
}

# bats test_tags=kernel
@test "vim saves a file, and a guard refuses tar" {
    hosted guard
    overwrites vim
    keeps $T tar
}

# ---- tools that remove the file first ----

@test "a guard refuses each tool that removes a config first, and nothing is held" {
    hosted confirm
    keeps $T "${REMOVERS[@]}"
    holds
}

@test "it protects quotas, broker configs and ACLs too, also on kafka://" {
    live write
    mkdir -p "$H/config/users/"{u,v/clients}
    while read -r file old; do
        given "$file" "$old"
        keeps "$file" install git-apply
    done <<END
config/users/u/.data {"version":1,"config":{"producer_byte_rate":"5000"}}
config/users/v/clients/c {"version":1,"config":{"producer_byte_rate":"5000"}}
config/brokers/<default> {"version":1,"config":{"log.cleaner.threads":"2"}}
kafka-acl/Topic/t $(acls 'User:x Deny')
END
    is "$(ls "$H/kafka-acl/Topic")" t
}

@test "a file without values can be replaced, unless another client has given it some" {
    live write
    for tool in "${REMOVERS[@]}"; do
        echo "$tool"
        given $T "$EMPTY"
        "$REPLACE" "$tool" $T "$NEW"
        has $T "$NEW"
    done
    given $T "$EMPTY"
    others_write $T "$OLD"
    refused "$EPERM" "$REPLACE" install $T "$NEW"
    has $T "$OLD"
}

@test "control: without guards, each tool replaces the file, and a failure leaves it removed" {
    hosted noguard
    for tool in "${REMOVERS[@]}"; do
        echo "$tool"
        "$REPLACE" "$tool" $T "$NEW"
        has $T "$NEW"
        run ! "$REPLACE" "$tool" $T "$BAD"
        settle
        [ ! -e $T ]
        given $T "$OLD"
    done
}

@test "any other removal is judged and recorded as one" {
    live write
    git init -q "$W/repo"
    git --git-dir="$W/repo/.git" add $A
    git --git-dir="$W/repo/.git" rm -qf $A
    run ! "$REPLACE" python-remove $T "$BAD"
    mkdir "$W/none"
    rsync -r --delete --include=z --exclude='*' "$W/none/" config/topics
    is "$(cat "$H"/{$A,$T,$Z} | uniq)" "$EMPTY"
    cp .state/undo "$W/undo"
    sh "$W/undo"
    is "$(cat "$H"/{$A,$T,$Z} | uniq)" "$OLD"
    given $T "$PROTECTED"
    refused "$EPERM" "$REPLACE" python-remove $T "$PROTECTED"
    has $T "$PROTECTED"
}

@test "mv keeps its source after each kind of bad value" {
    hosted noguard
    for text in '' '{"version":1,"config":{' '{"version":1,]' $'flush.ms=soon\n' flush.ms; do
        given $T "$OLD"
        put "$W/new" "$text"
        run mv "$W/new" $T
        # Rust's mv ignores an error at close.
        has_rust_coreutils || [[ $status != 0 && -e $W/new ]]
    done
}

@test "a poll between the removal and an exclusive creation does no harm, but another client's value stays" {
    live write
    one_process '
os.remove(T), open(".state/settled").read()
assert save(T, NEW, "xb") is None
assert save(T, OLD, "xb") == "EEXIST"
os.remove(A), save(f"{H}/{A}", NEW), open(f"{H}/.state/settled").read(), open(".state/settled").read()
assert save(A, OLD, "xb") == "EEXIST"'
    has $T "$NEW"
    has $A "$NEW"
}

# ---- the marker of a new topic of the same name ----

touch_twice() {
    one_process '
import pathlib
marker = pathlib.Path("admin/delete_topics/t")
marker.touch()
os.makedirs(f"{H}/brokers/topics/t/partitions/0"), open(f"{H}/.state/settled").read()
marker.touch()'
    M=$H settle
    M=$H gone t
}

@test "the marker of a new topic is a real one on a hosted cluster" {
    hosted noguard
    touch_twice
}

@test "the marker of a new topic is a real one on kafka://" {
    live write
    touch_twice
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
