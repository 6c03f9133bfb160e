# hosted brokers answer Kafka's own tools
server_deps = [wire_dep, broker_dep, admin_dep, config_dep, faults_dep, kafka_dep, net_dep, readers_dep, store_dep, threads, libm]
libserver = static_library('kafka_server', files('acl_requests.c', 'addresses.c', 'admission.c', 'apis.c', 'authorizer.c', 'alter_configs.c', 'auto_creation.c', 'call.c', 'coordinators.c', 'create_partitions.c', 'create_topics.c',
    'delete_topics.c', 'describe_configs.c', 'dispatch.c', 'elect_leaders.c', 'entities.c', 'failures.c', 'gate.c', 'login.c', 'sasl.c', 'subjects.c',
    'group_offsets.c', 'groups.c', 'log_dirs.c', 'metadata.c', 'network.c', 'new_topic.c', 'leader_logs.c', 'quotas.c', 'reassignments.c', 'resources.c', 'scram.c', 'server.c', 'operation.c', 'transactions.c', 'unsupported.c', 'waiting.c'),
    include_directories: root, dependencies: server_deps)
server_dep = declare_dependency(link_with: libserver, dependencies: server_deps)
