# typed admin operations, shared by the mount and the server
libadmin = static_library('kafka_admin', files('acls.c', 'assign.c', 'config_edit.c', 'config_requests.c', 'config_undo.c', 'configs.c',
    'document.c', 'drain.c', 'hosted_rules.c', 'lookup.c', 'notifications.c', 'placement.c', 'protected_keys.c', 'reassignments.c',
    'reread.c', 'settings.c', 'topic_index.c', 'topics.c', 'undo.c', 'znode_executor.c'),
    include_directories: root, dependencies: [client_dep, config_dep, kafka_dep])
admin_dep = declare_dependency(link_with: libadmin, dependencies: [client_dep, config_dep, kafka_dep])
