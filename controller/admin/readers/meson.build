# what the cluster says now
readers_uses = [bootstrap_dep, broker_dep, client_dep, config_dep, kafka_dep, plans_dep, store_dep, wire_dep]
libreaders = static_library('kafka_readers', files(
    'acls.c',
    'broker_reads.c', 'certificates.c', 'disk_space.c', 'empty_searches.c', 'fallback.c', 'fetch.c', 'group.c', 'group_access.c',
    'group_barrier.c', 'group_list.c', 'group_lookup.c', 'group_members.c', 'group_offsets.c', 'group_proof.c',
    'groups.c', 'hidden_topics.c',
    'hosted_groups.c', 'hosted_reader.c', 'inventory.c', 'live_logs.c', 'live_partitions.c', 'live_reader.c',
    'live_topics.c', 'log_settings.c', 'message_ages.c', 'enforced_min_isr.c',
    'offsets_topic.c', 'plan_facts.c', 'probe_ids.c', 'query.c', 'quorum.c', 'readers.c', 'fresh_tree.c',
    'second_reading.c', 'series.c', 'settings.c', 'stored_groups.c', 'topic_definition.c', 'topic_users.c', 'unclean.c',
    'unowned.c', 'unread_offsets.c', 'topic_usage.c', 'topic_usage_list.c'),
    include_directories: root, dependencies: readers_uses)
readers_dep = declare_dependency(link_with: libreaders, dependencies: readers_uses)
