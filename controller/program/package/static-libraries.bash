# shellcheck shell=bash
# Fills SYSROOT with the static libraries that kafkafs links; sourced by `static`.

# Debian has no static library of these, so they are built from its source packages.
SOURCES=(cjson krb5)
PACKAGES=(libc6-dev linux-libc-dev libglib2.0-dev libpcre2-dev libfuse3-dev liblmdb-dev libyajl-dev zlib1g-dev libssl-dev
    libsasl2-dev libkeyutils-dev)
# Debian 13's OpenSSL and GLib need more, and its libglib2.0-dev only depends on the package with the files.
if [ "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release 2>/dev/null)" != bookworm ]; then
    PACKAGES=("${PACKAGES[@]/libglib2.0-dev/libgio-2.0-dev}" libzstd-dev libsysprof-capture-4-dev)
fi

# Writes the names and checksums of the current files to WORK/wanted.
find_libraries() {
    debs_own_suites "$WORK/own-apt" >"$WORK/suites"
    debs_open "$WORK/apt" "$ARCH" deb deb-src <"$WORK/suites"
    cd "$WORK" || return
    {
        debs_apt download --print-uris "${PACKAGES[@]}"
        debs_apt source --only-source --print-uris "${SOURCES[@]}"
    } >wanted
}

# Writes a line `SOURCE VERSION COPYRIGHT_FILE` for each library to WORK/libraries.
unpack_libraries() {
    local package source version
    debs_use "$WORK/apt" "$ARCH"
    debs_unpack "$SYSROOT" "${PACKAGES[@]}" >"$WORK/packages"
    while read -r package source version; do
        unpack_copyright "$package"
        echo "$source $version $SYSROOT/usr/share/doc/$package/copyright"
    done <"$WORK/packages" >"$WORK/libraries"
    for source in "${SOURCES[@]}"; do
        debs_source "$WORK/$source" "$source"
        version=$(dpkg-parsechangelog -l "$WORK/$source/debian/changelog" -S Version)
        echo "$source $version $WORK/$source/debian/copyright" >>"$WORK/libraries"
    done
    # Debian's file for Kerberos gives only a summary.
    cat "$WORK/krb5/NOTICE" >>"$WORK/krb5/debian/copyright"
    # Without the links to shared libraries, nothing can be linked with one by mistake.
    find "$SYSROOT" -name '*.so' -delete
    ln -s libyajl_s.a "$LIBDIR/libyajl.a"
}

# The documentation of a package can be a link to that of another package.
unpack_copyright() {
    local directory=$SYSROOT/usr/share/doc/$1
    [ -e "$directory/copyright" ] || debs_unpack "$SYSROOT" "$(readlink "$directory")" >&2
}

# describe NAME LIBRARIES [INCLUDE_DIRECTORY]: writes a file for pkg-config.
describe() {
    printf '%s\n' "Name: $1" "Description: $1" 'Version: 0' "Libs: -L/usr/lib/$TRIPLET $2" "Cflags: ${3:+-I$3}" \
        >"$LIBDIR/pkgconfig/$1.pc"
}

build_cjson() {
    cd "$WORK/cjson" || return
    "${COMPILER[@]}" "${FLAGS[@]}" "-O$OPTIMIZATION" -DENABLE_LOCALES -c cJSON.c
    "$TRIPLET-ar" rcs "$LIBDIR/libcjson.a" cJSON.o
    install -D -m 644 cJSON.h "$SYSROOT/usr/include/cjson/cJSON.h"
    describe libcjson '-lcjson -lm' /usr/include/cjson
}

# Builds only the client libraries. The variables answer the checks that would have to run a program of the target.
build_kerberos() {
    local directory libraries='-lkrb5 -lk5crypto -lcom_err -lkrb5support -lkeyutils -lresolv'
    cd "$WORK/krb5/src" || return
    [ -x configure ] || autoreconf
    ./configure --host="$TRIPLET" --prefix=/usr --sysconfdir=/etc --localstatedir=/var --runstatedir=/run \
        --enable-static --disable-shared --disable-rpath --disable-nls --disable-pkinit --with-tls-impl=no \
        --without-system-verto --without-libedit --without-lmdb --with-keyutils \
        CC="${COMPILER[*]}" CFLAGS="${FLAGS[*]} -O$OPTIMIZATION" LDFLAGS=-static AR="$TRIPLET-ar" WARN_CFLAGS=-w \
        PKG_CONFIG=false krb5_cv_attr_constructor_destructor=yes,yes ac_cv_func_regcomp=yes ac_cv_printf_positional=yes
    for directory in util/support util/et util/profile include lib/crypto lib/krb5 lib/gssapi; do
        make -j "$(nproc)" -C "$directory"
    done
    cp -L lib/lib{gssapi_krb5,krb5,k5crypto,com_err,krb5support}.a "$LIBDIR"
    (cd include && cp --parents com_err.h krb5.h krb5/krb5.h gssapi/*.h "$SYSROOT/usr/include")
    describe krb5 "$libraries"
    describe krb5-gssapi "-lgssapi_krb5 $libraries"
}
