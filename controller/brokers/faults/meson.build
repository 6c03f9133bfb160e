# .state/faults and .state/requests
faults_deps = [config_dep, kafka_dep, threads]
libfaults = static_library('kafka_faults', files('fault_line.c', 'faults.c', 'request_log.c'),
    include_directories: root, dependencies: faults_deps)
faults_dep = declare_dependency(link_with: libfaults, dependencies: faults_deps)
