# shellcheck shell=bash
# The set-up that mnt-example/run and tests/run share before they call tests/lib/build.
# shellcheck source=tests/lib/packages.bash
. "${BASH_SOURCE[0]%/*}/packages.bash"

# Why this user cannot mount here, with the remedies. It is empty if they can.
MOUNT_FAULTS=

# check_mount NEED
check_mount() {
    local options=()
    [ -z "$MOUNT_FAULTS" ] || return 0
    [ "$1" != run ] || options=(--run)
    if ! MOUNT_FAULTS=$("${BASH_SOURCE[0]%/*}/can-mount" "${options[@]}"); then
        printf '%s\n' "$0: cannot mount here:" "$MOUNT_FAULTS" >&2
        [ "$1" = optional ]
    fi
}

# set_up NEED GROUP...: checks that this user can mount, and installs these groups of packages. NEED is one of:
#   mount      it fails without an ordinary mount
#   run        it fails without the mount of `kafkafs --run`, which can also be in a user namespace
#   optional   it reports the obstacle and goes on
set_up() {
    FUSE3_PENDING=1 check_mount "$1" || return 1
    install_packages "${@:2}" || return 1
    # The trial mount needs fusermount3, which may have been installed just now.
    check_mount "$1"
}
