# What the static file needs in place of the libraries' own ways to find modules, certificates and helpers. The linker
# puts each __wrap_NAME in front of NAME, also for the calls inside those libraries.
standalone_wrapped = ['dlopen', '__libc_dlopen_mode', 'g_strerror',
    '_sasl_load_plugins', '_sasl_done_with_plugins', '_sasl_get_plugin', '_sasl_locate_entry',
    'X509_get_default_cert_file', 'X509_get_default_cert_dir', 'OSSL_PROVIDER_try_load', 'execvp', 'posix_spawnp',
    'lstat64']
standalone_link_args = ['-static-pie']
foreach name : standalone_wrapped
    standalone_link_args += '-Wl,--wrap=' + name
endforeach
standalone_dep = declare_dependency(link_args: standalone_link_args,
    sources: files('ca_bundle.c', 'fusermount.c', 'mtab.c', 'no_modules.c', 'old_ciphers.c', 'sasl_plugins.c'))
