#include "fs/fuse/callers/programs.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include "fs/tree/path.h"

#define PATTERNS(...) ((const char *const[]){__VA_ARGS__, NULL})

static const char *const *const program_names[] = {
        /* To save a file, vim reads it again for its backup, which must not hide another client's change
         * (rules_editors.c). After a failed write it writes that backup back (rules_editors.c). It prints the file's
         * name without a newline, so a prompt has to begin with one (prompts.c). */
        [PROGRAM_VIM] = PATTERNS("*vim*", "vi"),
        /* patch writes its result beside the file, and then renames it. The cluster must not get that file
         * (rules_editors.c). */
        [PROGRAM_PATCH] = PATTERNS("patch"),
        /* git removes a file in order to update it (rules_replacements.c). */
        [PROGRAM_GIT] = PATTERNS("git"),
        /* A copied delete marker must start no deletion. A marker is shown without the owner's write bit, and a copy
         * keeps that mode. But unless root runs them, tar and `cp -a` add the bit while they work, and
         * `rsync --inplace` always does. Only their names then give them away (rules_copies.c). They also return to
         * each directory that they have made, which fails if it was a marker (rules_copies.c). */
        [PROGRAM_COPIER] = PATTERNS("cp", "tar", "gtar", "bsdtar", "cpio", "rsync", "unzip"),
        /* These remove a file in order to replace it, as the copiers, patch, vim and git can. The removal is their
         * first request, so only their names tell it from that of rm (rules_replacements.c). */
        [PROGRAM_REPLACER] = PATTERNS("mv", "install", "ln"),
        /* `busybox cp` has the same name as `busybox sh`, so only the mode shows that it copies (rules_copies.c). It is
         * no PROGRAM_COPIER, because the shell would then never see its marker go. */
        [PROGRAM_BUSYBOX] = PATTERNS("busybox*"),
        /* A recursive removal normally meets a permanent node first, which stops it. `rsync --delete` sorts the names,
         * so it does not. It runs in its destination, and is recognized by that (rules_removals.c). */
        [PROGRAM_RSYNC] = PATTERNS("rsync"),
        /* A shell sorts the names of `rm -r *` too, so rm is recognized by its arguments (rules_removals.c). */
        [PROGRAM_RM] = PATTERNS("rm"),
        /* If the lookup before a removal fails, the kernel sends no removal. For these programs, the terminal
         * therefore shows why it has failed (rules_reasons.c). */
        [PROGRAM_REMOVER] = PATTERNS("rm", "rmdir", "unlink"),
        /* `mkdir -p MARKER/x` reports a failure although it has created the marker, which starts the deletion
         * (rules_reasons.c). With -m, it opens the marker afterwards, to set its mode (rules_copies.c). */
        [PROGRAM_MKDIR] = PATTERNS("mkdir", "install"),
        /* cp -p, mv and sed -i try to copy extended attributes, and go on without them. Only the user of one of these
         * programs wants to hear why that fails (ops_xattr.c). */
        [PROGRAM_ATTRIBUTE_SETTER] = PATTERNS("setfattr", "setfacl", "chcon"),
        /* A shell at its prompt sets the same terminal flags as a full-screen program, but a line may be written over
         * it (tty.c). */
        [PROGRAM_SHELL] = PATTERNS("ash", "bash", "csh", "dash", "fish", "ksh", "mksh", "sh", "tcsh", "zsh"),
};

static bool matches_any(const char *name, const char *const *patterns)
{
    for (; *patterns; patterns++)
        if (fnmatch(*patterns, name, 0) == 0)
            return true;
    return false;
}

bool program_is(const char *name, enum program_kind kind)
{
    return name && matches_any(name, program_names[kind]);
}

/* The command is the first argument that is neither an option of git itself nor the value of one. */
static const char *find_git_command(char *const *arguments)
{
    const char *const *with_value = PATTERNS("-C", "-c", "--git-dir", "--work-tree", "--namespace", "--config-env",
            "--super-prefix", "--attr-source", "--shallow-file");
    if (!arguments || !arguments[0])
        return "";
    for (arguments++; *arguments; arguments++) {
        if (**arguments != '-')
            return *arguments;
        if (arguments[1] && matches_any(*arguments, with_value))
            arguments++;
    }
    return "";
}

bool git_updates_files(char *const *arguments)
{
    return !matches_any(find_git_command(arguments), PATTERNS("rm", "clean"));
}

