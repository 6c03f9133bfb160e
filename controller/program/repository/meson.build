# a directory of topics, quotas and ACLs, for --save, --diff and --apply
librepository = static_library('kafka_repository', files(
    'apply.c', 'base.c', 'complaints.c', 'current.c', 'definitions.c', 'deletions.c', 'differences.c', 'expected.c',
    'ignored_paths.c', 'order.c', 'parse.c', 'permissions.c', 'preview.c', 'repository.c', 'save.c'),
    include_directories: root, dependencies: namespace_dep)
repository_dep = declare_dependency(link_with: librepository, dependencies: namespace_dep)
