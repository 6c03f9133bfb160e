# store.h is the port; local/ is the store of a cluster directory
libstore = static_library('store', files(
    'store.c', 'tree_text.c', 'local/local_store.c', 'local/intake.c', 'local/session.c', 'local/apply.c',
    'local/overlay.c', 'local/tree_walk.c', 'local/record.c', 'local/lmdb.c',
    'local/lmdb_dir.c', 'local/lmdb_format.c', 'local/lmdb_identity.c', 'local/lmdb_walk.c', 'local/lmdb_space.c',
    'local/check.c', 'local/dump.c',
    'local/build.c'),
    include_directories: root, implicit_include_directories: false, # <lmdb.h> is not ours
    dependencies: [tree_dep, lmdb])
store_dep = declare_dependency(link_with: libstore, dependencies: [tree_dep, lmdb])

# ZooKeeper's encoding, on the wire and in its files
libjute = static_library('jute', files('zookeeper/jute.c'), include_directories: root, dependencies: tree_dep)
jute_dep = declare_dependency(link_with: libjute, dependencies: tree_dep)

# a live ensemble: a client of our own, since Debian's has neither TLS nor recursive watches
libzookeeper = static_library('store_zookeeper', files(
    'zookeeper/acl.c', 'zookeeper/follower.c', 'zookeeper/login.c', 'zookeeper/news.c', 'zookeeper/outcome.c', 'zookeeper/reader.c',
    'zookeeper/servers.c', 'zookeeper/session.c', 'zookeeper/transactions.c', 'zookeeper/zookeeper_store.c'),
    include_directories: root, dependencies: [jute_dep, net_dep, tree_dep])
zookeeper_dep = declare_dependency(link_with: libzookeeper, dependencies: [jute_dep, net_dep, tree_dep])
