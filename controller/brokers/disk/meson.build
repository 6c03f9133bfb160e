# log dirs: what lies in them, what is made, removed and watched there
libdisk = static_library('kafka_disk', files(
    'checkpoint.c', 'disk_worker.c', 'listing.c', 'log_create.c', 'log_delete.c', 'log_dir.c', 'log_load.c', 'log_names.c', 'log_offsets.c',
    'meta_properties.c', 'watcher.c'),
    include_directories: root, dependencies: [kafka_dep])
disk_dep = declare_dependency(link_with: libdisk, dependencies: [kafka_dep])
