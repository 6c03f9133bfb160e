# --clone: a new cluster from the tree of another one, pure
libclone = static_library('kafka_clone', files(
    'brokers.c', 'clone.c', 'contents.c', 'left_out.c', 'offline.c', 'report.c', 'settings.c', 'tree.c'),
    include_directories: root, dependencies: [config_dep, kafka_dep])
clone_dep = declare_dependency(link_with: libclone, dependencies: [config_dep, kafka_dep])
