config_uses = [tree_dep, kafka_dep, openssl, libm]
config_tables = custom_target('config_tables',
    input: ['generate.py', 'kafka-3.9.json', 'kafka-4.4.json'], output: 'config_tables.c',
    command: [find_program('python3'), '@INPUT0@', '@INPUT1@', '@INPUT2@', '@OUTPUT@'])
libconfig = static_library('kafka_config', config_tables, files(
    'broker_handler.c', 'config_edit.c', 'credential.c', 'definition.c', 'describe.c', 'document.c',
    'dynamic_broker.c', 'entity.c', 'entity_node.c', 'files.c', 'java_text.c', 'listener_update.c', 'log_level.c',
    'likely_name.c', 'logins.c',
    'manager.c', 'nearest.c', 'node_name.c', 'notification.c', 'notifications.c', 'quota.c', 'quota_handler.c',
    'reconfiguration.c', 'requirements.c', 'sanitizer.c', 'saved_secret.c', 'throttle.c', 'topic_config.c', 'topic_handler.c',
    'unapplied.c', 'validate.c', 'value.c', 'views.c'),
    include_directories: root, dependencies: config_uses)
config_dep = declare_dependency(link_with: libconfig, dependencies: config_uses)
