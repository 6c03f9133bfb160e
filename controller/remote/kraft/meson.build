# the metadata log of a KRaft cluster as a tree
libkraft = static_library('kafka_kraft', files(
    'batch.c', 'batch_file.c', 'brokers.c', 'changes.c', 'documents.c', 'entities.c', 'image.c', 'image_tree.c',
    'kraft_store.c', 'log_files.c', 'quorum.c', 'record_json.c', 'replay.c', 'security.c', 'topic_znodes.c', 'topics.c'),
    include_directories: root, dependencies: [client_dep, wire_dep, config_dep, kafka_dep, store_dep])
kraft_dep = declare_dependency(link_with: libkraft, dependencies: [client_dep, wire_dep, config_dep, kafka_dep, store_dep])
