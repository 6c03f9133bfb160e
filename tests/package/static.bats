# What only the static file must do. KAFKAFS names it. tests/live/empty_root.py tries its logins.
# shellcheck disable=SC2016 # inner shells expand the variables in single quotes
load ../lib/mount
load ../lib/proxy

setup() {
    new_cluster
}

# on_foreign_machine COMMAND...: runs it where every setting asks for a module, and adds the files that it opens to W/opened.
on_foreign_machine() {
    printf '%s: compat\n' passwd group hosts services >"$W/nsswitch.conf"
    printf '%s\n' openssl_conf=init '[init]' providers=providers '[providers]' legacy=on '[on]' activate=1 >"$W/openssl.cnf"
    printf '%s\n' '[libdefaults]' default_realm=TEST dns_lookup_kdc=false '[plugins]' 'hostrealm = {' \
        "module = foreign:$(echo /usr/lib/*/libnss_compat.so.2)" '}' >"$W/krb5.conf"
    OPENSSL_CONF=$W/openssl.cnf KRB5_CONFIG=$W/krb5.conf CHARSET=ISO-8859-2 unshare -m sh -ec '
        mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf
        exec strace -f -qq -A -o "$0/opened" -e trace=open,openat "$@"' "$W" "$@"
}

opened_libraries() {
    grep -oE '[^/"]+\.so(\.[0-9]+)*"' "$W/opened" | tr -d '"' | sort -u | xargs
}

# use_modules PROGRAM: looks up names, reads UTF-16 and an old key store, and logs in with PLAIN and Kerberos.
use_modules() {
    start_hosted
    start_proxy
    echo secret >"$P/expect.SaslAuthenticate"
    cd "$W" || return
    printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN sasl.username=anna sasl.password=secret | iconv -t UTF-16 >plain
    on_foreign_machine "$1" --command-config=plain --dump "$C" >dump || true
    on_foreign_machine "$1" --command-config=plain --dump "${C/127.0.0.1/localhost}" >dump-by-name || true
    on_foreign_machine "$1" -o uid=nobody,gid=nogroup "$C" missing 2>said-of-names || true
    # GLib converts the text of an error from CHARSET.
    on_foreign_machine "$1" --command-config=missing --dump "$C" 2>said-of-files || true
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=anna -keyout anna.pem -out anna.pem
    openssl pkcs12 -export -legacy -in anna.pem -passout pass:secret -out anna.p12
    printf '%s\n' security.protocol=SSL ssl.keystore.location=anna.p12 ssl.keystore.password=wrong >tls
    on_foreign_machine "$1" --command-config=tls --dump "$C" 2>said-of-keys || true
    printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.kerberos.keytab=missing >kerberos
    on_foreign_machine "$1" --command-config=kerberos --dump "$C" 2>said-of-tickets || true
}

@test "it loads no shared library, whatever the machine's settings ask for" {
    needs_mount_namespace
    use_modules "$KAFKAFS"
    is "$(opened_libraries)" ""
    grep /brokers/ids/1 dump
    grep /brokers/ids/1 dump-by-name
    grep 'mount point missing: No such file or directory' said-of-names
    grep 'No such file or directory' said-of-files
    grep 'ssl.keystore.password is wrong' said-of-keys
    grep 'no Kerberos ticket' said-of-tickets
}

@test "control: the same commands make the normal build load each kind of module" {
    needs_mount_namespace
    local library
    use_modules "$BATS_TEST_DIRNAME/../../build/kafkafs"
    for library in libnss_compat.so.2 ISO8859-2.so legacy.so libplain.so; do
        [[ " $(opened_libraries) " == *" $library "* ]] || fail "$library is not among $(opened_libraries)"
    done
}

@test "it hosts a cluster in a root that has only /proc, /dev and a container's /etc/mtab" {
    needs_mount_namespace
    mkdir -p "$W"/root/{proc,dev,mnt,etc}
    ln -s /proc/mounts "$W/root/etc/mtab"
    cp "$KAFKAFS" "$W/root/kafkafs"
    unshare -m bash -ec 'cd "$0"; mount -t proc proc proc; mount --rbind /dev dev
        chroot . /kafkafs --brokers=3 /cluster /mnt
        trap "umount mnt" EXIT
        mkdir -p mnt/brokers/topics/orders/partitions/0
        cat mnt/.state/settled
        ls -d cluster/broker-*/orders-0' "$W/root" 3>&- 4>&-
}

