# the rules of one broker: pure
libbroker = static_library('kafka_broker', files(
    'alter_log_dirs.c', 'alter_partition.c', 'assignment.c', 'broker.c', 'controlled_shutdown.c', 'fetch.c',
    'followers.c', 'isr.c', 'isr_write.c',
    'leader_and_isr.c', 'loading.c', 'metadata_cache.c', 'notify_controller.c', 'paused_deletion.c', 'read_tree.c',
    'replica.c', 'replica_manager.c', 'request_work.c', 'stop_replica.c', 'update_metadata.c'),
    include_directories: root, dependencies: [kafka_dep])
broker_dep = declare_dependency(link_with: libbroker, dependencies: [kafka_dep])
