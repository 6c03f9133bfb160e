# --run on machines that lack something: a device, a helper, /etc/mtab, /proc, or an entry for the user.
# bats file_tags=static,old-kernel,old-libraries
# shellcheck disable=SC2016,SC2154 # The commands expand their own variables, and `run` sets stderr.
load ../../lib/mount
load ../../lib/run
load ../../lib/ensemble
# shellcheck disable=SC2034 # The static file has no build directory beside it.
ENSEMBLE_PROGRAM=$BATS_TEST_DIRNAME/../../../build/tests/fixture/zookeeper

# as_user SETPRIV_ARGUMENT...: in a /tmp that has kafkafs, with a /dev/fuse for everybody and an /etc that has mtab.
# The shell code in PREPARE then changes that machine, as root. AS_UID is the user (default: nobody).
as_user() {
    unshare -m sh -ec 'exec 5<"$KAFKAFS"; mount -t tmpfs -o dev tmpfs /tmp; cd /tmp; cat <&5 >kafkafs; chmod 755 kafkafs
        mknod -m 666 fuse c 10 229; mount --bind fuse /dev/fuse
        cp -a /etc etc; ln -sf /proc/self/mounts etc/mtab; mount --bind etc /etc
        eval "${PREPARE-}"
        exec ${enter-} env -i -C /tmp PATH="$PATH" setpriv --reuid="${AS_UID-65534}" --regid=4712 --clear-groups "$@"' sh "$@"
}
# For PREPARE. The kernel gives a process in a chroot no user namespace.
CHROOT='mkdir root; mount --rbind / root; enter="chroot root"'
# After a command, this lists the mounts and mount points that --run has left.
THEN_LEFTOVERS='"$@"; status=$?; grep -F " /tmp/kafkafs." /proc/self/mounts; ls -d /tmp/kafkafs.* 2>/dev/null; exit $status'

needs_namespaces() {
    needs_mount_namespace
    as_user unshare -U true || skip 'user namespaces are not for ordinary users here'
}

@test "without /dev/fuse, the error names --cat, which works" {
    needs_mount_namespace
    without_fuse() { unshare -m sh -c 'mount --bind /dev/null /dev/fuse && exec "$@"' sh "$KAFKAFS" "$@"; }
    run -125 without_fuse --run "$LIVE" -- true
    [[ $output == *'/dev/fuse: '*--cat* ]]
    is "$(without_fuse --cat "$LIVE" brokers/topics)" orders
    is_tidy
}

@test "an ordinary user mounts with fusermount3, and stays in the namespace" {
    needs_mount_namespace
    [ "$(as_user sh -c 'grep NoNewPrivs /proc/self/status' | xargs)" != 'NoNewPrivs: 1' ] || skip 'setuid has no effect here'
    is "$(as_user ./kafkafs --run "$LIVE" -- sh -c 'ls brokers/topics; cat /proc/self/uid_map')" "orders
$(cat /proc/self/uid_map)"
}

@test "without a usable fusermount3, the user keeps the uid and gid in a user namespace" {
    needs_namespaces
    run -0 --separate-stderr as_user --no-new-privs ./kafkafs --run "$LIVE" -- \
        sh -c 'id -u; id -g; stat -c %u:%g brokers; ls brokers/topics; grep CapEff /proc/self/status'
    is "$(xargs <<<"$output")" '65534 4712 65534:4712 orders CapEff: 0000000000000000'
    [[ $stderr != *namespace* ]]
    run -255 as_user --no-new-privs ./kafkafs --run "$LIVE" -- sh -c 'exit 255'
    [[ $output == *'user namespace'*'ssh -F'* ]]
}

@test "without /etc/mtab, a user namespace takes the place of fusermount3" {
    needs_namespaces
    PREPARE='rm /etc/mtab' run -0 --separate-stderr as_user sh -c "$THEN_LEFTOVERS" sh ./kafkafs --run "$LIVE" -- ls brokers/topics
    is "$output" orders
}

