# shellcheck shell=bash disable=SC2034,SC2317 # bats calls these functions and reads their variables
# Bats records the call stack before every command, which can be half of the CPU time of a test that mounts. These
# functions replace its traps, and record the stack only when a command fails or the time is up.
# bats --trace keeps the originals, which also give the line of a failed teardown or of a test's own `return`.
if [ "${BATS_TRACE_LEVEL:-0}" = 0 ]; then
    bats_debug_trap() {
        trap - DEBUG
    }
    bats_error_trap() {
        bats_check_status_from_trap
        # bats 1.13 keeps the id of its watchdog in a local variable, which a failure removes. It would then wait for the timeout.
        declare -g BATS_killer_pid=${BATS_killer_pid-}
        [ -n "$BATS_DEBUG_LAST_STACK_TRACE_IS_VALID" ] || bats_capture_stack_trace
        BATS_DEBUG_LAST_STACK_TRACE_IS_VALID=1
    }
    bats_timeout_trap() {
        echo "the time was up in: $BASH_COMMAND" >>"$BATS_OUT"
        bats_capture_stack_trace
        unset 'BATS_DEBUG_LAST_STACK_TRACE[0]' # bash has no line number for the command that a signal interrupts
        BATS_DEBUG_LAST_STACK_TRACE_IS_VALID=1 BATS_TIMED_OUT=1
        exit 1
    }
fi
