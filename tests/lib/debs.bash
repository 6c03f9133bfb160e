# shellcheck shell=bash
# Downloads Debian packages of any release or architecture without installing them. apt keeps its state for this in the
# directory DEBS, so the machine's own sources and architectures do not change. Sourced after packages.bash.

debs_apt() {
    apt-get -qq -o Dir::Etc::SourceList="$DEBS/sources.list" -o Dir::Etc::SourceParts=- -o Dir::State::Lists="$DEBS/lists" \
        -o Dir::State::Status=/dev/null -o Dir::Cache="$DEBS/cache" -o APT::Architecture="$DEBS_ARCH" \
        -o APT::Architectures="$DEBS_ARCH" -o APT::Sandbox::User="$(id -un)" "$@"
}

# debs_own_suites DIRECTORY: prints `MIRROR SUITE` for this machine's release of Debian and for its updates. The indexes
# of the machine's sources go into DIRECTORY, because only root may update the machine's own.
debs_own_suites() {
    local codename suite
    local apt=(apt-get -o Dir::State::Lists="$1/lists" -o Dir::Cache="$1/cache" -o APT::Sandbox::User="$(id -un)")
    codename=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    mkdir -p "$1"/{lists/partial,cache}
    "${apt[@]}" -qq update >&2 || return 1
    for suite in "$codename"{,-updates,-security}; do
        # shellcheck disable=SC2016 # apt expands it
        "${apt[@]}" indextargets --format '$(REPO_URI) $(CODENAME)' 'Origin: Debian' "Codename: $suite" | head -n 1
    done
}

# debs_use DIRECTORY ARCH: continues with the indexes that debs_open has fetched.
debs_use() {
    DEBS=$1 DEBS_ARCH=$2
}

# debs_open DIRECTORY ARCH TYPE...: reads `MIRROR SUITE` lines, and fetches their indexes. TYPE is deb or deb-src.
debs_open() {
    local mirror suite type
    debs_use "$1" "$2"
    mkdir -p "$DEBS"/{lists/partial,cache}
    while read -r mirror suite; do
        for type in "${@:3}"; do
            echo "$type [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages,Sources] $mirror $suite main"
        done
    done >"$DEBS/sources.list"
    if [ ! -s "$DEBS/sources.list" ]; then
        echo "apt has no mirror of Debian among its sources" >&2
        return 1
    fi
    debs_apt --error-on=any update
}

# debs_unpack DIRECTORY PACKAGE...: unpacks exactly these packages. Prints `PACKAGE SOURCE VERSION` for each.
debs_unpack() {
    local deb
    rm -rf "$DEBS/files"
    mkdir -p "$1" "$DEBS/files"
    (cd "$DEBS/files" && debs_apt download "${@:2}" >&2) || return 1
    for deb in "$DEBS"/files/*.deb; do
        dpkg-deb --extract "$deb" "$1" || return 1
        # shellcheck disable=SC2016 # dpkg-deb expands it
        dpkg-deb --show --showformat '${Package} ${source:Package} ${source:Version}\n' "$deb"
    done
}

# debs_source DIRECTORY PACKAGE: unpacks a source package into this new directory, with Debian's patches applied.
debs_source() {
    rm -rf "$DEBS/files"
    mkdir -p "$DEBS/files"
    (cd "$DEBS/files" && debs_apt source --only-source --download-only "$2") || return 1
    # apt has checked the files against the signed index
    dpkg-source --no-check --no-copy --extract "$DEBS"/files/*.dsc "$1"
}
