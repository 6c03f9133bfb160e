# what every thread of the daemon uses; knows no tree
libbase = static_library('base', files('account.c', 'clock.c', 'config_providers.c', 'crc32c.c', 'descriptors.c',
    'directory.c', 'encoding.c', 'errno_name.c', 'explain.c', 'input.c', 'journal.c', 'json_reader.c', 'line_reader.c',
    'log.c', 'memory_limit.c', 'process_watch.c', 'properties.c', 'queue.c', 'relocation.c', 'requester.c', 'settings_file.c',
    'settle.c', 'sleeper.c', 'terminal.c', 'terminal_dialog.c', 'text.c', 'time_limit.c', 'units.c', 'worker.c'),
    include_directories: root, dependencies: [glib, threads, cjson, yajl])
base_dep = declare_dependency(link_with: libbase, include_directories: root, dependencies: [glib, threads, cjson, yajl])
