# tests/style/docs accepts the docs, and finds each kind of mistake that is planted in a copy.
bats_require_minimum_version 1.5.0

setup() {
    local root=$BATS_TEST_DIRNAME/../..
    cp -r "$root"/{README.md,LICENSE,docs,fs,controller,mnt-example,tests} "$BATS_TEST_TMPDIR"
    cd "$BATS_TEST_TMPDIR" || return
}

@test "the docs refer only to what exists" {
    tests/style/docs
}

@test "control: planted mistakes are found" {
    # shellcheck disable=SC2016 # Markdown
    printf '%s\n' '[a](gone.md) [b](guide/install.md#gone) `core/gone.c`' '```console' '$ ls .state/held > .state/confirm' '```' >docs/new.md
    printf '%s\n' '\fIgone.md\fR' >>controller/program/man/kafkafs.1
    sed -i '/^| .server/d' controller/README.md
    sed -i '/^| .net/s/.base\/., //' fs/README.md
    sed -i 's|"tables/disks"|"tables/drives"|' controller/mount/state/table.c
    sed -i 's/query_tolerate/query_accept/' controller/mount/state/topic_offsets.c
    seq 120 >>README.md
    run -1 tests/style/docs
    for expected in 'link to gone.md' 'link to guide/install.md#gone' 'no core/gone.c' 'no test runs' 'not link to docs/new.md' \
        'no docs/gone.md' 'folders differ' 'row of fs/net' 'describe .state/tables/drives' 'no row for tables/disks' \
        'excerpt is not in controller/mount/state/topic_offsets.c' 'README.md has more' 'new.md: confirm by id'; do
        grep -F "$expected" <<<"$output"
    done
}

@test "control: an include from a later folder, an eleventh folder and too many loose files are found" {
    echo '#include "controller/mount/state/files.h"' >>controller/core/deletion.c
    mkdir controller/more controller/kafka/new
    echo '#include "controller/core/controller.h"' >controller/kafka/new/new.c
    touch fs/fuse/{1..41}
    run -1 tests/lib/rooms
    [[ $output == *controller/more*'loose files'* && $output == *core/deletion.c* && $output == *new/new.c* ]]
}
