# kafka://: a cluster through its bootstrap servers
libbootstrap = static_library('kafka_bootstrap', files(
    'ages.c', 'omissions.c', 'opens.c', 'poller.c', 'read_access.c', 'read_cluster.c', 'read_configs.c',
    'read_topics.c', 'reader.c', 'reading.c', 'schedule.c', 'scope.c', 'status.c', 'deferred_settings.c', 'update.c'),
    include_directories: root, dependencies: [kraft_dep, client_dep, store_dep])
bootstrap_dep = declare_dependency(link_with: libbootstrap, dependencies: [kraft_dep, client_dep, store_dep])
