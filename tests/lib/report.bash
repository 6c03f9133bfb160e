# Counting and showing results; sourced by tests/run. Every stage adds what it ran to three totals.
PASSED=0 FAILED=0 SKIPPED=0
SKIPS=() FAILURES=()
NOT_RUN= # the summary's note on stages that were left out
HANG_SECONDS=1800
ONLY= # the parts that --only names, separated by commas
PART_NAMES=() # the parts of the stages so far, including those that --only has left out

# limited COMMAND...: a program that hangs is ended, and fails. A shell function has to limit its own waits.
limited() {
    local status=0
    [ "$(type -t "$1")" != function ] || { "$@"; return; }
    timeout --foreground -k 10 "$HANG_SECONDS" "$@" || status=$?
    [ $status != 124 ] || echo "# $1 has not ended after $HANG_SECONDS seconds"
    return $status
}

# count PASSED FAILED SKIPPED: adds to the totals.
count() {
    PASSED=$((PASSED + $1)) FAILED=$((FAILED + $2)) SKIPPED=$((SKIPPED + $3))
}

# failed NAME: counts one failed test.
failed() {
    count 0 1 0
    FAILURES+=("$1")
}

# check LABEL COMMAND...: one test that is a command; its output goes to a log, and is shown if it fails (returns 1).
check() {
    local label=$1 log status
    shift
    log=$LOGS/${label//[^A-Za-z0-9._-]/_}.log
    limited "$@" >"$log" 2>&1 </dev/null && { count 1 0 0; return 0; }
    status=$?
    failed "$label"
    echo "FAILED $label (exit $status, $log)"
    tail -n 40 "$log" | sed 's/^/    /'
    return 1
}

# skipped LABEL REASON [COUNT]: a test that cannot run here, or so many of them.
skipped() {
    local n
    count 0 0 "${3:-1}"
    for ((n = 0; n < ${3:-1}; n++)); do SKIPS+=("$1: $2"); done
}

# with_sums LABEL COMMAND...: runs the command, and prints how many tests it has counted and how long it took.
with_sums() {
    local -r at_start=("$PASSED" "$FAILED" "$SKIPPED" "$SECONDS")
    "${@:2}"
    printf '   %s: %d passed, %d failed, %d skipped (%d s)\n' "$1" \
        $((PASSED - at_start[0])) $((FAILED - at_start[1])) $((SKIPPED - at_start[2])) $((SECONDS - at_start[3]))
}

# stage NAME FUNCTION [ARG...]: runs a stage and prints its sums and its time.
stage() {
    local STAGE=$1
    echo "== $1"
    with_sums "$@"
}

# wanted PART: succeeds unless --only leaves this part out.
wanted() {
    [[ -z $ONLY || ,$ONLY, == *,"$1",* ]]
}

# part NAME COMMAND...: runs a part of a long stage. Its line of sums begins with the arguments that repeat it.
part() {
    PART_NAMES+=("$1")
    ! wanted "$1" || with_sums "$STAGE --only=$1" "${@:2}"
}

# A misspelt part would otherwise give a run that passes without testing anything.
check_part_names() {
    local name
    for name in ${ONLY//,/ }; do
        [[ " ${PART_NAMES[*]} " == *" $name "* ]] || failed "there is no part $name; these stages have: ${PART_NAMES[*]:-none}"
    done
}

# count_tap FILE STATUS: adds a TAP log. A test that was planned and never reported is a failure, and so is a status
# that no failure explains, and a log without tests. Shows what failed.
count_tap() {
    local file=$1 status=$2 sums name reason
    sums=$(awk -v status="$status" '
        /^1\.\.[0-9]+/ { planned += substr($1, 4) }
        /^(not )?ok .*# (skip|SKIP)/ { skipped++; next }
        /^ok / { passed++ }
        /^not ok / { failed++ }
        END {
            lost = planned - passed - skipped - failed
            if (lost > 0) failed += lost
            if ((status != 0 || planned == 0) && failed == 0) failed = 1
            print passed + 0, failed + 0
        }' "$file")
    # shellcheck disable=SC2086
    count $sums 0
    if [ "$(cut -d' ' -f2 <<<"$sums")" != 0 ]; then
        echo "FAILED in $file (exit $status)"
        show_failures "$file"
        mapfile -t -O ${#FAILURES[@]} FAILURES < <(tap_failures "$file")
        grep -qE '^not ok ' "$file" || tail -n 15 "$file" | sed 's/^/    /'
    fi
    while IFS=$'\t' read -r name reason; do skipped "$name" "$reason"; done < <(tap_skips "$file")
}

# show_failures FILE: each failed test with its output. Of a long output it shows the start, which names the assertion,
# and the end, which usually has the cause.
show_failures() {
    awk -v kept=20 '
        function show(i) {
            for (i = 1; i <= n; i++) {
                if (i <= kept || i > n - kept) print "    " line[i]
                else if (i == kept + 1) print "    [" n - 2 * kept " more lines]"
            }
            n = 0
        }
        /^(not )?ok / { show(); failed = /^not ok / && !/# SKIP/ }
        failed { line[++n] = $0 }
        END { show() }' "$1"
}

# tap_failures FILE: the names of the failed tests. If the log has none, the program has ended early, and the log is named.
tap_failures() {
    awk -v label="$(basename "$1" .tap)" '
        !/# (skip|SKIP)/ && sub(/^not ok [0-9]* *(- )?/, "") {
            sub(/ in [0-9]+ms/, "")
            print label ": " $0
            named = 1
        }
        END { if (!named) print label ": it has not reported all its tests, or its exit status is not 0" }' "$1"
}

# tap_skips FILE: NAME, a tab and REASON for each skipped test. cmocka has no reasons, so skip_because() prints
# one on the line before. cmocka 1 puts the name where TAP has the reason.
tap_skips() {
    awk '
        sub(/^# skip reason: /, "") { reason = $0 }
        sub(/^(not )?ok [0-9]+ (- )?/, "") {
            if (match($0, / ?# (skip|SKIP) ?/)) {
                name = substr($0, 1, RSTART - 1)
                rest = substr($0, RSTART + RLENGTH)
                if (name == "") name = rest; else if (rest != "") reason = rest
                sub(/ in [0-9]+ms$/, "", name)
                print name "\t" (reason == "" ? "no reason given" : reason)
            }
            reason = ""
        }' "$1"
}

# tap LABEL COMMAND...: runs a command that prints TAP, and counts its tests.
tap() {
    local log=$LOGS/$1.tap status=0
    shift
    limited "$@" >"$log" 2>&1 </dev/null || status=$?
    count_tap "$log" "$status"
}

# taps LABEL FUNCTION ITEM...: the same for FUNCTION ITEM with each item, JOBS at a time. Having no item is a failure.
taps() {
    local label=$1 function=$2 item name running=0
    shift 2
    [ $# != 0 ] || { check "$label has tests" false; return; }
    for item; do
        name=$LOGS/$label-$(basename "$item" .bats)
        [ "$running" -lt "$JOBS" ] || { wait -n; running=$((running - 1)); }
        {
            "$function" "$item" >"$name.tap" 2>&1 </dev/null
            echo $? >"$name.status"
        } &
        running=$((running + 1))
    done
    wait
    for item; do
        name=$LOGS/$label-$(basename "$item" .bats)
        count_tap "$name.tap" "$(cat "$name.status")"
    done
}

# list_skips: how often each test was skipped, and why. An ordinary user cannot run many tests, so these share one line.
list_skips() {
    printf '%s\n' "${SKIPS[@]}" | sed -E 's/.*: .*(needs|only) root.*/tests that need root/' | sort | uniq -c
}

# summary: the failures come last, so that they stay on the screen. Fails if a test failed or none passed.
summary() {
    if [ "$SKIPPED" != 0 ]; then
        echo "== skipped"
        list_skips
    fi
    [ -z "$NOT_RUN" ] || echo "== $NOT_RUN"
    [ -z "${MOUNT_FAULTS-}" ] || printf '%s\n' "== NO MOUNT WAS TESTED, because you cannot mount here:" "$MOUNT_FAULTS"
    if [ ${#FAILURES[@]} != 0 ]; then
        echo "== failed"
        printf '   %s\n' "${FAILURES[@]}"
    fi
    echo "== total ($SECONDS s)"
    echo "$PASSED passed, $FAILED failed, $SKIPPED skipped"
    [ "$FAILED" = 0 ] && [ "$PASSED" != 0 ]
}
