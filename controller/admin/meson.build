# typed admin operations, shared by the mount and the server
admin_deps = [moves_dep, plans_dep, readers_dep, client_dep, config_dep, kafka_dep]
libadmin = static_library('kafka_admin', files(
    'last_reads.c', 'line_fields.c', 'live_brokers.c', 'old_kafka.c', 'op_unregister_broker.c', 'positions.c', 'record.c',
    'write_polls.c', 'runner.c', 'targets.c', 'topic_index.c', 'undo.c', 'undo_script.c', 'write.c', 'writer.c',
    'acls/acl_advice.c', 'acls/acl_batch.c', 'acls/acl_numbers.c', 'acls/acl_review.c', 'acls/op_alter_acls.c',
    'configs/config_requests.c', 'configs/config_review.c', 'configs/config_undo.c', 'configs/config_warnings.c',
    'acls/acl_checks.c', 'acls/acl_commands.c', 'acls/acl_states.c',
    'configs/config_words.c', 'configs/effective.c', 'configs/hosted_rules.c', 'configs/min_isr_write.c', 'configs/op_alter_config.c',
    'configs/protected_keys.c', 'configs/quota_batch.c', 'configs/stopped_clients.c', 'configs/unshown_keys.c',
    'confirm/confirm.c', 'confirm/held_writes.c', 'confirm/limits.c', 'confirm/review.c',
    'groups/group_change.c', 'groups/op_delete_group.c', 'groups/op_set_offsets.c',
    'reassign/cordons.c', 'reassign/defaults.c', 'reassign/guards.c', 'reassign/keepers.c', 'reassign/log_dirs.c',
    'reassign/moves.c', 'reassign/op_reassign.c', 'reassign/op_set_limit.c',
    'reassign/pacing.c', 'reassign/requests.c', 'reassign/move_review.c', 'reassign/space.c', 'reassign/totals.c',
    'reassign/mover/config_writer.c', 'reassign/mover/mover.c', 'reassign/mover/progress.c', 'reassign/mover/steps.c',
    'reassign/mover/stay.c', 'reassign/mover/throttling.c', 'reassign/mover/unmount.c', 'reassign/mover/warnings.c',
    'staging/op_stage.c', 'staging/op_stage_disks.c', 'staging/op_stage_members.c', 'staging/staged_lines.c', 'staging/staging.c',
    'topics/assign.c', 'topics/awaited_deletions.c', 'topics/bare_topics.c', 'topics/dead_holders.c',
    'topics/inherited_config.c', 'topics/missing_topic.c', 'topics/op_add_partitions.c', 'topics/op_apply_topics.c', 'topics/op_create_topic.c',
    'topics/op_delete_records.c', 'topics/op_delete_topics.c', 'topics/op_elect_leaders.c',
    'topics/partition_limits.c', 'topics/topic_batch.c', 'topics/topic_parts.c', 'topics/topic_readers.c',
    'topics/usage_preview.c'),
    include_directories: root, dependencies: admin_deps)
admin_dep = declare_dependency(link_with: libadmin, dependencies: admin_deps)
