# questions to brokers that run elsewhere
client_deps = [wire_dep, kafka_dep, net_dep, threads]
libclient = static_library('kafka_client', files(
    'address.c', 'auto_creation.c', 'call.c', 'client.c', 'connection.c', 'early.c', 'greeting.c', 'handshakes.c', 'messages.c',
    'node_check.c', 'oauth.c', 'oauth_settings.c', 'peer.c', 'peer_context.c', 'peer_end.c', 'peer_receive.c', 'race.c', 'refusals.c',
    'remote_reads.c', 'request.c', 'results.c', 'security.c', 'settings.c', 'timeouts.c', 'token.c'),
    include_directories: root, dependencies: client_deps)
client_dep = declare_dependency(link_with: libclient, dependencies: client_deps)
