# The unit tests, a directory for each room of the program: `meson test --suite core`.

# The clusters, stores and kernels that tests of a room share.
store_fixture = declare_dependency(dependencies: [memory_store, zookeeper_dep], link_with: static_library('store_fixture',
    files('fs/store/store_fixture.c', '../fixture/plain_store.c', '../fixture/ensemble.c'), include_directories: root,
    dependencies: [store_dep, zookeeper_dep, cmocka]))
config_fixture = declare_dependency(dependencies: config_dep, link_with: static_library('config_fixture',
    files('config/config_fixture.c'), include_directories: root, dependencies: [config_dep, cmocka]))
memory_tree = declare_dependency(dependencies: memory_store, link_with: static_library('memory_tree',
    files('../fixture/memory_tree.c'), include_directories: root, dependencies: store_dep))
core_fixture = declare_dependency(dependencies: [core_dep, state_dep, memory_tree], link_with: static_library('core_fixture',
    files('core/world.c', 'core/world_brokers.c', 'core/world_env.c', 'core/world_view.c'), include_directories: root,
    dependencies: [core_dep, state_dep, memory_tree, cmocka]))
memory_cluster = declare_dependency(dependencies: [cluster_dep, memory_store], link_with: static_library('memory_cluster',
    files('../fixture/memory_cluster.c'), include_directories: root, dependencies: [cluster_dep, store_dep]))
# the kernel's side of the FUSE socket; tests and fuzzer share the stream of requests
fuse_kernel_dep = declare_dependency(dependencies: [fusefs_dep, memory_store, cmocka], link_with: static_library('fuse_kernel',
    files('fs/fuse/kernel.c', 'fs/fuse/policy.c', 'fs/fuse/requests.c', '../fixture/plain_store.c', '../fuzz/stream.c'),
    include_directories: root, dependencies: [fusefs_dep, cmocka]))
check_tree = declare_dependency(dependencies: [check_dep, saved_dep], link_with: static_library('check_tree',
    files('diagnosis/check/check_tree.c'), include_directories: root, dependencies: tree_dep,
    c_args: '-DCHECK_RULES="@0@"'.format(meson.current_source_dir() / 'diagnosis/check/check_rules.txt')))
mock_broker = declare_dependency(dependencies: client_dep, link_with: static_library('mock_broker',
    files('remote/client/mock_broker.c'), include_directories: root, dependencies: [client_dep, cmocka]))
kraft_fixture = declare_dependency(dependencies: kraft_dep, link_with: static_library('kraft_fixture',
    files('remote/kraft/kraft_fixture.c', '../fixture/metadata_log.c'), include_directories: root, dependencies: [kraft_dep, cmocka]))
# A test that links with this gets the fake cluster in place of the client and the monotonic clock.
fake_cluster = declare_dependency(dependencies: [cluster_dep, source_dep],
    link_args: ['-Wl,--wrap=client_ask', '-Wl,--wrap=g_get_monotonic_time', '-Wl,--wrap=g_usleep',
        '-Wl,--wrap=mover_start'],
    link_with: static_library('fake_cluster', files('../fixture/fake/access.c', '../fixture/fake/client.c',
        '../fixture/fake/cluster.c', '../fixture/fake/configs.c', '../fixture/fake/groups.c', '../fixture/fake/logs.c',
        '../fixture/fake/mount.c', '../fixture/fake/nodes.c', '../fixture/fake/request_text.c',
        '../fixture/fake/services.c', '../fixture/fake/topics.c'),
        include_directories: root, dependencies: [cluster_dep, source_dep, cmocka]))

