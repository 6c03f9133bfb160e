# the pure parts, which the unit tests use without FUSE
libstaging = static_library('staging', files('staging.c'), include_directories: root, dependencies: tree_dep)
staging_dep = declare_dependency(link_with: libstaging, dependencies: tree_dep)
libcallers = static_library('callers', files(
    'callers/history.c', 'callers/programs.c', 'callers/rules.c', 'callers/rules_copies.c', 'callers/rules_editors.c',
    'callers/rules_reasons.c', 'callers/rules_removals.c', 'callers/rules_replacements.c'),
    include_directories: root, dependencies: tree_dep)
callers_dep = declare_dependency(link_with: libcallers, dependencies: tree_dep)

libfusefs = static_library('fusefs', files(
    'attr.c', 'browser.c', 'caller.c', 'computed.c', 'copy.c', 'edit.c', 'edit_plan.c', 'entry.c', 'first_read.c', 'gate.c',
    'guardian.c', 'handle.c', 'inode.c', 'interrupts.c', 'invalidate.c', 'last.c', 'listing.c', 'listing_reply.c', 'mount.c',
    'mountpoint.c', 'notify.c', 'ops_attr.c', 'ops_dir.c', 'ops_file.c', 'ops_name.c', 'ops_poll.c', 'ops_xattr.c',
    'outage.c', 'pending.c', 'question.c', 'refresher.c', 'refusal.c', 'reply.c', 'snapshot.c', 'stamps.c',
    'unlisted.c', 'virtual.c', 'virtual_entry.c', 'virtual_lines.c', 'virtual_names.c', 'virtual_write.c', 'waits.c',
    'write.c', 'write_at_close.c', 'write_batch.c', 'write_checked.c', 'write_empty.c', 'write_lines.c',
    'write_value.c', 'callers/callers.c', 'callers/edits.c', 'callers/proc_files.c',
    'callers/temporary.c', 'callers/writer.c', 'terminal/notices.c', 'terminal/progress.c', 'terminal/prompts.c',
    'terminal/tty.c', 'terminal/tty_output.c'),
    include_directories: root, dependencies: [callers_dep, staging_dep, store_dep, fuse])
fusefs_dep = declare_dependency(link_with: libfusefs, dependencies: [callers_dep, staging_dep, store_dep, fuse])
