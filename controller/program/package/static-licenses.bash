# shellcheck shell=bash
# The licence notices that must be passed on with the static file; sourced by `static`.

print_notice() {
    printf '\n======== %s ========\n\n' "$1"
    cat "$2"
}

# print_licenses NAME
print_licenses() {
    local source version file name release
    release=$(sed -n 's/^PRETTY_NAME="\(.*\)"$/\1/p' /etc/os-release)
    # The compiler adds its runtime library.
    {
        cat "$WORK/libraries"
        version=$("$TRIPLET-gcc" -dumpversion)
        echo "gcc-$version $("$TRIPLET-gcc" -dumpfullversion) /usr/share/doc/gcc-$version-base/copyright"
    } >"$WORK/notices"
    cat <<TEXT
$1 contains code from these source packages of $release:

$(cut -d' ' -f1,2 "$WORK/notices" | sed 's/^/    /')

Their notices follow. \`apt-get source NAME\` fetches the source code of each. Some are under the GNU LGPL, which lets
you link kafkafs with a changed version: in kafkafs's source code, run controller/program/package/static, replace the
library below build-static/, and run it again.
TEXT
    print_notice kafkafs "$ROOT/LICENSE"
    while read -r source version file; do
        print_notice "$source $version" "$file"
    done <"$WORK/notices"
    # Debian's notices refer to these texts instead of repeating them.
    for file in /usr/share/common-licenses/*; do
        name=$(basename "$file")
        if cut -d' ' -f3- "$WORK/notices" | xargs -d '\n' grep -qE "common-licenses/$name([^-.0-9A-Za-z]|\.?$|\. )"; then
            print_notice "$file" "$file"
        fi
    done
}
