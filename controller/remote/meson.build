# the brokers of a cluster that runs elsewhere, in `.state`
libremote = static_library('kafka_remote', files('alter_reassignments.c', 'config_queries.c', 'configs.c', 'deletion.c', 'log_dirs.c', 'metadata.c', 'remote.c',
    'settings.c', 'survey.c', 'tree_configs.c', 'zookeeper_executor.c', 'config_requests.c'),
    include_directories: root, dependencies: [admin_dep, store_dep, client_dep, wire_dep, config_dep, kafka_dep])
remote_dep = declare_dependency(link_with: libremote, dependencies: [admin_dep, store_dep, client_dep, wire_dep, config_dep, kafka_dep])
