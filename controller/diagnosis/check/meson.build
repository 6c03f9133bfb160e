# the rules of --check, tables over a tree
libcheck = static_library('kafka_check', files(
    'access.c', 'admin.c', 'assignment.c', 'broker.c', 'check.c', 'cluster.c', 'config.c', 'deletion.c', 'election.c',
    'entity.c', 'findings.c', 'foreign_form.c', 'leftover.c', 'log_dirs.c', 'node.c', 'partition.c', 'quota.c', 'replica.c',
    'report.c', 'roles.c', 'rule.c', 'steps.c', 'stuck.c', 'survey.c', 'topic.c'),
    include_directories: root, dependencies: [config_dep, kafka_dep])
check_dep = declare_dependency(link_with: libcheck, dependencies: [config_dep, kafka_dep])
