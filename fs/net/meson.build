# connections to servers elsewhere: TCP, TLS, SASL
net_deps = [tree_dep, openssl, sasl, kerberos]
libnet = static_library('net', files('addresses.c', 'certificate.c', 'detour.c', 'host_name.c', 'identities.c', 'jaas.c',
    'java_options.c', 'jks.c', 'kerberos.c', 'keys.c', 'pkcs12.c', 'sasl.c', 'scram.c', 'settings.c', 'shortage.c', 'socks.c',
    'stream.c', 'tls.c'),
    include_directories: root, dependencies: net_deps)
net_dep = declare_dependency(link_with: libnet, dependencies: net_deps)
