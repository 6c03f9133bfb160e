# the controller itself: pure
libcore = static_library('kafka_core', files(
    'alter_partition.c', 'broker_change.c', 'broker_node.c', 'change_words.c', 'context.c', 'controlled_shutdown.c',
    'controller_election.c', 'deleted_offsets.c', 'deletion.c', 'deletion_client.c', 'deletion_queue.c', 'deletion_reason.c',
    'deletion_request.c', 'dropped.c', 'events.c', 'failover.c', 'fenced.c', 'isr_change.c', 'isr_cleanup.c', 'leader_election.c',
    'leader_epoch.c', 'lists.c', 'log_dir_event.c', 'metrics.c', 'observer.c', 'offline_replicas.c',
    'partition_creation.c', 'partition_election.c', 'partition_views.c', 'partition_messages.c', 'partition_state.c',
    'preferred_election.c', 'producer_ids.c', 'reassignment.c', 'reassignment_node.c', 'reassignment_request.c',
    'reassignment_steps.c', 'reassignment_update.c', 'replica_state.c', 'request_batch.c', 'retry.c',
    'state_answers.c', 'state_node.c', 'topic_change.c', 'topic_node.c', 'watch.c'),
    include_directories: root, dependencies: [config_dep, kafka_dep])
core_dep = declare_dependency(link_with: libcore, dependencies: [config_dep, kafka_dep])
