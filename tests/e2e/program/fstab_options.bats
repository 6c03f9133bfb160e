# Options that lines of fstab have for mount(8) and FUSE. command.bats has the common ones.
load ../../lib/mount

setup() {
    new_cluster
}

@test "sync and dirsync reach the kernel, and the options for mount(8) alone are accepted" {
    start_kafkafs -o sync,dirsync,rw,dev,suid,exec,nodev,nosuid,noexec,auto,noauto,user,nouser,users,owner,group \
        -o default_permissions,atime,diratime,norelatime,strictatime,nostrictatime,nolazytime,comment=text,log=all
    is "$(findmnt -no OPTIONS "$M" | tr , '\n' | grep sync | sort | xargs)" 'dirsync sync'
}

@test "allow_root admits no other user" {
    needs_root 'use allow_root'
    start_kafkafs -o allow_root,async
    cd "$M"
    refused "$EACCES" setpriv --reuid=65534 --regid=65534 --clear-groups ls brokers
    cd /
    stop_kafkafs
    start_kafkafs -o allow_other
    cd "$M"
    setpriv --reuid=65534 --regid=65534 --clear-groups ls brokers
}

# A mount with these needs SELinux, so they are only parsed.
@test "the options of SELinux are accepted" {
    local option
    for option in context fscontext defcontext rootcontext; do
        "$KAFKAFS" --dump -o "$option=system_u:object_r:fusefs_t:s0" - <<</brokers
    done
    refused no_such_context "$KAFKAFS" --dump -o no_such_context=x - <<</brokers
}
