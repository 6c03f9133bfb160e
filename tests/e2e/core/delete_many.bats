# A list of topics, written into the directory of deletion requests.
# bats file_tags=asan
load ../../lib/mount

marks() { put_line "$M/admin/delete_topics/.data" "$1"; }
nothing_marked() { is "$(ls -A "$M/admin/delete_topics" 2>&1)" ""; }

@test "all of them are marked in one change, and go; the list is not kept" {
    for name in a b c; do topic $name '{"0":[1,2]}'; done
    settle
    kill_broker 2
    before=$(cat "$M/.state/settled")
    marks '{"version":1,"topics":["a","b"]}'
    is "$(getfattr --only-values -n user.zk.czxid "$M/admin/delete_topics/a")" $((before + 1))
    is "$(getfattr --only-values -n user.zk.czxid "$M/admin/delete_topics/b")" $((before + 1))
    [ ! -e "$M/admin/delete_topics/.data" ]
    is "$(ls -A "$M/admin/delete_topics" | xargs)" "a b"
    is "$(cat "$M/.state/topics/b/deletion")" "ineligible: broker 2 is not running (replica b-0)"
    # one that is marked already stays so
    marks '{"topics":["b","c"]}'
    marks '{"topics":["a","b","c"]}'
    start_broker 2
    for name in a b c; do gone $name; done
    [ ! -e "$M/admin/delete_topics/.data" ]
}

@test "an unknown topic among them stops all deletions" {
    topic a '{"0":[1,2]}'
    settle
    refused "$ENOENT" marks '{"version":1,"topics":["ghost","a"]}'
    is "$(replicas_on_disk a)" '1/a-0 2/a-0'
    nothing_marked
}

@test "what is wrong is refused as a whole, with the reason" {
    topic a '{"0":[1,2]}'
    settle
    while IFS='|' read -r text why; do
        refused "$EINVAL" marks "$text"
        reason "EINVAL /admin/delete_topics: $why"
        nothing_marked
    done <<'EOF'
{"version":1,"topics":["a","a"]}|topics[1]: topic a is listed twice
{"version":1,"topics":["a","b c"]}|topics[1]: "b c"
{"version":1,"topics":["a",7]}|topics[1]: 7: expected a string
{"version":1,"topics":[]}|topics: expected a non-empty list of topic names, not []
{"version":1,"topics":"a"}|topics: expected a non-empty list of topic names, not "a"
{"version":1}|topics is missing
{"version":1,"partitions":[]}|the field "partitions" is not supported
{"version":2,"topics":["a"]}|version: expected 1, not 2
["a"]|["a"] is not a JSON object
EOF
    refused "$EPERM" rmdir "$M/admin/delete_topics"
    settle
    is "$(replicas_on_disk a)" "1/a-0 2/a-0"
}
