# What mnt-example/run shows and leaves behind. tests/lib/readme-session compares its output with the README.
load ../../lib/mount

setup() {
    new_cluster
    mkdir "$W/tmp"
    cd "$W" || return
}
example() {
    KAFKAFS=$KAFKAFS TMPDIR=$W/tmp "$BATS_TEST_DIRNAME/../../../mnt-example/run" "$@" 3>&- 4>&-
}

@test "it ends with a command that starts a shell in a mount, whatever the program's path is" {
    cp "$KAFKAFS" "it's here"
    KAFKAFS="$W/it's here" run -0 example
    [[ $output != *'$ kafkafs --check'* ]]
    is "$(ls -A tmp)" ''
    is "$(SHELL=/bin/sh bash -c "${lines[-2]}" <<<'echo brokers/ids/*' 3>&- 4>&-)" "$(echo brokers/ids/{1,2,3})"
}

@test "--more also checks and clones, and leaves nothing" {
    run -0 example --more
    [[ $output == *'$ kafkafs --check'*'$ kafkafs --clone'*'topic payments deletion completed'* ]]
    is "$(ls -A tmp)" ''
}

@test "--keep leaves the clone mounted, and its last line ends it" {
    run -0 example --keep
    grep 'topic payments deletion completed' "${lines[-2]#The cluster stays mounted at }/.state/events"
    bash -c "${lines[-1]#To end it: }"
    is "$(ls -A tmp)" ''
}
