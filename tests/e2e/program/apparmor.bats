# Ubuntu's AppArmor profile lets fusermount3 mount only in a few places. tests/elsewhere loads the real profile, and names
# a directory that it forbids. Anywhere else, these tests imitate the profile's files and its refusal.
# shellcheck disable=SC2016 # The inner shells expand the variables.
load ../../lib/mount

setup() {
    new_cluster
    [ -n "${FORBIDDEN_BY_APPARMOR-}" ] || needs_mount_namespace
    PLACE=${FORBIDDEN_BY_APPARMOR-/srv}
    CAN_MOUNT=$(<"$BATS_TEST_DIRNAME/../../lib/can-mount")
    export KAFKAFS PLACE CAN_MOUNT
}

# confined SHELL_CODE: runs it as an ordinary user, in the forbidden directory. PROFILE is the text of the imitated profile.
# In a chroot, the kernel grants no user namespace, as on Ubuntu.
confined() {
    if [ -n "${FORBIDDEN_BY_APPARMOR-}" ]; then
        (cd "$(mktemp -d -p "$PLACE")" && bash -c "$1" 3>&- 4>&-)
        return
    fi
    PROFILE=${PROFILE-profile fusermount3} unshare -m sh -ec 'exec 5<"$KAFKAFS"; mount -t tmpfs -o dev tmpfs /srv; cd /srv
        cat <&5 >kafkafs; chmod 755 kafkafs; mknod -m 666 fuse c 10 229; mount --bind fuse /dev/fuse
        install -m 4755 /bin/false helper; mount --bind helper "$(command -v fusermount3)"
        cp -a /etc etc; ln -sf /proc/self/mounts etc/mtab; mkdir -p etc/apparmor.d; rm -rf etc/apparmor.d/disable
        echo "$PROFILE" >etc/apparmor.d/fusermount3; mount --bind etc /etc
        mkdir -p module/apparmor/parameters; echo Y >module/apparmor/parameters/enabled; mount --bind module /sys/module
        mkdir root; mount --rbind / root
        exec chroot root env -i -C /srv PATH=/usr/bin KAFKAFS=/srv/kafkafs CAN_MOUNT="$CAN_MOUNT" \
            setpriv --reuid=65534 --regid=65534 --clear-groups bash -c "$0"' "$1" 3>&- 4>&-
}
MOUNT='mkdir mnt; "$KAFKAFS" --brokers=1 cluster mnt'
CHECK='TMPDIR=$PWD bash -c "$CAN_MOUNT"'
REMEDY='AppArmor lets fusermount3 mount only below your home directory, /mnt, /media or /tmp'

# bats test_tags=kernel
@test "a mount point that AppArmor forbids gets the places that it allows, and no advice about containers" {
    local command
    for command in "$MOUNT" "$CHECK"; do
        run -1 confined "$command"
        [[ $output == *"$REMEDY"* && $output != *container* ]] || fail "$output"
    done
}

@test "--run names the variables that choose its mount point" {
    [ -z "${FORBIDDEN_BY_APPARMOR-}" ] || skip 'a user namespace may work here'
    run -125 confined 'TMPDIR=$PWD "$KAFKAFS" --brokers=1 --run cluster -- true'
    [[ $output == *"$REMEDY"*TMPDIR* && $output != *container* ]] || fail "$output"
}

@test "control: a profile that is not enforced is not blamed" {
    local command
    [ -z "${FORBIDDEN_BY_APPARMOR-}" ] || skip 'the real profile is enforced here'
    for command in "$MOUNT" "$CHECK"; do
        PROFILE='profile fusermount3 flags=(complain)' run -1 confined "$command"
        [[ $output == *container* && $output != *"$REMEDY"* ]] || fail "$output"
    done
}
