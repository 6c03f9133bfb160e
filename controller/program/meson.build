# the whole cluster: what the program wires between store and mount
libcluster = static_library('kafka_cluster', files('cluster.c', 'no_brokers.c'), include_directories: root,
    dependencies: [tree_dep, client_dep])
cluster_dep = declare_dependency(link_with: libcluster, dependencies: [namespace_dep, engine_dep, server_dep])

program_sources = files('main.c', 'app.c', 'ask_roles.c', 'ask_survey.c', 'asked.c', 'cat.c', 'check.c', 'clone.c',
    'clone_groups.c', 'clone_offsets.c', 'daemon.c', 'find_source.c', 'help.c', 'log_dirs.c', 'mount_options.c',
    'options.c', 'run.c', 'run_child.c', 'run_moves.c', 'run_namespace.c', 'run_place.c', 'run_report.c', 'run_saved.c',
    'run_undo.c', 'repository.c', 'status.c', 'mounted.c', 'mounted_file.c', 'dump.c')
