# shellcheck shell=bash
# Bare Debian roots, and the steps that tests/fresh/run and tests/elsewhere/run take in them. Both set LOGS.

# make_debian_root RELEASE DIRECTORY: the root has a clone of HEAD in /src. MIRROR replaces debootstrap's default mirror.
make_debian_root() {
    local file
    unshare --mount debootstrap --variant=minbase "$1" "$2" ${MIRROR:+"$MIRROR"}
    # The root uses this machine's network, so it needs the same names and certificate authorities.
    for file in /etc/hosts /usr/local/share/ca-certificates; do
        [ ! -e "$file" ] || cp -rL --parents "$file" "$2"
    done
    # If this machine uses a snapshot of the archive, the index of unstable has expired.
    apt-config dump Acquire::Check-Valid-Until >"$2/etc/apt/apt.conf.d/as-the-host"
    git clone -q --no-hardlinks "${BASH_SOURCE[0]%/*}/../.." "$2/src"
}

# run_steps LABEL NAME...: calls the function `step` with each name, and prints TAP. A step ends at its first failing
# command. The first step makes the root, so nothing runs after it has failed.
run_steps() {
    local label=$1 name status started number=0 failed=0
    shift
    echo "1..$#"
    for name; do
        number=$((number + 1)) started=$SECONDS
        # As the condition of an `if`, the subshell would ignore -e.
        (set -e; step "$name") >"$LOGS/$name.log" 2>&1 </dev/null
        status=$?
        if [ $status = 0 ]; then
            echo "ok $number $label: $name # $((SECONDS - started)) s"
            continue
        fi
        failed=1
        echo "not ok $number $label: $name (exit $status, $LOGS/$name.log)"
        tail -n 30 "$LOGS/$name.log" | sed 's/^/# /'
        [ $number != 1 ] || break
    done
    return $failed
}
