# The requests in a saved tree are old, so its copy skips them. A file that is copied by name is a request.
# bats file_tags=asan
# shellcheck disable=SC2016 # Inner shells expand their own variables.
load ../../lib/mount

plan() { echo "{\"version\":1,\"partitions\":[{\"topic\":\"$1\",\"partition\":0,\"replicas\":[$2]}]}"; }
notification() { echo "{\"version\":2,\"entity_path\":\"topics/$1\"}"; }

# The saved tree is called like a topic, which must not make the marker of that topic a named file.
setup() {
    new_cluster
    start_kafkafs
    cd "$M" || return
    for name in saved dir file; do topic $name '{"0":[1,2]}'; done
    S=$W/file
    mkdir -p "$S"/{admin/delete_topics/dir,brokers/topics,config/{changes,topics}}
    touch "$S"/admin/delete_topics/{file,missing}
    plan missing 2 | tee "$S/admin/preferred_replica_election" >"$S/admin/reassign_partitions"
    notification missing >"$S/config/changes/config_change_0000000007"
    echo '{"version":1,"config":{"retention.ms":"5"}}' >"$S/config/topics/saved"
    cp -r brokers/topics/saved "$S/brokers/topics"
}

# copies COMMAND: the command copies $0 into the working directory, twice.
copies() {
    local _
    for _ in 1 2; do
        delete_topic saved
        settle
        begin_command
        sh -c "$1" "$S"
        is "$(cd brokers/topics && echo *)" 'dir file saved' "after $1"
        is "$(ls admin/delete_topics)$(ls config/changes)" '' "requests after $1"
        is "$(replicas_on_disk saved) $(field config/topics/saved .config)" '1/saved-0 2/saved-0 {"retention.ms":"5"}'
        reason 'WARN /admin/delete_topics/file: not copied: a saved delete marker'
        reason 'WARN /admin/reassign_partitions: not copied: topic missing does not exist'
        is "$(<.state/lost_writes)" ''
    done
}

# bats test_tags=kernel
@test "cp, tar, rsync and unzip copy a saved tree without its markers and useless requests" {
    local option
    for option in '' --wait=none; do
        remount_with $option
        copies 'cp -r "$0/." . && cat .state/settled'
        copies 'cp -a "$0/." . && cat .state/settled'
        # In another order, the copy starts a move, and tar fails if its plan vanishes just before tar removes it.
        copies 'tar -C "$0" --sort=name -c . | tar -x && cat .state/settled'
        copies 'rsync -a "$0/" . && cat .state/settled'
        copies '(cd "$0" && python3 -m zipfile -c ../saved.zip *) && unzip -qo "$0/../saved.zip" && cat .state/settled'
    done
}

@test "so do busybox and copytree, for which a marker that is a directory is a request" {
    copies 'busybox cp -r "$0/." .'
    mv "$S/admin/delete_topics/dir" "$W"
    # It cannot set the mode of the requests that are gone.
    copies 'python3 -c "import shutil; shutil.copytree(\"$0\", \".\", dirs_exist_ok=True, copy_function=shutil.copyfile)"'
    mv "$W/dir" "$S/admin/delete_topics"
    refused "$ENOENT" python3 -c "import shutil; shutil.copytree('$S/admin', 'admin', dirs_exist_ok=True)"
    gone dir
}

@test "a saved plan that is still valid is carried out" {
    plan file 3 >"$S/admin/reassign_partitions"
    cp -r "$S/admin" .
    is "$(replicas_on_disk file)" 3/file-0
}

# tar removes a file that exists, and the removal of this one is a cancel.
# bats test_tags=kernel
@test "a saved plan cancels no running move" {
    kill_broker 3
    plan dir 3 >admin/reassign_partitions
    for copy in 'cp -r "$0/." .' 'rsync -a "$0/" .' 'tar -C "$0" -c . | tar -x'; do
        sh -c "$copy" "$S"
        is "$(<admin/reassign_partitions)" "$(plan dir 3)" "after $copy"
    done
    plan file 3 >"$S/admin/reassign_partitions"
    tar -C "$S" -c . | tar -x
    start_broker 3
    is "$(replicas_on_disk dir) $(replicas_on_disk file)" '3/dir-0 3/file-0'
}

@test "a file that is copied by name is a request" {
    refused "$ENOENT" cp "$S/admin/reassign_partitions" admin
    refused "$ENOENT" cp -a "$S/admin/delete_topics/missing" admin/delete_topics
    refused "$ENOENT" bash -c 'cat <"$0/admin/reassign_partitions" >admin/reassign_partitions' "$S"
    cp "$S/admin/delete_topics/file" admin/delete_topics
    gone file
    (cd admin/delete_topics && cp /dev/null dir)
    gone dir
}

@test "control: with -o raw, the copy deletes the marked topics" {
    remount_with -o raw
    cp -r "$S/admin/delete_topics" admin
    gone dir
    gone file
}

# bats test_tags=kernel
@test "only a known writer can still set the mode of a request that is gone" {
    mkdir -m 700 admin/delete_topics/dir
    gone dir
    install -d admin/delete_topics/saved
    gone saved
    plan file 3 >"$W/plan"
    notification file >"$W/notification"
    topic t '{"0":[1]}'
    install -m 644 "$W/plan" admin/reassign_partitions
    install -m 644 "$W/notification" config/changes/config_change_
    install -m 644 "$S/admin/delete_topics/file" admin/delete_topics/t
    gone t
    is "$(replicas_on_disk file) $(find config/changes -type f | wc -l)" '3/file-0 1'
    refused "$ENOENT" chmod 644 admin/reassign_partitions
}
