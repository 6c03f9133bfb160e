#include "fs/fuse/callers/rules.h"

#include "fs/fuse/callers/rule.h"

#define ON(type) (1u << OPERATION_##type)

/* The first rule that does more than go on decides. */
static const struct {
    rule_function *apply;
    unsigned types;
} rules[] = {
        {rule_copied_tree, ON(LOOKUP) | ON(CREATE) | ON(SET_MTIME)},
        {rule_consumed_znode, ON(LOOKUP)},
        {rule_removed_name, ON(LOOKUP) | ON(CREATE)},
        {rule_editor_file, ON(CREATE) | ON(MKNOD)},
        {rule_backup_by_rename, ON(RENAME)},
        {rule_copied_marker, ON(CREATE) | ON(MKNOD) | ON(MKDIR) | ON(RENAME)},
        {rule_tidying_by_git, ON(RMDIR)},
        {rule_recursive_removal, ON(UNLINK) | ON(RMDIR) | ON(RENAME)},
        {rule_extracted_file, ON(UNLINK)},
        {rule_recursion_in_state, ON(LIST) | ON(UNLINK) | ON(RMDIR)},
        {rule_replaced_plan, ON(UNLINK)},
        {rule_unsaved_file, ON(UNLINK) | ON(RMDIR) | ON(RENAME)},
        {rule_named_directory, ON(UNLINK) | ON(RMDIR)},
        {rule_replaced_settings, ON(UNLINK)},
        {rule_read_for_backup, ON(REFRESH) | ON(READ)},
        {rule_written_back, ON(WRITE)},
        {rule_failed_lookup, ON(FAILED_LOOKUP)},
        {rule_failed_creation, ON(LOOKUP)},
        {rule_marker_on_the_way, ON(LOOKUP)},
};

struct ruling rules_judge(struct history *h, struct operation *op)
{
    struct ruling r = {.subject = op->file.path, .flags = op->flags};
    for (size_t i = 0; i < G_N_ELEMENTS(rules) && r.type == RULING_GO_ON; i++)
        if (rules[i].types & (1u << op->type))
            rules[i].apply(h, op, &r);
    return r;
}

/* Most new znodes interest no rule, and would only fill the history. */
static void note_creation(struct history *h, struct operation *op, enum outcome outcome)
{
    bool is_polled_marker = outcome == OUTCOME_DONE && op->file.is_directory && op->mount->is_polled &&
                            operation_is_on(op, PATH_MARKER);
    if (outcome != OUTCOME_CONSUMED && !is_polled_marker)
        return;
    struct history_entry *e =
            history_add(h, op, op->file.is_directory ? OPERATION_MKDIR : OPERATION_CREATE, op->file.path);
    e->outcome = outcome;
    e->is_lasting = outcome == OUTCOME_CONSUMED; /* rsync returns to all its directories at the end. */
    if (e->topic != op->topic)                   /* Somebody has already created the next topic of this name. */
        e->topic = 0;
}

void rules_note(struct history *h, struct operation *op, enum outcome outcome)
{
    note_creation(h, op, outcome);
    if (outcome == OUTCOME_CONSUMED)
        return;
    note_change_for_replacements(h, op, outcome);
    if (op->type == OPERATION_WRITE)
        note_write_for_editors(h, op, outcome);
}
