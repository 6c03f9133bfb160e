# The set-up of mnt-example/run and tests/run on machines that lack something. No test here reaches the real apt-get or sudo.
# shellcheck disable=SC2016 # The scripts expand their variables.
# bats file_tags=slow
load tiny_project
load ../lib/machine

# machine UID PROGRAM...: this user runs the commands, and the programs are missing. dpkg lists only the package "listed".
machine() {
    cp -rs /usr/bin/. bin
    PATH=$PWD/bin
    script bin/id "echo $1"
    script bin/dpkg-query 'echo " listed=installed "'
    script bin/apt-get 'echo "[apt-get $*]" >&2'
    script bin/sudo 'echo "[password]" >&2; "$@"'
    (cd bin && rm -f "${@:2}")
    script tests/lib/build 'echo "[build]"; mkdir -p build; ln -sf /bin/true build/kafkafs'
    printf '%s\n' 'run present-tool program sh' 'build present-library library zlib' 'build present-header header stdio.h' \
        'run nicety optional' 'other unrelated program no-such-program' >tests/lib/packages
}
needs_absent_things() {
    printf '%s\n' 'run absent-tool program no-such-program' 'build absent-library library no-such-library' >>tests/lib/packages
}
ABSENT='so please install:
  the library no-such-library (Debian package absent-library)
  the program no-such-program (Debian package absent-tool)'

# both STATUS PATTERN: each of the two commands ends so, and its output matches.
# shellcheck disable=SC2053
both() {
    run "-$1" mnt-example/run
    [[ $output == $2 ]] || { echo "$output"; return 1; }
    run "-$1" tests/run build
    [[ $output == $2 ]] || { echo "$output"; return 1; }
}

@test "without dpkg, both commands go on if the tools are there, and otherwise name only the missing ones" {
    machine 0 dpkg-query apt-get
    both 0 '*\[build\]*'
    KAFKAFS='true' mnt-example/run
    needs_absent_things
    both 1 "*/run: this system lacks apt or dpkg, $ABSENT"
}

@test "without dpkg, everything that the real list requires is found on this machine" {
    local path=$PATH
    machine 0
    mkdir stubs
    mv bin/{dpkg-query,apt-get,sudo} stubs
    PATH=$PWD/stubs:$path run -0 bash -c '. "$0"; uninstalled_packages build | grep -q gcc && missing_tools build run test' \
        "$ROOT/tests/lib/packages.bash"
    [ "$output" = '' ]
}

@test "without pkg-config and dpkg, no library is called missing" {
    machine 0 dpkg-query apt-get pkg-config
    echo 'build pkg-config program pkg-config' >>tests/lib/packages
    both 1 $'*please install:\n  the program pkg-config (Debian package pkg-config)'
}

@test "a user is told what will be installed before sudo asks, and is not asked if nothing is missing" {
    machine 1000
    echo 'run listed program no-such-program' >>tests/lib/packages
    both 0 '!(*password*)'
    needs_absent_things
    both 0 'Installing these packages with apt-get: absent-library absent-tool nicety *sudo may ask*\[password\]*install*absent-tool*\[build\]*'
}

@test "a user without sudo, or whom sudo refuses, gets the list of what is missing" {
    machine 1000 sudo
    both 0 '*\[build\]*'
    needs_absent_things
    both 1 "*/run: you are not root, and there is no sudo, $ABSENT"
    script bin/sudo false
    both 1 "*/run: the installation failed, $ABSENT"
}

# ---- a machine that cannot mount ----

DOCKER='--device /dev/fuse --cap-add SYS_ADMIN --security-opt apparmor=unconfined'

# container CHANGE COMMAND...: runs it in a mount namespace that has a /dev/fuse for everybody, after this shell command.
container() {
    mkdir -p dev
    unshare -m sh -ec 'mount -t tmpfs none dev; mknod -m 666 dev/fuse c 10 229; mount --bind dev/fuse /dev/fuse; eval "$0"; exec "$@"' "$@"
}
NO_DEVICE='mount --bind /dev/null /dev/fuse'
NOT_SETUID='install /usr/bin/fusermount3 dev; mount --bind dev/fusermount3 /usr/bin/fusermount3'
NO_CAPABILITY=(setpriv --bounding-set -sys_admin --inh-caps -sys_admin)

real_mount_check() {
    needs_mount_namespace
    container 'true <>/dev/fuse' true || skip 'this machine has no FUSE'
    machine 0
    cp "$ROOT/tests/lib/can-mount" tests/lib
}

@test "the example names every obstacle and all of Docker's flags before it installs or builds" {
    real_mount_check
    run -0 container : mnt-example/run
    [[ $output == *'[apt-get '*'[build]'* ]]
    run -1 container "$NO_DEVICE" mnt-example/run
    [[ $output == *'modprobe fuse'*"$DOCKER" && $output != *'['* ]]
    run -1 container "$NO_DEVICE" "${NO_CAPABILITY[@]}" mnt-example/run --keep
    [[ $output == *'modprobe fuse'*'SYS_ADMIN is missing'*"$DOCKER" && $output != *'['* ]]
}

@test "a mount that is forbidden in another way is found by a trial, once fuse3 is installed" {
    real_mount_check
    rm bin/fusermount3
    script forbidden 'echo "mount failed: Permission denied" >&2; exit 1'
    script bin/apt-get 'cp forbidden bin/fusermount3'
    run -1 container : mnt-example/run --more
    [[ $output == *'A trial mount failed: mount failed: Permission denied'*"$DOCKER" && $output != *'[build]'* ]]
}

# check_as_nobody CHANGE [OPTION]: that user may be unable to reach the checkout, so the script comes as an argument.
check_as_nobody() {
    container "$1; mount -t tmpfs none /mnt; cd /" env PATH=/usr/bin TMPDIR=/mnt setpriv --reuid=65534 --regid=65534 --clear-groups \
        bash -c "$(<tests/lib/can-mount)" can-mount "${@:2}"
}

@test "an ordinary user who may mount passes the check, and one who may not gets the remedy" {
    needs_fusermount_for_users
    real_mount_check
    check_as_nobody :
    run -1 check_as_nobody 'chmod 600 dev/fuse'
    [[ $output == *'chmod 666 /dev/fuse'* ]]
    run -1 check_as_nobody "$NOT_SETUID"
    [[ $output == *'chmod u+s /usr/bin/fusermount3'* ]]
}

@test "a user namespace is enough for the example, as it is for kafkafs --run" {
    real_mount_check
    PATH=/usr/bin setpriv --reuid=65534 --regid=65534 --clear-groups unshare -Urm true || skip 'no user namespaces here'
    check_as_nobody "$NOT_SETUID" --run
}

@test "without a mount, tests/run counts each test that it skips and says so at the end, and CI fails" {
    machine 1000
    mkdir tests/compat
    printf '@test %s {\ntrue\n}\n' a b c | tee tests/compat/{one,two}.bats
    mkdir -p build/promtool/usr/bin
    script build/promtool/usr/bin/promtool true
    run -0 tests/run tests/compat/*.bats
    [[ ${lines[-1]} == '10 passed, 0 failed, 0 skipped' && $output != *'NO MOUNT'* ]]
    script tests/lib/can-mount 'echo "the remedy"; exit 1'
    run -0 tests/run tests/compat/*.bats
    [[ $output == *'the remedy'*'[build]'*'NO MOUNT WAS TESTED'*'the remedy'* ]]
    [ "${lines[-1]}" = '4 passed, 0 failed, 6 skipped' ]
    run -1 .ci/run tests/compat/*.bats
    [[ $output == *'the remedy' ]]
}