# room: what its tests link with, and their names: ROOM/test_NAME.c
rooms = {
    'fs/base': [base_dep, ['config_providers', 'descriptors', 'encoding', 'errno_name', 'journal', 'line_reader', 'log',
        'process_watch', 'queue', 'settle', 'units', 'worker']],
    'fs/tree': [memory_tree, ['cover', 'file_name', 'mirror', 'path', 'plan', 'txn']],
    'fs/net': [net_dep, ['certificate', 'detour', 'host_name', 'jaas', 'jks', 'scram', 'socks', 'tls']],
    'remote/client': [mock_broker, ['addresses', 'client', 'early_kraft', 'timeouts', 'token']],
    'fs/store': [store_fixture, ['conformance', 'crash', 'faults', 'file', 'intake', 'model', 'record', 'store', 'text',
        'zookeeper', 'zookeeper_acls', 'zookeeper_servers']],
    'fs/saved': [saved_dep, ['saved']],
    'fs/fuse': [[fuse_kernel_dep, kafka_dep], ['callers', 'copy', 'guardian', 'journal_files', 'lines', 'lookups', 'notify', 'raw',
        'staging', 'state', 'steps', 'stream', 'tree', 'write']],
    'kafka/wire': [wire_dep, ['wire']],
    'kafka': [kafka_dep, ['acl_model', 'codec', 'codec_topics', 'json', 'properties', 'requests']],
    'config': [config_fixture, ['brokers', 'likely_name', 'manager', 'node_name', 'notification', 'quota', 'random', 'topics',
        'validate', 'value']],
    'program/clone': [[clone_dep, saved_dep], ['clone']],
    'diagnosis/check': [check_tree, ['check', 'leftovers', 'roles']],
    'remote/kraft': [kraft_fixture, ['follow', 'kraft', 'quorum']],
    'remote/bootstrap': [bootstrap_dep, ['connection']],
    'core': [core_fixture, ['broker_change', 'change_words', 'controller_election', 'deletion', 'faults', 'isr_change',
        'leader_election', 'log_dir_event', 'metrics', 'observer', 'partition_messages', 'reassignment', 'state_node', 'topic_change']],
    'brokers/broker': [broker_dep, ['alter_log_dirs', 'broker', 'controlled_shutdown', 'fetch', 'isr', 'log_dirs',
        'paused_deletion']],
    'brokers/disk': [disk_dep, ['log_dir', 'log_load', 'log_offsets', 'meta_properties']],
    'brokers/engine': [[engine_dep, state_dep, memory_store], ['cluster_files', 'controller_thread', 'engine', 'log_dirs']],
    'admin/ensemble': [[ensemble_dep, memory_tree], ['awaited']],
    'mount/state': [[state_dep, memory_tree], ['layout', 'table', 'views']],
    'admin/readers': [readers_dep, ['fetch', 'group']],
    'brokers/faults': [faults_dep, ['list']],
    'admin/moves': [moves_dep, ['move_queue', 'throttle', 'throttle_sharing']],
    'server': [[memory_cluster, kraft_dep], ['requests']],
    'admin': [namespace_dep, ['config_review', 'held_writes', 'operations', 'new_target', 'plan_rules', 'plans', 'positions',
        'last_reads', 'review', 'runner']],
    'mount/namespace': [namespace_dep, ['access_text', 'actions', 'live', 'paths', 'placement', 'rates', 'schema', 'topic_actions']],
    'program/repository': [repository_dep, ['order']],
    'admin/destructive': [[fake_cluster, repository_dep], ['acls', 'configs', 'groups', 'harm', 'moves', 'new_topics', 'quotas',
        'records', 'refused_deny', 'retries', 'safe_to_stop', 'space', 'topics', 'undo']],
    'admin/mover': [fake_cluster, ['brokers', 'cancels', 'limits', 'pacing', 'simulation', 'stay', 'throttling']],
    'admin/evidence': [fake_cluster, ['acl_effects', 'first_readings', 'group_lists', 'group_names', 'outcomes', 'probes', 'settings', 'shared_readings',
        'short_responses', 'stale_coordinators']],
    'diagnosis/health': [fake_cluster, ['brokers', 'clients', 'consumers', 'failures', 'ignore', 'partitions']],
    'remote/services': [fake_cluster, ['acls', 'configs', 'health', 'hidden_offsets', 'refusals']],
}
# functions that a test puts its own in front of
wrapped = {
    'admin/config_review': ['usage_read'],
    'admin/new_target': ['client_ask', 'client_endpoint', 'g_get_monotonic_time', 'g_usleep', 'poller_read',
        'poller_await_moves'],
    'admin/operations': ['client_ask', 'client_endpoint', 'client_principal', 'g_get_monotonic_time', 'g_usleep',
        'poller_read', 'poller_read_some', 'poller_await_moves'],
    'remote/bootstrap/connection': ['client_ask', 'g_get_monotonic_time', 'g_usleep'],
    'remote/client/addresses': ['getaddrinfo'],
    'fs/store/zookeeper': ['monotonic_ms', 'poll'],
    'fs/store/zookeeper_acls': ['monotonic_ms', 'poll'],
    'fs/store/zookeeper_servers': ['monotonic_ms', 'getaddrinfo', 'poll'],
    'remote/client/timeouts': ['g_get_monotonic_time', 'getaddrinfo'],
    'remote/client/token': ['g_get_monotonic_time'],
    'remote/client/client': ['g_get_monotonic_time'],
    'brokers/engine/engine': ['store_submit'],
    'brokers/engine/log_dirs': ['log_create', 'log_dir_check_names', 'inotify_add_watch', 'monotonic_ms'],
    'admin/evidence/shared_readings': ['fetch_join', 'mirror_count', 'pthread_cond_wait'],
    'remote/kraft/quorum': ['client_ask', 'g_get_monotonic_time', 'g_get_real_time'],
    'admin/mover/brokers': ['controller_thread_feed'],
    'admin/mover/cancels': ['controller_thread_feed'],
    'admin/mover/limits': ['controller_thread_feed'],
    'admin/mover/pacing': ['controller_thread_feed'],
    'admin/mover/simulation': ['controller_thread_feed', 'log_line'],
    'admin/mover/stay': ['controller_thread_feed'],
    'admin/mover/throttling': ['controller_thread_feed'],
    'admin/readers/fetch': ['mirror_count', 'pthread_cond_wait'],
    'mount/state/views': ['client_ask', 'g_get_monotonic_time', 'g_usleep'],
    'fs/store/intake': ['sem_clockwait'],
}
# what real servers wrote, for a test to read
recordings = meson.current_source_dir() / '..'
recorded = {
    'fs/net/jks': files('fs/net/store.jks'),
    'mount/state/views': files('mount/state/views.txt'),
    'server/requests': files('server/requests.txt'),
    'kafka/wire/wire': files('kafka/wire/wire-3.9.txt'),
    'remote/kraft/kraft': [recordings / 'kraft/3.9', recordings / 'kraft/4.4'],
    'fs/saved/saved': [recordings / 'saved/3.9', recordings / 'saved/3.4', recordings / 'saved/3.5',
        recordings / 'saved/3.8-gz', recordings / 'saved/3.9-snappy'],
}
# tests with threads: the sanitizers stage builds and runs only these
threaded = ['client', 'controller_thread', 'engine', 'fetch', 'log', 'log_dirs', 'lines', 'notify', 'raw', 'state', 'steps', 'stream',
    'table', 'tree', 'write', 'intake', 'journal', 'queue', 'settle', 'store', 'worker', 'zookeeper', 'lookups',
    'shared_readings', 'journal_files']
