# A glob over the topics of a hosted cluster reads the groups once, and still shows each change at once.
# bats file_tags=asan
load ../../lib/mount
load ../../lib/wire

setup() {
    new_cluster
    start_kafkafs
    cd "$M" || return
    local n
    for n in {1..9}; do
        topic "t$n" '{"0":[1]}'
        mkdir ".state/groups/g$n"
        echo "t$n 0 0" >>".state/groups/g$n/offsets"
    done
}

@test "each topic of a glob has its own groups" {
    echo 'm client host t9-0' >.state/groups/g1/members
    is "$(cat .state/topics/*/groups | xargs)" 'g1 g2 g3 g4 g5 g6 g7 g8 g1 g9'
    is "$(sed -n 's/^GROUPS *//p' .state/topics/*/status | xargs)" 'g1 g2 g3 g4 g5 g6 g7 g8 g1, g9'
}

@test "a client's commit in the middle of a glob shows in the next file" {
    wire '
for file in "groups", "status":
    for n in range(1, 6):
        (M / f".state/topics/t{n}/{file}").read_text()
    assert outcome(connect(), "OffsetCommit", 8, GroupId=f"late-{file}", Topics=[dict(Name="t6", Partitions=[{}])]) == [0]
    assert f"late-{file}" in (M / f".state/topics/t6/{file}").read_text()'
}
