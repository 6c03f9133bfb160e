# Installs Debian packages; sourced by tests/run and mnt-example/run.

# missing_packages GROUP...: the packages of tests/lib/packages in these groups that are not installed.
missing_packages() {
    local list group package
    list=$(dirname "${BASH_SOURCE[0]}")/packages
    while read -r group package; do
        [[ " $* " == *" $group "* ]] || continue
        dpkg-query -W -f '${db:Status-Status}\n' "$package" 2>/dev/null | grep -qx installed || echo "$package"
    done < <(grep -v '^#' "$list")
}

apt_get() {
    local sudo=()
    [ "$(id -u)" = 0 ] || sudo=(sudo)
    DEBIAN_FRONTEND=noninteractive "${sudo[@]}" apt-get -qq "$@"
}

# The tests start their own sshd on loopback. The package would also start one that listens on every address.
keep_sshd_off() {
    local sudo=() marker=/etc/ssh/sshd_not_to_be_run
    [ "$(id -u)" = 0 ] || sudo=(sudo)
    echo "installing openssh-server for the tests; its service stays off while $marker exists" >&2
    "${sudo[@]}" install -D -m 644 /dev/null "$marker"
}

# install_packages GROUP...: installs what is missing; does nothing, and needs no network, when all is there.
install_packages() {
    local missing
    mapfile -t missing < <(missing_packages "$@")
    [ ${#missing[@]} = 0 ] && return 0
    if ! command -v apt-get >/dev/null; then
        echo "please install: ${missing[*]}" >&2
        return 1
    fi
    if [[ " ${missing[*]} " == *" openssh-server "* ]]; then
        keep_sshd_off || return 1
    fi
    apt_get update && apt_get install -y --no-install-recommends "${missing[@]}" >/dev/null
}

# provide_promtool DIRECTORY: puts promtool on PATH. It is unpacked instead of installed, because Debian 12 has it only
# in the package that starts a Prometheus server.
provide_promtool() {
    local package=prometheus
    PATH=$PATH:$1/usr/bin
    ! command -v promtool >/dev/null || return 0
    mkdir -p "$1" && apt_get update || return 1
    [ -z "$(apt-cache search --names-only '^promtool$')" ] || package=promtool
    (cd "$1" && apt-get -qq download "$package" && dpkg-deb --fsys-tarfile ./*.deb | tar -x ./usr/bin/promtool && rm ./*.deb)
}
