# reassignment plans and the placement of new replicas; pure
libplans = static_library('kafka_plans', files(
    'balance.c', 'balance_bytes.c', 'draft.c', 'drain.c', 'leveling.c', 'placement.c', 'preferred_leaders.c',
    'replica_map.c', 'replication_factor.c', 'rules.c', 'space.c', 'usable_brokers.c', 'warnings.c'),
    include_directories: root, dependencies: kafka_dep)
plans_dep = declare_dependency(link_with: libplans, dependencies: kafka_dep)
