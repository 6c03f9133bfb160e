# Installs the Debian packages of tests/lib/packages. Where it cannot, it checks that their tools and libraries are there.

has_program() {
    PATH=$PATH:/usr/sbin:/sbin type -P "$1" >/dev/null
}

# uninstalled_packages GROUP...: prints `PACKAGE KIND NAME` for each package of these groups that dpkg does not list.
uninstalled_packages() {
    local installed group package evidence
    installed=$(dpkg-query -W -f ' ${Package}=${db:Status-Status} ' 2>/dev/null) || true
    while read -r group package evidence; do
        if [[ -n $group && " $* " == *" $group "* && $installed != *" $package=installed "* ]]; then
            echo "$package $evidence"
        fi
    done <"$(dirname "${BASH_SOURCE[0]}")/packages"
}

# is_missing KIND NAME: whether the content of an uninstalled package is known to be missing.
is_missing() {
    local search=()
    case $1 in
    optional) return 1 ;;
    program) search=(has_program "$2") ;;
    file) search=(compgen -G "$2") ;;
    library) search=(pkg-config --exists "$2") ;;
    header) search=(cc -E -include "$2" -x c /dev/null) ;;
    esac
    if command -v "${search[0]}" >/dev/null; then
        ! "${search[@]}" >/dev/null 2>&1
    else
        # Only dpkg can tell now. Without it, the missing pkg-config or compiler is reported, and the next run checks.
        has_program dpkg-query
    fi
}

# missing_tools GROUP...: prints a line for each tool or library that these groups need and this machine lacks.
missing_tools() {
    local package kind name
    uninstalled_packages "$@" | sort -u | while read -r package kind name; do
        if is_missing "$kind" "$name"; then
            echo "  the $kind $name (Debian package $package)"
        fi
    done
}

as_root() {
    if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

# apt_install PACKAGE...
apt_install() {
    local marker=/etc/ssh/sshd_not_to_be_run
    echo "Installing these packages with apt-get: $*" >&2
    [ "$(id -u)" = 0 ] || echo "That needs root, so sudo may ask for your password." >&2
    # The tests start their own sshd on loopback. The package would also start one that listens on every address.
    if [[ " $* " == *" openssh-server "* ]]; then
        echo "installing openssh-server for the tests; its service stays off while $marker exists" >&2
        as_root install -D -m 644 /dev/null "$marker" || return 1
    fi
    as_root apt-get -qq update &&
        as_root env DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "$@" >/dev/null
}

# install_packages GROUP...: needs no network if all is there. Fails, and names what is missing, if it cannot install that.
install_packages() {
    local packages missing obstacle
    mapfile -t packages < <(uninstalled_packages "$@" | cut -d ' ' -f 1 | sort -u)
    [ ${#packages[@]} != 0 ] || return 0
    # Nobody is asked for a password if the tools came from elsewhere.
    if [ "$(id -u)" != 0 ] && [ -z "$(missing_tools "$@")" ]; then
        return 0
    fi

    if ! has_program apt-get || ! has_program dpkg-query; then
        obstacle="this system lacks apt or dpkg"
    elif [ "$(id -u)" != 0 ] && ! has_program sudo; then
        obstacle="you are not root, and there is no sudo"
    elif apt_install "${packages[@]}"; then
        return 0
    else
        obstacle="the installation failed"
    fi
    missing=$(missing_tools "$@")
    [ -n "$missing" ] || return 0
    printf '%s\n' "$0: $obstacle, so please install:" "$missing" >&2
    return 1
}

# provide_promtool DIRECTORY: puts promtool on PATH, if apt has it. It is unpacked instead of installed, because Debian 12
# has it only in the package that starts a Prometheus server. Only root may update apt's own indexes, so this has a copy.
provide_promtool() {
    local package=prometheus
    local options=(-o Dir::State::Lists="$1/lists" -o Dir::Cache="$1/cache" -o APT::Sandbox::User="$(id -un)")
    PATH=$PATH:$1/usr/bin
    if has_program promtool || ! has_program apt-get; then
        return 0
    fi
    mkdir -p "$1"/{lists/partial,cache} && apt-get -qq "${options[@]}" update || return 1
    [ -z "$(apt-cache "${options[@]}" search --names-only '^promtool$')" ] || package=promtool
    (cd "$1" && apt-get -qq "${options[@]}" download "$package" && dpkg-deb --fsys-tarfile ./*.deb | tar -x ./usr/bin/promtool &&
        rm -r ./*.deb lists cache)
}
