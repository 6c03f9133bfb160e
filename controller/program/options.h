#pragma once
/* The command line. It looks at nothing but its arguments, who runs it, and the names of users and groups. */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include "controller/admin/confirm/review.h"
#include "fs/net/detour.h"

enum command {
    COMMAND_MOUNT,
    COMMAND_HELP,
    COMMAND_VERSION,
    COMMAND_CHECK,
    COMMAND_DUMP,
    COMMAND_LOAD,
    COMMAND_CLONE,
    COMMAND_CAT,
    COMMAND_STATUS,
    COMMAND_RUN,
    COMMAND_SAVE,
    COMMAND_DIFF,
    COMMAND_APPLY
};

static inline bool command_uses_repository(enum command command)
{
    return command == COMMAND_SAVE || command == COMMAND_DIFF || command == COMMAND_APPLY;
}

/* What of `.state/errors` and `.state/events` goes to the system's log. */
enum log_what { LOG_NONE, LOG_ERRORS, LOG_ALL };

/* -o guard, -o noguard; by default only a live cluster has guards. */
enum guard_option { GUARD_DEFAULT, GUARD_ON, GUARD_OFF };

struct options {
    enum command command;
    bool interactive;       /* -i, with COMMAND_RUN */
    const char *program;    /* of argv */
    const char *source;     /* of argv */
    const char *mountpoint; /* of argv */
    const char *clone;      /* of argv: the new directory */
    const char *directory;  /* of argv: that of --save, --diff and --apply */
    const char *expect;     /* of argv, or NULL */
    const char *base;       /* of argv, or NULL */
    char **operands;        /* of argv, up to its NULL: the paths of --cat, or the command of --run */
    const char *name;       /* of argv: what people call the cluster; NULL: not given */
    bool foreground, read_only, raw, adopt, noautocreate, notify, quiet, wait;
    bool write;               /* -o write: a running cluster may be changed */
    const char *zk_tls_file;  /* of argv, or NULL */
    const char *zk_auth_file; /* of argv, or NULL */
    char *command_config;     /* NULL: not given */
    char *token_command;      /* NULL: not given */
    struct detour detour;     /* --proxy, --connect-to */
    GPtrArray *detour_words;  /* char*: the same as long options */
    char *cluster_id;         /* NULL: not given */
    char *chroot;             /* a valid znode path; NULL: not given */
    int64_t refresh_ms;       /* -1: not given */
    char *listener;           /* the listener at which brokers are asked; NULL: not given */
    int brokers;              /* --brokers=N, 0: not given */
    char *listen;             /* an IP address or "none"; NULL: not given */
    uid_t uid;                /* whose the files of the mount are; not given: the caller's */
    gid_t gid;
    mode_t umask; /* of their modes; 022 */
    enum log_what log;
    enum guard_option guard;
    enum confirm_mode confirm;
    int64_t config_change_expiry_ms;
    GPtrArray *broker_files; /* char*, -b */
    bool full_help;          /* --help=all */
    bool with_offsets;       /* --clone */
    int64_t max_lag_ms;      /* -1 if it is not given */
    const char *ignore;      /* the file of --ignore or -o ignore, or NULL */
    char *ignore_option;     /* the value of -o ignore, or NULL */
    /* --check */
    unsigned fail_on; /* levels that make the status 1: bits 1 << enum check_level */
    bool json;
    GPtrArray *fuse_options; /* char*, -o, without ours and without what only mount(8) means */
};

/* Returns the text of --help, or of --help=all. The caller frees it. */
char *options_help(bool all);

/* 0, or -EINVAL with one line. Free with options_clear() either way. */
int options_parse(int argc, char **argv, struct options *ret, char **ret_why);
/* Is this among `fuse_options`? */
bool options_pass_to_fuse(const struct options *o, const char *option);
void options_clear(struct options *o);
