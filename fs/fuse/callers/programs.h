#pragma once
/*
 * What kafkafs knows about particular programs: their names, the flags with which they open files, and the names of
 * their own files. programs.c gives the reason for each fact. Other files act on the facts, and compare no program's
 * name themselves. Pure.
 *
 * The list of programs is closed.
 */
#include <glib.h>
#include <stdbool.h>
#include <sys/types.h>

enum program_kind {
    PROGRAM_VIM,
    PROGRAM_PATCH,
    PROGRAM_GIT,
    PROGRAM_COPIER,
    PROGRAM_REPLACER,
    PROGRAM_BUSYBOX,
    PROGRAM_RSYNC,
    PROGRAM_RM,
    PROGRAM_REMOVER,
    PROGRAM_MKDIR,
    PROGRAM_ATTRIBUTE_SETTER,
    PROGRAM_SHELL,
};
/* A program can be of several kinds. `name` is NULL if it is unknown, and then it is of none. */
bool program_is(const char *name, enum program_kind kind);

/* Returns whether git, with this command line, removes files in order to update them. It may be NULL. */
bool git_updates_files(char *const *arguments);
/* Returns whether this is the command line of `mkdir -m` or `install -d`. It may be NULL. */
bool mkdir_sets_mode(char *const *arguments);

/* ---- the flags and the mode of a new file ---- */
bool opens_like_vim(int flags);
bool opens_like_mkstemp(mode_t mode, int flags);
/* For an existing file that the program has emptied. */
bool opens_like_libuv_copy(int flags);
bool opens_like_touch(int flags);
/* Can this be the mode of a copied file? */
bool mode_may_be_copied(mode_t mode);

/* ---- the names of files ---- */
bool name_is_vim_probe(const char *name);
/* Is it a file that only an editor would make? */
bool name_is_editor_file(const char *name);
/* Is it a file that an editor writes, and then renames over the one that it saves? */
bool name_is_staging_file(const char *name);
/* Returns the suffix, inside `name`, that makes it look like the backup of another file, or NULL. */
const char *name_backup_suffix(const char *name);
bool suffix_is_patch_output(const char *suffix);
/* Returns the suffix that marks the name as that of a backup or a temporary file, or NULL. */
const char *name_temporary_suffix(const char *name);
bool name_may_stay_private(const char *name);
bool suffix_is_git_output(const char *suffix);
