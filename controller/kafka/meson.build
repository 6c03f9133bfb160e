# what Kafka's words mean: requests, the values of znodes, listeners, properties
libkafka = static_library('kafka', files(
    'acl.c', 'acl_host.c', 'acl_model.c',
    'admin_znodes.c', 'broker_metadata.c', 'broker_znode.c', 'cluster_znodes.c', 'config_znode.c',
    'dialect.c', 'disk_batch.c', 'eligible.c', 'fields.c', 'full_logs.c', 'group_znodes.c', 'json.c', 'json_fields.c',
    'listeners.c', 'lookup.c', 'own_moves.c', 'partition_state_znode.c', 'properties.c', 'requests.c',
    'service.c', 'staged.c', 'topic_znode.c', 'uuid.c', 'znode_edits.c'),
    include_directories: root, dependencies: [tree_dep, cjson, libm])
kafka_dep = declare_dependency(link_with: libkafka, dependencies: [tree_dep, cjson, libm])
