# The pipeline of docs/guide/git.md in random histories. manual.bats runs the page's other examples.
# bats file_tags=slow,early
# shellcheck disable=SC2016 # The jobs' shell expands the planted text.
load ../../lib/mount

histories() { TMPDIR=$W "$BATS_TEST_DIRNAME/../../lib/random_pipelines.py" "$KAFKAFS" "$@"; }

@test "only an approved line overwrites a value that was not applied last, and a harmless commit needs no approval" {
    run -0 histories --first "${SEED:-1}" --seeds 15
    for event in 'git pull' 'several commits' amend revert 'failed apply' 'approved overwrite' 'harmless pipeline'; do
        grep "^$event: [1-9]" <<<"$output"
    done
}

@test "control: the parent commit as the base overwrites a value" {
    run -1 histories --seeds 20 --replace 'git archive FETCH_HEAD=git archive HEAD^' --only-overwrites
    [[ ${lines[-1]} == *'overwritten without approval' ]]
}

@test "control: with the lease alone, a repeated job undoes a rollback" {
    run -1 histories --seeds 20 --replace 'cmp - applied=cat'
    [[ ${lines[-1]} == *'overwritten without approval' ]]
}

@test "control: if the branch is never read, a harmless commit needs approval" {
    run -1 histories --seeds 20 --replace '[ -s applied ]=false'
    [[ ${lines[-1]} == *'a harmless commit needs approval' ]]
}
