# the pure parts, which the unit tests use without FUSE
libstaging = static_library('staging', files('write/staging.c'), include_directories: root, dependencies: tree_dep)
staging_dep = declare_dependency(link_with: libstaging, dependencies: tree_dep)
libcallers = static_library('callers', files(
    'callers/history.c', 'callers/programs.c', 'callers/rules.c', 'callers/rules_copies.c', 'callers/rules_editors.c',
    'callers/rules_reasons.c', 'callers/rules_removals.c', 'callers/rules_replacements.c'),
    include_directories: root, dependencies: tree_dep)
callers_dep = declare_dependency(link_with: libcallers, dependencies: tree_dep)

libfusefs = static_library('fusefs', files(
    'attr.c', 'browser.c', 'callers/caller.c', 'state/computed.c', 'callers/copy.c', 'write/edit.c', 'write/edit_plan.c', 'entry.c', 'cache/first_read.c', 'gate.c',
    'guardian.c', 'handle.c', 'inode.c', 'interrupts.c', 'cache/invalidate.c', 'state/last.c', 'state/listing.c', 'state/listing_reply.c', 'mount.c',
    'mountpoint.c', 'cache/notify.c', 'ops_attr.c', 'ops_dir.c', 'ops_file.c', 'ops_name.c', 'ops_poll.c', 'ops_xattr.c',
    'state/outage.c', 'state/pending.c', 'state/question.c', 'cache/refresher.c', 'refusal.c', 'reply.c', 'state/snapshot.c', 'state/stamps.c',
    'state/unlisted.c', 'state/virtual.c', 'state/virtual_entry.c', 'state/virtual_lines.c', 'state/virtual_names.c', 'state/virtual_write.c', 'write/waits.c',
    'write/write.c', 'write/write_at_close.c', 'write/write_batch.c', 'write/write_checked.c', 'write/write_empty.c', 'write/write_lines.c',
    'write/write_value.c', 'callers/callers.c', 'callers/edits.c', 'callers/proc_files.c',
    'callers/temporary.c', 'callers/writer.c', 'terminal/notices.c', 'terminal/progress.c', 'terminal/prompts.c',
    'terminal/tty.c', 'terminal/tty_output.c'),
    include_directories: root, dependencies: [callers_dep, staging_dep, store_dep, fuse])
fusefs_dep = declare_dependency(link_with: libfusefs, dependencies: [callers_dep, staging_dep, store_dep, fuse])
