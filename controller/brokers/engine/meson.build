# the threads, and the brokers that live and die in this process
libengine = static_library('kafka_engine', files(
    'broker_files.c', 'clients.c', 'cluster_dir.c', 'cluster_files.c', 'commands.c', 'config_queries.c',
    'control_requests.c', 'controller_thread.c', 'controller_thread_env.c',
    'engine.c', 'environment.c', 'hosted_broker.c', 'incarnation.c', 'jobs.c', 'known_brokers.c', 'messages.c',
    'properties_file.c', 'registration.c', 'shutdown.c', 'startup.c', 'state.c'),
    include_directories: root, dependencies: [core_dep, broker_dep, disk_dep, config_dep, faults_dep, store_dep])
engine_dep = declare_dependency(link_with: libengine, dependencies: [core_dep, broker_dep, disk_dep, config_dep, faults_dep, store_dep])