bool mkdir_sets_mode(char *const *arguments)
{
    for (; arguments && *arguments; arguments++)
        if (matches_any(*arguments, PATTERNS("-[md]*", "-[pv][md]*", "--mode*", "--directory")))
            return true;
    return false;
}

/* ---- flags and modes ---- */

/* vim creates its swap, backup and probe files in this way, which tells them from a user's file of the same name. */
bool opens_like_vim(int flags)
{
    return (flags & O_EXCL) && (flags & O_NOFOLLOW);
}

/* sed -i, rsync and many editors write such a file, and then rename it. It must not become a znode before that. */
bool opens_like_mkstemp(mode_t mode, int flags)
{
    return (flags & O_ACCMODE) == O_RDWR && (flags & O_EXCL) && (mode & 0777) == 0600;
}

/* libuv, in neovim and Node.js, empties the target of a copy only after the open, and removes it if a write fails. */
bool opens_like_libuv_copy(int flags)
{
    return (flags & O_ACCMODE) == O_WRONLY && !(flags & (O_TRUNC | O_APPEND));
}

/* touch writes nothing. A shell's redirection and a copy may write a value, and each uses one of these flags. */
bool opens_like_touch(int flags)
{
    return !(flags & (O_TRUNC | O_APPEND | O_EXCL));
}

/* mkdir, touch and shells ask for all write bits, but a copy has the mode of its source. */
bool mode_may_be_copied(mode_t mode)
{
    return (mode & 0222) != 0222;
}

/* ---- names ---- */

/* To see whether it can replace a file, vim tries to create 4913, 5036 and so on beside it. If that fails, it
 * overwrites the file, which is what a znode needs. */
bool name_is_vim_probe(const char *name)
{
    enum { FIRST = 4913, STEP = 123, LAST = FIRST + 100 * STEP };
    int32_t n;
    return path_number(name, &n) && n >= FIRST && n <= LAST && (n - FIRST) % STEP == 0;
}

/* These are the swap, lock, auto-save and backup files of vim, Kate, Emacs and JetBrains, and any backup of `.data`. */
bool name_is_editor_file(const char *name)
{
    return matches_any(name, PATTERNS(".*.sw[a-x]", ".sw[a-x]", ".*.kate-swp", "#*#", ".#*", "*.~[0-9]*~", ".data[.~]*",
                                     "*___jb_old___", "*___jb_bak___"));
}

/* GTK, JetBrains and VS Code do not open these files like mkstemp(3), so only the name tells. */
bool name_is_staging_file(const char *name)
{
    return matches_any(name, PATTERNS(".goutputstream-*", "*___jb_tmp___", "*.vsctmp"));
}

/* Editors, patch and `sed -i` add these. They are also valid in the name of a topic or a user. */
const char *name_backup_suffix(const char *name)
{
    static const char *const suffixes[] = {"~", ".bak", ".backup", ".orig", ".rej", ".save", ".swp", ".tmp", NULL};
    const char *suffix = strrchr(name, g_str_has_suffix(name, "~") ? '~' : '.');
    return suffix && suffix != name && g_strv_contains(suffixes, suffix) ? suffix : NULL;
}

/* If `git apply` cannot remove FILE, it writes FILE~PID and renames that. */
bool suffix_is_git_output(const char *suffix)
{
    return g_regex_match_simple("^~[0-9]+$", suffix, 0, 0);
}

/* The file of a save in two steps, as in `jq ... F > F.new && mv F.new F`. */
const char *name_temporary_suffix(const char *name)
{
    const char *suffix = strrchr(name, '.');
    bool is_temporary = suffix && suffix != name && (strcmp(suffix, ".new") == 0 || suffix_is_patch_output(suffix));
    return is_temporary ? suffix : name_backup_suffix(name);
}

/* An editor's swap or backup file is never meant to be renamed, but `F.tmp`, `.data.new` and `.data.XXXXXX` are. */
bool name_may_stay_private(const char *name)
{
    if (name_backup_suffix(name))
        return !g_str_has_suffix(name, ".tmp");
    return name_is_editor_file(name) && !matches_any(name, PATTERNS(".data.new", ".data.??????", ".data.o??????"));
}

/* GNU patch names its result FILE.oXXXXXX. */
bool suffix_is_patch_output(const char *suffix)
{
    return g_str_has_prefix(suffix, ".o") && g_regex_match_simple("^\\.o[[:alnum:]]{6}$", suffix, 0, 0);
}
