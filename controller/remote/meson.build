# the brokers of a cluster that runs elsewhere, in `.state`
libremote = static_library('kafka_remote', files('brokers.c', 'config_queries.c',
    'configs.c', 'deletion.c',
    'group.c', 'group_lag.c', 'group_list.c', 'group_members.c', 'group_offsets.c', 'groups.c', 'log_dirs.c', 'metadata.c',
    'query.c', 'remote.c', 'settings.c', 'topic_size.c', 'tree_configs.c', 'views.c', 'zookeeper_executor.c'),
    include_directories: root, dependencies: [admin_dep, store_dep, client_dep, wire_dep, config_dep, kafka_dep])
remote_dep = declare_dependency(link_with: libremote, dependencies: [admin_dep, store_dep, client_dep, wire_dep, config_dep, kafka_dep])
