# Every benchmark runs to its end at a tiny size. No test here depends on a measured time.
bats_require_minimum_version 1.5.0

setup() {
    RESULT=$BATS_TEST_TMPDIR/result.json
    KAFKAFS=${KAFKAFS:-$BATS_TEST_DIRNAME/../../build/kafkafs}
}

# bench SCRIPT [ARGUMENT...]
bench() {
    "$BATS_TEST_DIRNAME/$1" --kafkafs "$KAFKAFS" --dir "$BATS_TEST_TMPDIR" --json "$RESULT" "${@:2}" 3>&-
}

# skip_like OUTPUT: a benchmark that was skipped has not passed.
skip_like() {
    local reason
    if reason=$(grep -m 1 'skipped: ' <<<"$1"); then
        skip "${reason#\# }"
    fi
}

# give_figures GREP_OPTION...: runs the benchmarks whose names grep selects.
give_figures() {
    local names
    mapfile -t names < <(sed -n 's/^def bench_\(.*\)():$/\1/p' "$BATS_TEST_DIRNAME/run" | grep "$@")
    run bench run --smoke "${names[@]}"
    # The many figures would hide the line of a benchmark that failed.
    grep -B 5 -A 5 FAILED <<<"$output" || echo "$output"
    [ "$status" = 0 ]
    jq -e 'length > 0 and all(.median | type == "number")' "$RESULT"
    skip_like "$output"
    [ "$(grep -cE '^# [a-z_]+: [0-9]+ s$' <<<"$output")" = "${#names[@]}" ]
}

@test "every benchmark that needs no Kafka gives figures" {
    give_figures -v ^bootstrap_real
}

@test "every benchmark on a real Kafka gives figures" {
    give_figures ^bootstrap_real
}

@test "tests/bench/kafka compares every workload with a real Kafka, and bulk requests with the bare file work" {
    run bench kafka --topics 2 --bulk-topics 2 --partitions 2 --rounds 1
    echo "$output"
    [ "$status" = 0 ]
    skip_like "$output"
    jq -e 'length == 7 and all(.kafka > 0 and .kafkafs > 0)' "$RESULT"
    jq -e 'map(select(.bare > 0)) | length == 3' "$RESULT"
}

@test "a run below the full size says that it judged no goal" {
    run -0 bench run --short one
    [[ ${lines[-1]} == *'no goal judged'* ]]
    jq -e 'length == 1 and .[0].met == null' "$RESULT"
}

@test "a run at the full size counts the goals that it judged" {
    run bench run one
    [[ ${lines[-1]} == *", $status of 1 goals missed" ]]
}

@test "the peak memory of a command does not include the benchmark's own" {
    cd "$BATS_TEST_DIRNAME"
    python3 -B -c 'import sys, inputs
inputs.mounts.kafkafs, ballast = sys.argv[1], b"x" * (256 << 20)
assert 0 < inputs.command("--version")[1] < len(ballast) >> 10' "$KAFKAFS"
}

@test "control: a benchmark that cannot run is a failure" {
    run -1 bench run --smoke --kafkafs /bin/false one
    [[ ${lines[-1]} == *'failed: one' ]]
}
