# The stages of tests/run; sourced by it. Each runs its tests and counts them (report.bash).
DEFAULT_STAGES=(unit e2e style)
# The linters report first, because their findings are the quickest to fix. live waits for Kafka at times, which leaves CPU
# time for the builds of the stages after it.
REMAINING_STAGES=(lint live slow faults sanitizers fuzz package)
ALL_ADDS='tests/run all adds these stages, and installs Java and Maven for them:
   lint         linters, and static analysis with clang-tidy
   live         real Kafka and ZooKeeper: four Kafka versions, logins, outages, the differential test
   slow         the slowest tests of the stages above
   faults       kill -9, failing system calls and disks, power cuts, corruption; planted mistakes
   sanitizers   unit tests and stories, with checks for memory errors, undefined behaviour and data races
   fuzz         fuzzers for the parsers and for FUSE requests
   package      the Debian package and the static file'
# Which tests the stages unit, e2e and style run: `fast`, `slow` or `any`.
DEFAULT_SPEED=any

# shellcheck source=tests/lib/packaging_stages.bash
. "${BASH_SOURCE[0]%/*}/packaging_stages.bash"

# scaled SHORT LONG: the one for this run.
scaled() {
    if [ "$LONG" = 0 ]; then echo "$1"; else echo "$2"; fi
}

# selected STAGE...: is one of them part of this run?
selected() {
    local name
    for name; do
        [[ " ${STAGES[*]} " != *" $name "* ]] || return 0
    done
    return 1
}
# will_run PART STAGE...: succeeds if this run includes that part of one of these stages.
will_run() {
    wanted "$1" && selected "${@:2}"
}

mounts_below() {
    awk -v below="${1:?}/" 'index($5, below) == 1 { print $5 }' /proc/self/mountinfo | tac
}

# MEMORY stays a directory on the disk without the right to mount, and before Linux 6.6, whose tmpfs would drop the
# extended attributes of what tests copy out of a mount.
mount_memory() {
    mkdir "$MEMORY" || exit 1
    mount -t tmpfs -o mode=755 tmpfs "$MEMORY" 2>/dev/null || return 0
    setfattr -n user.probe "$MEMORY" 2>/dev/null || umount "$MEMORY"
}
# in_memory COMMAND...: its scratch files lie in MEMORY, where no sync waits. The other stages keep the disk
# in use: the address sanitizer repeats the unit tests and the main stories there.
in_memory() {
    TMPDIR=$MEMORY "$@"
}

# can_mount LABEL COUNT: if this user cannot mount, it fails and counts so many skipped tests.
can_mount() {
    [ -n "$MOUNT_FAULTS" ] || return 0
    skipped "$1" "cannot mount here" "$2"
    return 1
}
# is_root LABEL COUNT: the same for tests that also need root.
is_root() {
    can_mount "$@" || return
    [ "$EUID" != 0 ] || return 0
    skipped "$1" "needs root" "$2"
    return 1
}

# ---- style -----------------------------------------------------------------------------------------------------------

stage_lint() {
    tap lint tests/style/lint build
    tap tidy tests/style/lint --tidy build
    bats_files lint tests/lint/*.bats
    bats_files tidy tests/tidy/*.bats
}
stage_style() {
    SPEED=$DEFAULT_SPEED in_memory bats_files style tests/style/*.bats
    check file-length short_files
    check shell-syntax shell_syntax
    check manual mandoc -T lint controller/program/man/kafkafs.1 controller/program/man/kafkafs.5
    check kafka-issues issues_are_tested
    check rooms tests/lib/rooms
}
# no file over 600 lines: one idea a file
short_files() {
    local long
    long=$(git_files '*.c' '*.h' '*.py' '*.bash' '*.bats' '*.sh' | xargs -0 wc -l | awk '$1 > 600 && $2 != "total"')
    [ -z "$long" ] || { echo "$long"; return 1; }
}
shell_syntax() {
    local file
    for file in tests/run tests/*/run tests/lib/* mnt-example/run mnt-example/*.sh .ci/run; do
        ! grep -qs '^#!.*bash\|\.bash$' <(head -n 1 "$file"; echo "$file") || bash -n "$file" || return 1
    done
}
# every test that tests/kafka-issues.md names exists
issues_are_tested() {
    local row part word file missing=0
    while IFS='|' read -r _ _ _ row; do
        while read -r part; do
            file=
            for word in ${part//[,|]/ }; do
                case $word in
                tests/*.bats) file=$word ;;
                */test_*) file=tests/unit/$word.c ;;
                test_*) [ -n "$file" ] && grep -q "void $word(void \*\*" "$file" ;;
                *_*) [ -z "$file" ] || grep -q "void \(test_\)\?$word(void \*\*" "$file" ;;
                esac && { [ -z "$file" ] || [ -f "$file" ]; } || { echo "$file: no $word"; missing=1; }
            done
        done < <(tr ';:' '\n\n' <<<"$row")
    done < <(grep '^| ' tests/kafka-issues.md)
    [ $missing = 0 ]
}
# git_files PATTERN...: the files of the project, also those not yet committed; in a tree without git, all files.
git_files() {
    if git rev-parse --is-inside-work-tree >/dev/null 2>&1; then
        git ls-files -z -co --exclude-standard -- "$@"
    else
        local pattern args=()
        for pattern; do args+=(-o -name "$pattern"); done
        find . -path './build*' -prune -o -type f \( "${args[@]:1}" \) -print0
    fi
}

