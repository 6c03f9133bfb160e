project('kafkafs', 'c',
    version: '0.10.0',
    license: 'Apache-2.0',
    meson_version: '>= 0.61',
    default_options: ['c_std=gnu17', 'warning_level=3', 'buildtype=debugoptimized', 'b_lundef=true'])

cc = meson.get_compiler('c')
add_project_arguments(cc.get_supported_arguments([
    '-D_GNU_SOURCE', '-DFUSE_USE_VERSION=312',
    '-Wshadow', '-Wstrict-prototypes', '-Wmissing-prototypes', '-Wold-style-definition', '-Wpointer-arith',
    '-Wwrite-strings', '-Wundef', '-Wformat=2', '-Wvla', '-Wimplicit-fallthrough', '-Wno-unused-parameter',
    '-Wno-pedantic', '-fno-strict-aliasing', '-fno-common']), language: 'c')
add_project_arguments('-DKAFKAFS_VERSION="@0@"'.format(meson.project_version()), language: 'c')
# Older versions of GCC wrongly report designated initializers that contain a compound literal.
if cc.get_id() == 'gcc' and cc.version().version_compare('< 12')
    add_project_arguments('-Wno-missing-field-initializers', language: 'c')
endif
# A call that the oldest supported GLib lacks gives a warning.
add_project_arguments('-DGLIB_VERSION_MIN_REQUIRED=GLIB_VERSION_2_68', '-DGLIB_VERSION_MAX_ALLOWED=GLIB_VERSION_2_68', language: 'c')
if get_option('standalone')
    # The static library of OpenSSL 3.5 has an internal tls_free() too.
    add_project_arguments('-DKAFKAFS_STANDALONE', '-Dtls_free=kafkafs_tls_free', language: 'c')
endif

root = include_directories('.')
threads = dependency('threads')
# find_library() would look among this machine's libraries, also for the static file.
libm = declare_dependency(link_args: '-lm')
glib = dependency('glib-2.0', version: '>= 2.68')
fuse = dependency('fuse3', version: '>= 3.10')
# LMDB itself has no lmdb.pc. Only some distributions add one.
lmdb = dependency('lmdb', required: false)
if not lmdb.found()
    lmdb = cc.find_library('lmdb', has_headers: 'lmdb.h')
endif
if cc.get_define('MDB_VERSION_MAJOR', prefix: '#include <lmdb.h>', dependencies: lmdb) != '0'
    error('LMDB 1.0 and later cannot open kafkafs\'s store; install LMDB 0.9')
endif
cjson = dependency('libcjson')
yajl = dependency('yajl')
zlib = dependency('zlib')
openssl = dependency('openssl', version: '>= 3')
sasl = dependency('libsasl2')
kerberos = [dependency('krb5-gssapi'), dependency('krb5')]

subdir('fs')
subdir('controller')

standalone_dep = []
if get_option('standalone')
    subdir('controller/program/standalone')
endif

# the program; `mount -t fuse.kafkafs` finds it in the standard directories
kafkafs = executable('kafkafs', program_sources, include_directories: root,
    dependencies: [cluster_dep, source_dep, client_dep, check_dep, clone_dep, repository_dep, fusefs_dep, standalone_dep],
    install: true)

install_man('controller/program/man/kafkafs.1', 'controller/program/man/kafkafs.5')
install_data('controller/program/completion.bash', rename: 'kafkafs',
    install_dir: get_option('datadir') / 'bash-completion' / 'completions')
docdir = get_option('datadir') / 'doc' / 'kafkafs'
install_subdir('docs', strip_directory: true, install_dir: docdir)
install_data('controller/program/dashboard.json', install_dir: docdir)
# where bats_load_library looks
install_data('controller/program/bats/kafkafs/load.bash', install_dir: 'lib/bats/kafkafs')
install_data('controller/program/completion.zsh', rename: '_kafkafs', install_dir: get_option('datadir') / 'zsh' / 'site-functions')

if get_option('tests')
    if not cc.has_header('sys/pidfd.h')
        error('the tests need glibc 2.36; to build only the program, add -Dtests=false')
    endif
    subdir('tests')
endif
