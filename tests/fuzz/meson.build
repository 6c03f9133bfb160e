# clang's libFuzzer: CC=clang meson setup DIR -Dfuzz=true -Db_sanitize=address,undefined -Db_lundef=false \
#     -Dc_args=-fsanitize=fuzzer-no-link; then `ninja fuzz`
fuzz_targets = {
    'access': [namespace_dep],
    'check': [check_dep],
    'client': [client_dep],
    'codec': [kafka_dep],
    'config': [namespace_dep],
    'faults': [faults_dep],
    'jaas': [net_dep],
    'json_pieces': [base_dep],
    'keys': [net_dep],
    'kraft': [kraft_dep],
    'load': [store_dep],
    'login': [config_dep, net_dep],
    'path': [fusefs_dep],
    'positions': [state_dep],
    'properties': [engine_dep],
    'record': [store_dep],
    'saved': [saved_dep],
    'scram': [net_dep],
    'server': [memory_cluster],
    'stream': [fusefs_dep, fuse_kernel_dep],
    'text': [repository_dep],
    'throttle': [admin_dep],
    'wire': [wire_dep],
    'zookeeper': [zookeeper_dep],
}
fuzzers = []
foreach name, deps : fuzz_targets
    fuzzers += executable('fuzz_' + name, name + '.c', dependencies: deps, include_directories: root,
        link_args: '-fsanitize=fuzzer')
endforeach
alias_target('fuzz', fuzzers)
