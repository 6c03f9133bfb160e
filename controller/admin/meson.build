# typed admin operations, shared by the mount and the server
admin_deps = [moves_dep, plans_dep, readers_dep, client_dep, config_dep, kafka_dep]
libadmin = static_library('kafka_admin', files(
    'acl_advice.c', 'acl_batch.c', 'acl_numbers.c', 'acl_review.c',
    'assign.c', 'awaited_deletions.c', 'bare_topics.c', 'config_requests.c',
    'config_review.c', 'config_undo.c', 'config_warnings.c', 'config_words.c', 'effective.c', 'group_change.c', 'hosted_rules.c',
    'inherited_config.c', 'last_reads.c', 'line_fields.c', 'live_brokers.c', 'min_isr.c', 'missing_topic.c', 'old_kafka.c',
    'op_add_partitions.c', 'op_alter_acls.c', 'op_alter_config.c', 'op_apply_topics.c', 'op_create_topic.c', 'op_create_topics.c',
    'op_delete_group.c', 'op_delete_records.c', 'op_delete_topics.c', 'op_elect_leaders.c', 'op_set_offsets.c',
    'op_stage.c', 'op_stage_disks.c', 'op_stage_members.c', 'op_unregister_broker.c', 'partition_limits.c', 'positions.c',
    'protected_keys.c', 'record.c', 'reread.c', 'runner.c', 'staged_lines.c', 'staging.c', 'stopped_clients.c', 'targets.c',
    'topic_batch.c', 'topic_index.c', 'topic_parts.c', 'topic_readers.c',
    'undo.c', 'undo_script.c', 'unshown_keys.c', 'usage.c', 'write.c', 'writer.c',
    'confirm/confirm.c', 'confirm/held_writes.c', 'confirm/limits.c', 'confirm/review.c',
    'reassign/cordons.c', 'reassign/defaults.c', 'reassign/guards.c', 'reassign/keepers.c', 'reassign/log_dirs.c',
    'reassign/moves.c', 'reassign/op_reassign.c', 'reassign/op_set_max_moves.c', 'reassign/op_set_throttle.c',
    'reassign/pacing.c', 'reassign/requests.c', 'reassign/review.c', 'reassign/space.c', 'reassign/totals.c',
    'reassign/mover/config_writer.c', 'reassign/mover/mover.c', 'reassign/mover/progress.c', 'reassign/mover/steps.c',
    'reassign/mover/throttling.c', 'reassign/mover/unmount.c', 'reassign/mover/warnings.c'),
    include_directories: root, dependencies: admin_deps)
admin_dep = declare_dependency(link_with: libadmin, dependencies: admin_deps)
