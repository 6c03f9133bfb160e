# trees that are only read: texts, and what ZooKeeper saves
libsaved = static_library('saved', files('data_dir.c', 'data_tree.c', 'folders.c', 'layout.c', 'saved_file.c',
    'saved_store.c', 'snapshot.c', 'text.c', 'transaction_log.c', 'unpack.c'),
    include_directories: root, dependencies: [store_dep, jute_dep, zlib])
saved_dep = declare_dependency(link_with: libsaved, dependencies: [store_dep, jute_dep, zlib])