@test "without /etc/mtab and without a user namespace, the error names the link, and no dead mount stays" {
    needs_mount_namespace
    PREPARE="rm /etc/mtab; $CHROOT" run -125 --separate-stderr as_user sh -c "$THEN_LEFTOVERS" sh ./kafkafs --run "$LIVE" -- true
    is "$output" ''
    [[ $stderr == *'kafkafs: cannot mount: '*'ln -s /proc/self/mounts /etc/mtab'* ]]
}

@test "a setting that forbids user namespaces is named" {
    needs_mount_namespace
    PREPARE="mount -t tmpfs tmpfs /proc/sys/kernel; echo 1 >/proc/sys/kernel/apparmor_restrict_unprivileged_userns; $CHROOT" \
        run -125 as_user --no-new-privs ./kafkafs --run "$LIVE" -- true
    [[ $output == *'AppArmor forbids it'*'Install the package fuse3'* ]]
}

@test "Kerberos finds its keyrings in the user namespace" {
    # These are the calls with which Kerberos looks for KEYRING:persistent and KEYRING:user.
    local find='keyctl link @u @s; keyctl search "$(keyctl get_persistent @s)" keyring _krb; keyctl search @u keyring _krb_test'
    needs_namespaces
    as_user keyctl session - keyctl get_persistent @s || skip 'this machine has no persistent keyrings'
    # The kernel keeps keyrings for each user, so this uid is one that no other run has at the same time.
    AS_UID=$((1000000 + $$)) run -0 --separate-stderr as_user --no-new-privs keyctl session - sh -c '
        ring=$(keyctl get_persistent @s); keyctl link @u @s
        keyctl newring _krb "$ring"; keyctl newring _krb_test @u
        keyctl session - ./kafkafs --run "$0" -- sh -c "$1"
        keyctl session - unshare -Uc sh -c "$1"
        keyctl clear "$ring"; keyctl clear @u' "$LIVE" "$find"
    is "${lines[*]:2}" "${lines[0]} ${lines[1]}" 'the keyrings that --run finds, followed by none in a plain namespace'
}

@test "a user who is not in /etc/passwd gets no warning of GLib, and has the name in USER" {
    local jaas='echo "Client { a.Krb5LoginModule required useKeyTab=true keyTab=\"/\${user.name}.keytab\"; };" >jaas'
    needs_namespaces
    AS_UID=47122 run -0 as_user --no-new-privs ./kafkafs -o write --run "$LIVE" -- sh -c 'echo flush.ms=5 >>config/topics/orders'
    [[ $output == *'kafkafs: the cluster was changed'*' /tmp/undo-'* && $output != *GLib* ]]
    start_ensemble
    AS_UID=47122 PREPARE=$jaas run -1 as_user env USER=anna ./kafkafs --zk-auth-file=jaas --dump "zk://$Z"
    [[ $output == */anna.keytab* && $output != *GLib* ]]
    AS_UID=47122 PREPARE=$jaas run -1 as_user ./kafkafs --zk-auth-file=jaas --dump "zk://$Z"
    [[ $output == *'${user.name} in the JAAS file is not replaced'*'set USER'* && $output != *somebody* ]]
    kill "$ENSEMBLE_PID"
}

@test "without /proc, what needs it says so, and the rest works" {
    needs_no_sanitizer 'a program needs /proc'
    needs_mount_namespace
    # With /etc/mtab, libfuse 3.17 unmounts through umount(8).
    cp -a /etc "$W/etc"
    ln -sf ../proc/self/mounts "$W/etc/mtab"
    without_proc() { unshare -m sh -c 'mount --bind "$0" /etc && mount -t tmpfs tmpfs /proc && exec "$@"' "$W/etc" "$KAFKAFS" "$@"; }
    is "$(without_proc --run "$LIVE" -- ls brokers/topics)" orders
    refused '/proc is not mounted' without_proc --brokers=1 --run new -- true
    refused '/proc is not mounted' without_proc --clone "$LIVE" clone
    refused '/proc is not mounted' without_proc --command-config=/dev/fd/0 --cat "$LIVE" brokers
    PREPARE='mount -t tmpfs tmpfs /proc' run -125 as_user ./kafkafs --run "$LIVE" -- true
    [[ $output == *'/proc is not mounted'* ]]
    is_tidy
}
