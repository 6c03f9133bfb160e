# what a shell sees and may do: formats, values, actions
libnamespace = static_library('kafka_namespace', files(
    'acl_text.c', 'actions.c', 'admin_actions.c', 'broker_actions.c', 'config_forms.c', 'config_text.c', 'copied.c',
    'deletion_marks.c', 'live_rules.c', 'notified_topic.c', 'password_text.c', 'paths.c',
    'plain_edit.c', 'policy.c', 'polled_rules.c',
    'schema.c', 'state_actions.c', 'topic_actions.c', 'topic_documents.c', 'topic_saved_move.c', 'topic_value.c', 'values.c',
    'values_cluster.c', 'written_text.c'),
    include_directories: root, dependencies: [admin_dep, state_dep, config_dep, kafka_dep])
namespace_dep = declare_dependency(link_with: libnamespace, dependencies: [admin_dep, state_dep, config_dep, kafka_dep])