# as_user_with PROGRAM SCRIPT: runs the script as nobody, in the directory W/home, on a machine that has only this
# fusermount. Each tool needs its full path there. The setuid copy is visible only in the test's mount namespace.
as_user_with() {
    mkdir -p "$W/home"
    unshare -m sh -ec 'mount -t tmpfs none "$0"; cd "$0"; mkdir bin mnt; cp "$1" kafkafs
        [ -z "$2" ] || install -m 4755 "$2" bin/fusermount
        chown nobody . mnt
        mknod -m 666 fuse c 10 229; mount --bind fuse /dev/fuse
        mount --bind /dev/null "$(realpath /bin/fusermount3)"
        mount --rbind . /mnt; cd /mnt
        exec setpriv --reuid=nobody --regid=nogroup --clear-groups env PATH=/mnt/bin /bin/sh -exc "$3"' "$W/home" "$KAFKAFS" "$@" 3>&- 4>&-
}

@test "a user mounts with FUSE 2's fusermount, also over a dead mount" {
    needs_mount_namespace
    local old=$BATS_TEST_DIRNAME/../../build-old/bullseye/bin/fusermount
    [ -e /etc/mtab ] || skip "without /etc/mtab, fusermount unmounts nothing for an ordinary user"
    [ "${EXTENDED-}" = 1 ] || skip "only the release stage fetches Debian 11's fusermount"
    [ -x "$old" ] || fail "run tests/package/old-libraries first"
    [[ $("$old" -V) == *' 2.9.'* ]]
    refused 'needs fusermount3' as_user_with '' './kafkafs --brokers=1 cluster mnt'
    as_user_with "$old" '
        ./kafkafs --brokers=1 cluster mnt
        trap "fusermount -uz mnt" EXIT
        /bin/mkdir -p mnt/brokers/topics/orders/partitions/0
        daemon=$(/usr/bin/pgrep --ns $$ --nslist mnt -x kafkafs)
        kill -9 $daemon
        while /bin/ls mnt/.state/topics; do :; done
        ./kafkafs cluster mnt
        [ -d mnt/brokers/topics/orders ]
        [ "$(/bin/grep -c " /mnt/mnt " /proc/self/mountinfo)" = 1 ]'
}

@test "the archive has the program, the manual and the bats library, and works in any prefix" {
    mkdir -p "$W/prefix/share"
    chmod 700 "$W/prefix/share"
    tar -xzf "$KAFKAFS.tar.gz" -C "$W/prefix"
    is "$(stat -c %a "$W/prefix/share")" 700
    cmp "$KAFKAFS" "$W/prefix/bin/kafkafs"
    ls "$W"/prefix/share/{man/man1/kafkafs.1,man/man5/kafkafs.5,doc/kafkafs/licenses.txt}
    # shellcheck disable=SC2016 # Markdown
    sed -n '/^```bash$/,/^```$/{/^```/!p}' "$W/prefix/share/doc/kafkafs/guide/bats.md" >"$W/manual.bats"
    run -0 env -i PATH="$W/prefix/bin:/usr/bin:/bin" BATS_LIB_PATH="$W/prefix/lib/bats" bats "$W/manual.bats" 3>&- 4>&-
    [[ $output == *'ok 1 '* ]]
}

@test "a user without sudo can look up the libraries" {
    needs_mount_namespace
    mkdir "$W/home"
    cp "$BATS_TEST_DIRNAME"/../lib/{packages,debs}.bash "$W/home"
    chown nobody "$W/home"
    run -0 unshare -m sh -ec 'mount --bind "$0" /mnt; cd /mnt; exec setpriv --reuid=nobody --regid=nogroup --clear-groups bash -ec "$1"' \
        "$W/home" 'sudo() { exit 1; }; . ./packages.bash; . ./debs.bash; debs_own_suites /mnt/apt'
    [[ $output == *" $(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)"* ]]
}

@test "the notices name each library, with the licence texts that they refer to" {
    local name
    for name in kafkafs glibc glib2.0 pcre2 fuse3 lmdb yajl zlib openssl cyrus-sasl2 keyutils cjson krb5 \
        /usr/share/common-licenses/{LGPL-2.1,Apache-2.0}; do
        grep -A 20 "^======== $name " "$KAFKAFS.licenses.txt" | grep -v ======== | grep -q . || fail "no notice for $name"
    done
}
