#pragma once
/* What the files of rules share. rules.c has their order. */
#include "fs/fuse/callers/rules.h"

/* A rule leaves the type of the ruling as it is to let the next rule decide. */
typedef void rule_function(struct history *h, struct operation *op, struct ruling *r);

/* rules_copies.c */
rule_function rule_copied_tree, rule_extracted_file, rule_consumed_znode, rule_copied_marker;
/* rules_editors.c */
rule_function rule_editor_file, rule_backup_by_rename, rule_read_for_backup, rule_written_back, rule_unsaved_file;
void note_write_for_editors(struct history *h, struct operation *op, enum outcome outcome);
/* rules_removals.c */
rule_function rule_tidying_by_git, rule_recursive_removal, rule_named_directory, rule_recursion_in_state;
/* rules_replacements.c */
rule_function rule_replaced_plan, rule_replaced_settings, rule_removed_name;
void pretend_removal(struct history *h, struct operation *op, struct ruling *r);
void note_change_for_replacements(struct history *h, struct operation *op, enum outcome outcome);
/* rules_reasons.c */
rule_function rule_failed_lookup, rule_failed_creation, rule_marker_on_the_way;

static inline void ruling_refuse(struct ruling *r, int err, const char *why)
{
    r->type = RULING_REFUSE;
    r->err = err;
    r->reason = g_strdup(why);
}

static inline bool operation_is_by(struct operation *op, enum program_kind kind)
{
    return program_is(operation_fact(op, FACT_PROGRAM)->program, kind);
}

/* The same, but the program may also be an applet, as in `busybox cp`. */
static inline bool operation_runs(struct operation *op, enum program_kind kind)
{
    char **arguments = operation_is_by(op, PROGRAM_BUSYBOX) ? operation_fact(op, FACT_ARGUMENTS)->arguments : NULL;
    return operation_is_by(op, kind) || (arguments && arguments[0] && program_is(arguments[1], kind));
}

static inline bool operation_is_in_tree(const struct operation *op)
{
    return op->file.type == OPERAND_ZNODE || op->file.type == OPERAND_DATA;
}
