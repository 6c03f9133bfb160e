# cmocka 2 deprecates assert_in_range, but cmocka 1, which Debian 12 and 13 have, lacks its replacements.
cmocka = declare_dependency(dependencies: dependency('cmocka'), compile_args: '-DCMOCKA_DISABLE_DEPRECATION_WARNINGS',
    link_args: '-Wl,--wrap=_cmocka_run_group_tests',
    link_with: static_library('test_filter', 'fixture/test_filter.c', dependencies: [dependency('cmocka'), glib]))
subdir('fixture')
subdir('unit')
subdir('simulation')
subdir('bench')

# tests/java/acl_model.bats compares its answers with Kafka's.
executable('acl_answers', 'java/acl_answers.c', include_directories: root, dependencies: kafka_dep)

# libraries that tests preload into kafkafs, and the checker of recorded histories
if get_option('b_sanitize') == 'none'
    shared_module('shim', 'fault/shim.c', name_prefix: '', dependencies: cc.find_library('dl', required: false))
    shared_module('leak', 'fault/leak.c', name_prefix: '', dependencies: cc.find_library('dl', required: false))
    executable('linearizable', 'fault/linearizable.c')
    shared_module('lag', 'lag/lag.c', name_prefix: '', dependencies: cc.find_library('dl', required: false))
endif

if get_option('fuzz')
    subdir('fuzz')
endif
