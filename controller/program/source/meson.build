# the kinds of SOURCE
source_uses = [bootstrap_dep, ensemble_dep, namespace_dep, engine_dep, kraft_dep, store_dep, zookeeper_dep, saved_dep]
libsource = static_library('kafka_source', files('adopted.c', 'bootstrap.c', 'chroot.c', 'directory.c', 'ensemble.c',
    'new_store.c', 'observed.c', 'predecessor.c', 'source.c'), include_directories: root, dependencies: source_uses)
source_dep = declare_dependency(link_with: libsource, dependencies: source_uses)
