# the files of `.state`
state_uses = [admin_dep, broker_dep, check_dep, client_dep, config_dep, disk_dep, faults_dep, health_dep, kafka_dep, store_dep, wire_dep]
libstate = static_library('kafka_state', files(
    'acls_table.c', 'admin_files.c', 'advice.c', 'broker_configs.c', 'broker_logs.c', 'broker_metadata.c',
    'broker_quotas.c', 'brokers.c', 'cluster_status.c', 'controller_files.c', 'deleted_replicas.c', 'deletion.c', 'file.c',
    'for_commands.c',
    'for_people.c', 'group_advice.c', 'group_status.c', 'group_tables.c', 'groups.c', 'health_brokers.c', 'health_groups.c', 'health_hosted.c', 'health_moves.c',
    'health_reading.c', 'health_throttles.c', 'health_topics.c', 'held.c',
    'disk_survey.c', 'repair.c', 'hosted_survey.c', 'layout.c', 'listed.c', 'log_tables.c', 'lost_writes.c', 'mount_files.c', 'move_totals.c', 'partition_lists.c',
    'partitions_table.c', 'plans.c', 'problems.c', 'quorum.c', 'safe_to_stop.c', 'sharing.c', 'state.c', 'table.c',
    'topic_groups.c', 'topic_offsets.c', 'topic_size.c', 'topic_status.c', 'topics_document.c', 'topics_table.c',
    'views.c', 'waiting.c'),
    include_directories: root, dependencies: state_uses)
state_dep = declare_dependency(link_with: libstate, dependencies: state_uses)
