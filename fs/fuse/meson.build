# the pure parts, which the unit tests use without FUSE
libstaging = static_library('staging', files('json_pieces.c', 'staging.c'),
    include_directories: root, dependencies: [tree_dep, yajl])
staging_dep = declare_dependency(link_with: libstaging, dependencies: [tree_dep, yajl])

libfusefs = static_library('fusefs', files(
    'aftermath.c', 'attr.c', 'browser.c', 'caller.c', 'computed.c', 'consumed.c', 'copy.c', 'edit.c', 'edit_plan.c',
    'editor.c', 'entry.c', 'gate.c',
    'guardian.c', 'handle.c', 'inode.c', 'invalidate.c', 'last.c', 'listing.c', 'listing_reply.c', 'mount.c', 'mountpoint.c',
    'terminal/notices.c', 'notify.c', 'ops_attr.c', 'ops_dir.c', 'ops_file.c', 'ops_name.c', 'ops_poll.c', 'ops_xattr.c', 'outage.c', 'pending.c',
    'callers/proc_files.c', 'callers/programs.c', 'terminal/progress.c', 'terminal/prompts.c', 'question.c', 'refresher.c', 'refusal.c', 'removal.c',
    'replacement.c', 'reply.c', 'callers/restoration.c', 'snapshot.c', 'stamps.c', 'callers/temporary.c',
    'terminal/tty.c', 'terminal/tty_output.c', 'unlisted.c', 'virtual.c', 'virtual_entry.c', 'virtual_lines.c', 'virtual_names.c', 'virtual_write.c',
    'waits.c', 'write.c', 'write_at_close.c', 'write_batch.c', 'write_checked.c', 'write_empty.c', 'write_lines.c', 'write_value.c',
    'callers/writer.c'),
    include_directories: root, dependencies: [staging_dep, store_dep, fuse])
fusefs_dep = declare_dependency(link_with: libfusefs, dependencies: [staging_dep, store_dep, fuse])
