# turns a snapshot of the cluster into problems; pure
libhealth = static_library('kafka_health', files(
    'broker_rules.c', 'group_rules.c', 'group_tally.c', 'ignore.c', 'judging.c',
    'problems.c', 'rules.c', 'summary.c', 'topic_rules.c', 'transaction_rules.c'),
    include_directories: root, dependencies: readers_dep)
health_dep = declare_dependency(link_with: libhealth, dependencies: readers_dep)
