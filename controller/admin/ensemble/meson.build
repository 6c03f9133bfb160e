# changes of a live cluster in ZooKeeper mode, and what `settled` waits for there
ensemble_uses = [admin_dep, store_dep]
libensemble = static_library('kafka_ensemble', files('awaited.c', 'verdict.c', 'zookeeper_executor.c'),
    include_directories: root, dependencies: ensemble_uses)
ensemble_dep = declare_dependency(link_with: libensemble, dependencies: ensemble_uses)
