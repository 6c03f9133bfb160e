# shellcheck shell=bash
# The parts of tests/run that build kafkafs for other systems: the Debian package, the static file, another compiler,
# another architecture, the oldest libraries, and other tools and kernels. Sourced by stages.bash.

if [ "$(uname -m)" = aarch64 ]; then OTHER_ARCH=amd64; else OTHER_ARCH=arm64; fi

# packaging_step NAME COMMAND...: runs it with the CPU time that the tests leave, and keeps the result for packaging_passed.
packaging_step() {
    timeout "$((HANG_SECONDS * 3))" nice -n 19 "${@:2}" >"$LOGS/$1.out" 2>&1 && : >"$SCRATCH/$1-passed"
}
# Runs the package test and the builds of the selected stages in the background, one after the other.
start_packaging() {
    mkdir "$SCRATCH/static"
    (
        # Optimized programs are slow to compile. --long builds them, and tests/fresh/run builds such a package.
        [ "$LONG" = 1 ] || export DEB_BUILD_OPTIONS='noopt noautodbgsym' DEB_CFLAGS_APPEND=-g0
        if selected package && [ "$EUID" = 0 ] && [ -z "$MOUNT_FAULTS" ]; then
            packaging_step package tests/package/run
        fi
        export OUTPUT=$SCRATCH/static
        if selected package || will_run old-systems release; then
            packaging_step static controller/program/package/static
        fi
        ! will_run cross release || packaging_step cross controller/program/package/static "$OTHER_ARCH"
        ! will_run old-systems release || packaging_step old-libraries tests/package/old-libraries
    ) </dev/null >/dev/null 2>&1 &
    PACKAGING_PID=$!
    disown
}
# packaging_passed NAME
packaging_passed() {
    tail -s 0.1 --pid="$PACKAGING_PID" -f /dev/null
    cat "$LOGS/$1.out"
    [ -e "$SCRATCH/$1-passed" ]
}

# static_suite FILE SUITE
static_suite() {
    is_root "static-$2, whole suite" 1 || return
    tap "static-$2" tests/live/run --suite "$2" --logs "$LOGS/suites/static" "$1"
}

stage_package() {
    local file
    ! is_root package 1 || check package packaging_passed package
    check static packaging_passed static || return
    file=$(tail -n 1 "$LOGS/static.out")
    e2e_of static "$file" static
    e2e static "$file" "$ROOT/tests/package/static.bats"
    # For an ordinary user, the seccomp filter would turn off the setuid bit of fusermount3.
    if is_root "old-kernel, whole files" "$(tagged old-kernel tests/e2e/*/*.bats | wc -l)"; then
        BATS_WRAPPER=$ROOT/build/tests/fixture/old_kernel e2e_of old-kernel "$file" old-kernel
    fi
    static_suite "$file" empty-root
}

clang_example() {
    built clang && can_mount example-clang 1 || return
    KAFKAFS=$ROOT/build-clang/kafkafs check example-clang mnt-example/run --more
}

cross_tests() {
    check cross packaging_passed cross || return
    CROSS_FILE=$(tail -n 1 "$LOGS/cross.out") e2e cross "$ROOT/build/kafkafs" "$ROOT/tests/package/cross.bats"
}

# Tests with Debian 11's libraries and its fusermount, and tries every login with the static file.
old_system_tests() {
    local file
    if check old-libraries packaging_passed old-libraries; then
        e2e_of old-libraries "$ROOT/build-old/kafkafs" old-libraries
    fi
    check static packaging_passed static || return
    file=$(tail -n 1 "$LOGS/static.out")
    e2e release-static "$file" "$ROOT/tests/package/static.bats"
    static_suite "$file" logins
}

# Much of the work in a root uses only one core, such as installing packages, so two releases run at once.
bare_roots() {
    local release releases
    read -ra releases <<<"${RELEASES:-bookworm trixie}"
    is_root fresh ${#releases[@]} || return
    JOBS=$((JOBS < 2 ? JOBS : 2)) taps fresh bare_root "${releases[@]}"
    for release in "${releases[@]}"; do
        sed -nE "/^== (skipped|total)/,/^[0-9]+ passed/s/^/   $release: /p" "$LOGS/fresh-$release/tests.log"
    done
}
bare_root() {
    HANG_SECONDS=$((HANG_SECONDS * 4)) limited tests/fresh/run "$1" "$LOGS/fresh-$1"
}

other_tools_and_kernels() {
    is_root elsewhere 1 || return
    [ "$(uname -m)" = x86_64 ] || { skipped elsewhere "needs an x86-64 machine"; return; }
    HANG_SECONDS=$((HANG_SECONDS * 4)) tap elsewhere tests/elsewhere/run "$LOGS/elsewhere"
    (cd "$LOGS/elsewhere" && grep -sE '^(== Linux|[0-9]+ passed)' unstable.log linux-*.log | sed 's/\.log:/: /; s/^/   /')
}
