# connections to servers elsewhere: TCP, TLS, SASL
libnet = static_library('net', files('jaas.c', 'jks.c', 'keys.c', 'sasl.c', 'scram.c', 'settings.c', 'stream.c', 'tls.c'),
    include_directories: root, dependencies: [tree_dep, openssl, sasl])
net_dep = declare_dependency(link_with: libnet, dependencies: [tree_dep, openssl, sasl])
