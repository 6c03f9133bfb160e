# typed admin operations, shared by the mount and the server
libadmin = static_library('kafka_admin', files('document.c', 'notifications.c', 'placement.c', 'topic_index.c'),
    include_directories: root, dependencies: [config_dep, kafka_dep])
admin_dep = declare_dependency(link_with: libadmin, dependencies: [config_dep, kafka_dep])
