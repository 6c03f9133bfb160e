# the files of `.state`
state_uses = [admin_dep, broker_dep, check_dep, client_dep, config_dep, kafka_dep, wire_dep]
libstate = static_library('kafka_state', files(
    'acls_table.c', 'broker_configs.c', 'broker_logs.c', 'broker_metadata.c', 'broker_quotas.c', 'brokers.c',
    'controller_files.c', 'create_topics.c', 'deletion.c', 'fields.c', 'group.c', 'group_barrier.c', 'group_change.c',
    'group_list.c', 'group_members.c', 'group_offsets.c', 'group_proof.c', 'groups.c', 'held.c', 'hosted_groups.c',
    'hosted_reader.c', 'inventory.c', 'live_logs.c', 'live_partitions.c', 'live_reader.c', 'live_topics.c',
    'log_tables.c', 'mount_files.c', 'op_delete_group.c', 'op_delete_records.c', 'op_set_offsets.c',
    'partition_lists.c', 'plans.c', 'positions.c', 'query.c', 'quorum.c', 'safe_to_stop.c', 'state.c', 'table.c',
    'targets.c', 'throttle_file.c', 'topic_offsets.c', 'topic_size.c', 'topics_table.c', 'usage.c'),
    include_directories: root, dependencies: state_uses)
state_dep = declare_dependency(link_with: libstate, dependencies: state_uses)