threaded_programs = []
# These start first, so that no core is idle at the end. Except for the controller's, they run in the slow stage. Under asan,
# all but the parsers run in the release stage.
slow = ['fs/store/file', 'core/faults', 'diagnosis/check/check', 'admin/mover/simulation', 'admin/plans', 'fs/saved/saved']
# Optimizing a test's own code doubles the time to compile it, and its run is hardly shorter. Without it,
# GCC does not know the range of a number, and warns of truncations that cannot happen.
unoptimized = {'override_options': ['optimization=0'],
    'c_args': cc.get_supported_arguments('-Wno-format-truncation', '-Wno-format-overflow')}
foreach room, tests : rooms
    foreach name : tests[1]
        link_args = []
        foreach function : wrapped.get(room / name, [])
            link_args += '-Wl,--wrap=' + function
        endforeach
        program = executable('test_@0@_@1@'.format(room.split('/')[-1], name), room / 'test_@0@.c'.format(name), include_directories: root,
            dependencies: [tests[0], cmocka], link_args: link_args, kwargs: unoptimized)
        suites = room.split('/')
        if name in threaded or room == 'admin/destructive'
            suites += 'threads'
            threaded_programs += program
        endif
        if room / name in slow and room not in ['diagnosis/check', 'fs/saved']
            suites += 'slow_asan'
        endif
        if room / name in slow and room != 'core'
            suites += 'slow'
        endif
        test(name, program, args: recorded.get(room / name, []), suite: suites, timeout: 300,
            priority: room / name in slow ? 1 : 0)
    endforeach
endforeach
alias_target('threaded', threaded_programs)
test('options', executable('test_options', 'program/test_options.c', '../../controller/program/options.c', '../../controller/program/help.c',
    '../../controller/program/mount_options.c',
    dependencies: [check_dep, net_dep, cmocka]), suite: 'program')
test('cluster', executable('test_cluster', 'program/test_cluster.c', dependencies: [memory_cluster, cmocka]), suite: 'program',
    timeout: 120)
test('kinds', executable('test_source_kinds', 'program/source/test_kinds.c', include_directories: root, dependencies: [source_dep, cmocka]),
    workdir: recordings, suite: 'source')
# compares docs/reference/check-rules.md with the rule tables
test('rules_page', executable('test_rules_page', 'diagnosis/check/test_rules_page.c', include_directories: root,
    dependencies: [check_tree, cmocka], c_args: '-DSOURCE_ROOT="@0@"'.format(meson.project_source_root()),
    link_args: '-Wl,--wrap=look_at'), suite: 'check')

# run by hand
executable('check_tree', 'diagnosis/check/check_tree_main.c', include_directories: root, dependencies: check_tree)
