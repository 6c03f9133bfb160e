# typed admin operations, shared by the mount and the server
admin_deps = [moves_dep, plans_dep, readers_dep, client_dep, config_dep, kafka_dep]
libadmin = static_library('kafka_admin', files(
    'acl_advice.c', 'acl_numbers.c', 'acl_review.c', 'assign.c', 'bare_topics.c', 'config_requests.c', 'config_review.c',
    'config_undo.c', 'config_words.c', 'confirm/confirm.c', 'confirm/held_writes.c', 'confirm/limits.c', 'confirm/review.c',
    'effective.c', 'group_change.c', 'hosted_rules.c', 'inherited_config.c', 'last_reads.c', 'line_fields.c',
    'live_brokers.c', 'min_isr.c',
    'mover/config_writer.c', 'mover/mover.c', 'mover/progress.c', 'mover/steps.c', 'mover/throttling.c',
    'mover/unmount.c', 'mover/warnings.c', 'moves.c', 'old_kafka.c',
    'op_add_partitions.c', 'op_alter_acls.c', 'op_alter_config.c', 'op_create_topic.c',
    'op_create_topics.c', 'op_delete_group.c', 'op_delete_records.c', 'op_delete_topics.c', 'op_elect_leaders.c',
    'op_reassign.c', 'op_set_max_moves.c', 'op_set_offsets.c', 'op_set_throttle.c', 'op_stage.c', 'op_stage_disks.c',
    'op_stage_members.c', 'op_unregister_broker.c', 'positions.c', 'protected_keys.c', 'reassign_cordons.c',
    'reassign_defaults.c', 'reassign_guards.c', 'reassign_keepers.c',
    'reassign_log_dirs.c', 'reassign_pacing.c', 'reassign_requests.c',
    'reassign_review.c', 'reassign_space.c', 'reassign_totals.c', 'record.c', 'reread.c', 'runner.c', 'staged_lines.c',
    'staging.c', 'stopped_clients.c', 'targets.c', 'topic_index.c',
    'undo.c', 'undo_script.c', 'unshown_keys.c', 'usage.c', 'write.c', 'writer.c'),
    include_directories: root, dependencies: admin_deps)
admin_dep = declare_dependency(link_with: libadmin, dependencies: admin_deps)
