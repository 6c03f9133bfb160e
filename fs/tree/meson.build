# pure: no FUSE, no disk
libtree = static_library('tree', files(
    'bytes.c', 'file_name.c',
    'index.c', 'mirror.c', 'path.c', 'plan.c', 'state_content.c', 'state_question.c', 'txn.c', 'work_report.c',
    'zerr.c', 'znode.c'),
    include_directories: root, dependencies: base_dep)
tree_dep = declare_dependency(link_with: libtree, dependencies: base_dep)
