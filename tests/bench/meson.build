# the benchmarks' clients, and the filesystem that does nothing; tests/bench/run uses them
executable('work', 'work.c', dependencies: lmdb)
executable('floor', 'floor.c', dependencies: fuse)
executable('metadata', files('metadata.c', '../fixture/metadata_log.c'), include_directories: root, dependencies: [wire_dep, base_dep])
executable('replicas', 'replicas.c')
executable('plans', 'plans.c', include_directories: root, dependencies: plans_dep)
executable('commits', 'commits.c', include_directories: root, dependencies: store_dep)