# ---- building --------------------------------------------------------------------------------------------------------

# Many tests wait for the disk or a timer, so the builds of later stages use the idle CPU time meanwhile.
build_ahead() {
    local kinds=()
    ! will_run clang release || kinds+=(clang)
    ! will_run asan sanitizers release || kinds+=(asan)
    ! will_run tsan sanitizers release || kinds+=(tsan)
    ! selected fuzz || kinds+=(fuzz)
    [ ${#kinds[@]} != 0 ] || return 0
    # timeout passes the signal of finish() on to the compilers; a stage repeats a build that failed, and reports it
    timeout 0 nice -n 19 tests/lib/build "${kinds[@]}" >"$LOGS/build-ahead.log" 2>&1 </dev/null &
    disown # or `wait` would wait for it
}
built() {
    check "build-$1" tests/lib/build "$1"
}
stage_build() {
    # without a program to test there is nothing more to say
    tests/lib/build plain </dev/null || { failed build; summary; exit 1; }
    count 1 0 0
    check rooms-linked tests/lib/rooms build
    build_ahead
    ! selected package release || start_packaging
}

# ---- unit tests ------------------------------------------------------------------------------------------------------

stage_unit() {
    local options=()
    [ "$DEFAULT_SPEED" != fast ] || options=(--no-suite slow)
    plain_unit_tests "${options[@]}"
    # The faults stage checks that these random schedules detect planted mistakes.
    check simulation build/tests/simulation/sim --seeds "$(scaled 1000 1000000)"
}
# plain_unit_tests [MESON_TEST_OPTION...]
plain_unit_tests() {
    OPERATIONS=$(scaled 10000 100000) SEQUENCES=$(scaled 20 60) FLIPS=$(scaled 100 300) in_memory unit_tests build "$@"
}
# unit_tests DIR [MESON_TEST_OPTION...]: Every function of a test program counts.
unit_tests() {
    local dir=$1 log status=0
    log=$LOGS/unit-${STAGE-}${dir#build}
    shift
    rm -f "$dir/meson-logs/testlog.json"
    CMOCKA_MESSAGE_OUTPUT=tap meson test -C "$dir" --no-rebuild --num-processes "$JOBS" --timeout-multiplier 5 --print-errorlogs \
        "$@" >"$log.log" 2>&1 </dev/null || status=$?
    jq -r "$UNIT_TAP" "$dir/meson-logs/testlog.json" >"$log.tap"
    count_tap "$log.tap" "$status"
    jq -r "$UNIT_STDERR" "$dir/meson-logs/testlog.json"
}
# A sanitizer's report fails the program, but none of its tests. It counts as one, so that the TAP log names the program.
UNIT_TAP='.stdout // "", (select(.returncode != 0 and (.stdout // "" | test("(^|\n)not ok (?![^\n]*# SKIP)") | not))
    | "1..1\nnot ok 1 \(.name): \(.result), exit status \(.returncode)")'
UNIT_STDERR='select(.returncode != 0 and .stderr) | "stderr of \(.name):",
    (.stderr | split("\n") | .[(map(test("Sanitizer|runtime error")) | index(true)) // -100:][:100][] | "    " + .)'

# ---- end to end ------------------------------------------------------------------------------------------------------

# bats_files LABEL FILE...: runs the files, JOBS at a time. SPEED=slow runs only the tests with the tag `slow`, and
# SPEED=fast only the others.
bats_files() {
    local files
    mapfile -t files < <(files_of_speed "${@:2}")
    mapfile -t files < <(early_first "${files[@]}")
    taps "$1" bats_file "${files[@]}"
}
# tagged TAG FILE..., untagged TAG FILE...: the files that have this tag as a whole, or lack it. tests/README.md lists
# the tags. Without files, grep must not wait for input.
tagged() {
    grep -lE "^# bats file_tags=(.*,)?$1(,|$)" "${@:2}" /dev/null
}
untagged() {
    [ $# = 1 ] || grep -LE "^# bats file_tags=(.*,)?$1(,|$)" "${@:2}"
}
# files_of_speed FILE...: those that have a test to run. A run without tests counts as a failure.
files_of_speed() {
    case ${SPEED-} in
    fast) untagged slow "$@" ;;
    slow) grep -lE '^# bats (file|test)_tags=(.*,)?slow(,|$)' "$@" /dev/null ;;
    *) printf '%s\n' "$@" ;;
    esac
}
# The option of bats for SPEED, one word a line.
speed_filter() {
    case ${SPEED-} in
    fast) printf '%s\n' --filter-tags '!slow' ;;
    slow) printf '%s\n' --filter-tags slow ;;
    esac
}
# count_tests FILE...
count_tests() {
    local filter
    mapfile -t filter < <(speed_filter)
    bats --count "${filter[@]}" "$@"
}
# A long file must not run alone at the end of its stage.
early_first() {
    tagged early "$@"
    untagged early "$@"
}
# bats_file FILE: TEST_SECONDS replaces the time limit of each test. If it is empty, only the whole file has a limit.
bats_file() {
    # only ends what hangs: on one core beside 25 others the slowest test took 70 s, and with a sanitizer twice that
    local seconds=300 filter
    mapfile -t filter < <(speed_filter)
    SPEED= BATS_TEST_TIMEOUT=${TEST_SECONDS-$seconds} timeout -k 10 $((seconds * 4)) \
        "${BASH_SOURCE[0]%/*}/own-mounts" ${BATS_WRAPPER:+"$BATS_WRAPPER"} bats --tap --timing "${filter[@]}" "$1"
}
# e2e LABEL KAFKAFS FILE...: the same for files that mount with this program.
e2e() {
    # Counting takes seconds, so it is done only for tests that cannot run.
    [ -z "$MOUNT_FAULTS" ] || can_mount "e2e-$1" "$(count_tests "${@:3}")" || return
    KAFKAFS=$2 bats_files "e2e-$1" "${@:3}"
}
stage_e2e() {
    # Files that are named may start JVMs. The others often wait for timers, so more of them run at once.
    if [ ${#FILES[@]} != 0 ]; then
        in_memory e2e plain "$ROOT/build/kafkafs" "${FILES[@]}"
        return
    fi
    SPEED=$DEFAULT_SPEED stories plain
    if can_mount golden $(($(tests/golden/replay --list build/kafkafs | wc -l) + 2)); then
        in_memory tap golden tests/golden/replay build/kafkafs
        in_memory tap way-out tests/golden/way_out build/kafkafs --seeds "$(scaled 40 2000)"
    fi
    ! can_mount example 1 || check readme-session tests/lib/readme-session
}
# stories LABEL: runs the end-to-end tests and the tests of stored data, in one queue.
stories() {
    JOBS=$((JOBS * 2)) in_memory e2e "$1" "$ROOT/build/kafkafs" "$ROOT"/tests/{e2e/*,compat}/*.bats
}
stage_slow() {
    plain_unit_tests --suite slow
    SPEED=slow stories slow
    SPEED=slow in_memory bats_files slow-style tests/style/*.bats
}

# e2e_of LABEL KAFKAFS TAG: the same with the stories that have this tag. These programs need more CPU time than the
# plain one, so fewer files run at once than in stage_e2e.
e2e_of() {
    local files
    mapfile -t files < <(tagged "$3" "$ROOT"/tests/e2e/*/*.bats)
    JOBS=$((JOBS + 1)) e2e "$1" "$2" "${files[@]}"
}

# The tests mostly sleep here, so more of them run at once. Some run as other users, who must be able to load the library.
lag_tests() {
    # With the delays, tests that repeat a change hundreds of times take minutes.
    local TEST_SECONDS=900
    chmod o+x "$SCRATCH"
    install -m 644 build/tests/lag.so "$SCRATCH"
    LD_PRELOAD=$SCRATCH/lag.so JOBS=$((JOBS * 3)) e2e lag "$ROOT/build/kafkafs" "$ROOT"/tests/{lag,e2e/*,compat}/*.bats
}

# ---- the real ones ---------------------------------------------------------------------------------------------------

# Makes the archives with which the JVMs of this run start faster, once. The tests also work without them.
archive_classes() {
    local version
    [ -z "${CLASS_ARCHIVES-}" ] || return 0
    export CLASS_ARCHIVES=$SCRATCH/class-archives
    mkdir "$CLASS_ARCHIVES"
    for version in 3.9.1 4.4.0; do
        in_memory limited tests/live/archive-classes "$CLASS_ARCHIVES" $version >"$LOGS/archive-$version.log" 2>&1 </dev/null ||
            echo "Kafka $version will start slowly, because it has no archive of classes: $LOGS/archive-$version.log" &
    done
    wait
}
# live_suites [SUITE...]: the named suites of tests/live, and those that belong to this stage.
# They mostly wait for Kafka, so two run at once.
live_suites() {
    local suites
    mapfile -t suites < <(tests/live/run --list --stage "$STAGE" build/kafkafs)
    suites=("$@" "${suites[@]}")
    # Only a running cluster tells which tests apply to it.
    can_mount "$STAGE, whole suites" ${#suites[@]} || return
    archive_classes
    JOBS=$((JOBS < 2 ? JOBS : 2)) in_memory taps "$STAGE" live_suite "${suites[@]}"
}
live_suite() {
    limited tests/live/run --suite "$1" --logs "$LOGS/suites/$STAGE" build/kafkafs
}
java_tests() {
    archive_classes
    tap lint-java tests/style/lint --java build
    # each file starts several JVMs
    SPEED=fast JOBS=$((JOBS < 2 ? JOBS : 2)) in_memory e2e java "$ROOT/build/kafkafs" "$ROOT"/tests/java/*.bats
}
# jvm_campaigns CAMPAIGN...: runs fault campaigns that start a real ZooKeeper or Kafka.
jvm_campaigns() {
    archive_classes
    campaigns "$STAGE-faults" "$@"
}
stage_live() {
    part suites live_suites
    part java java_tests
    part campaigns jvm_campaigns ensemble_control_forged ensemble_control_twice ensemble kafka_control kafka
}

# ---- sanitizers ------------------------------------------------------------------------------------------------------

stage_sanitizers() {
    part asan asan_tests
    part tsan tsan_tests
}
asan_tests() {
    built asan || return
    asan_unit_tests --no-suite slow_asan
    SPEED=fast e2e_of asan "$ROOT/build-asan/kafkafs" asan
}
# asan_unit_tests MESON_TEST_OPTION...
asan_unit_tests() {
    # the option is on by default only in newer compilers
    ASAN_OPTIONS=detect_stack_use_after_return=1 OPERATIONS=$(scaled 5000 100000) SEQUENCES=$(scaled 5 60) \
        FLIPS=$(scaled 50 300) unit_tests build-asan "$@"
}
tsan_tests() {
    built tsan || return
    # GLib's slices pass memory between threads under locks that the sanitizer cannot see
    G_SLICE=always-malloc in_memory unit_tests build-tsan --suite threads
    SPEED=fast tsan_e2e tsan
}
# tsan_e2e LABEL
tsan_e2e() {
    G_SLICE=always-malloc in_memory e2e_of "$1" "$ROOT/build-tsan/kafkafs" tsan
}

# ---- faults and fuzzing ----------------------------------------------------------------------------------------------

# campaigns LABEL [CAMPAIGN...]: counts the output of tests/fault/run. Its last line has the totals; a line that begins
# with FAIL is explained by the indented lines below it; a line `skipped: REASON` is a skipped test.
campaigns() {
    local label=$1 sums line
    shift
    limited tests/fault/run build/kafkafs "$@" >"$LOGS/$label.log" 2>&1 </dev/null
    if sums=$(tail -n 1 "$LOGS/$label.log" | grep -oE '^[0-9]+ passed, [0-9]+ failed'); then
        count "${sums%% *}" "$(cut -d' ' -f3 <<<"$sums")" 0
    else
        failed "$label"
        echo "FAILED $label gave no result: $LOGS/$label.log"
        tail -n 15 "$LOGS/$label.log" | sed 's/^/    /'
    fi
    # each failure with what is said below it
    awk '/^[^ ]/ { on = /^FAIL/; n = 0 } on && n++ < 40 { print "    " $0 }' "$LOGS/$label.log"
    mapfile -t -O ${#FAILURES[@]} FAILURES < <(sed -n "s/^FAIL:\? */$label: /p" "$LOGS/$label.log")
    while read -r _ line; do skipped "$label" "$line"; done < <(grep -E '^ *skipped:' "$LOGS/$label.log")
}
stage_faults() {
    check mistakes tests/simulation/mistakes.py build
    check unit-mistakes tests/simulation/mistakes.py build --unit
    campaigns faults
}
stage_fuzz() {
    local target name seconds running=0 names=()
    seconds=$(scaled 2 3600)
    built fuzz || return
    for target in build-fuzz/tests/fuzz/fuzz_*; do
        [ -x "$target" ] && [ ! -d "$target" ] || continue
        name=$(basename "$target")
        names+=("$name")
        [ "$running" -lt "$JOBS" ] || { wait -n; running=$((running - 1)); }
        {
            fuzz "$target" "tests/fuzz/corpus/${name#fuzz_}" "$seconds" >"$LOGS/$name.out" 2>&1 </dev/null
            echo $? >"$LOGS/$name.status"
        } &
        running=$((running + 1))
    done
    wait
    for name in "${names[@]}"; do
        check "$name" sh -c "tail -n 40 '$LOGS/$name.out'; exit $(cat "$LOGS/$name.status")"
    done
}
# fuzz TARGET CORPUS SECONDS: what it finds on the way is kept apart from the corpus in the repository.
fuzz() {
    local found
    found=$(mktemp -d)
    "$1" -seed="$SEED" -max_total_time="$3" -timeout=10 -rss_limit_mb=2048 -print_final_stats=1 -artifact_prefix="$LOGS/" "$found" "$2"
}

# ---- what does not fit in CI ------------------------------------------------------------------------------------------

# The seeds of the kept recordings are below 1000, so these sequences are other ones.
new_recordings() {
    local seeds
    mapfile -t seeds < <(seq $((SEED * 1000 + 1)) $((SEED * 1000 + 10)))
    can_mount recordings ${#seeds[@]} || return
    archive_classes
    in_memory tap recordings tests/golden/record build/kafkafs "${seeds[@]}"
}
benchmarks() {
    is_root bench "$(count_tests tests/bench/*.bats)" || return
    archive_classes
    # no time is judged, so the JVMs need not optimize
    JVM_OPTIONS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote' \
        e2e bench "$ROOT/build/kafkafs" "$ROOT"/tests/bench/*.bats
}
slow_java_tests() {
    archive_classes
    SPEED=slow JOBS=1 in_memory e2e release-java "$ROOT/build/kafkafs" "$ROOT"/tests/java/*.bats
}
all_asan_tests() {
    local files
    built asan || return
    asan_unit_tests --suite slow_asan
    check simulation-asan build-asan/tests/simulation/sim --twice --seeds "$(scaled 200 2000)"
    mapfile -t files < <(untagged no-asan "$ROOT"/tests/{e2e/*,compat}/*.bats)
    JOBS=$((JOBS + 1)) in_memory e2e release-asan "$ROOT/build-asan/kafkafs" "${files[@]}"
}
slow_tsan_tests() {
    built tsan || return
    SPEED=slow tsan_e2e release-tsan
}
# Quick parts come first, so that a failure shows early. A part that needs a background build comes after parts that
# leave CPU time for it. The recordings need an idle machine, so they come after the last of those builds.
stage_release() {
    local -x EXTENDED=1
    part clang clang_example
    part pipelines in_memory check pipelines tests/lib/random_pipelines.py build/kafkafs --seeds 500
    part java slow_java_tests
    part bench benchmarks
    part campaigns jvm_campaigns kafka soak_control soak kafka_soak_control kafka_soak
    part tsan slow_tsan_tests
    part asan all_asan_tests
    part lag lag_tests
    part cross cross_tests
    part old-systems old_system_tests
    part recordings new_recordings
    part elsewhere other_tools_and_kernels
    part suites live_suites kafka-4.4 kafka-2.8 kafka-3.9 zk state-combined state-dedicated recipes
    part fresh bare_roots
}

# ---- what the tests left behind --------------------------------------------------------------------------------------

check_leftovers() {
    check mounts-left no_mounts_left
    check processes-left processes_end
}
no_mounts_left() {
    local left
    left=$(mounts_below "$SCRATCH" | grep -vxF "$MEMORY")
    [ -z "$left" ] || { echo "$left"; return 1; }
}
# the guardian of a daemon that was killed ends a moment after it
processes_end() {
    local _
    for _ in {1..100}; do
        ! no_processes_left >/dev/null || return 0
        sleep 0.1
    done
    no_processes_left
}
# processes with arguments below SCRATCH
no_processes_left() {
    pgrep -af "${SCRATCH##*/}"
    [ $? = 1 ]
}
