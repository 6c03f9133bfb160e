#include "controller/program/mount_options.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include "fs/base/encoding.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

#define MAX_EXPIRY_S (100 * 365 * 86400LL)
#define MAX_REFRESH_S 86400
#define MAX_ID (UINT32_MAX - 1LL) /* UINT32_MAX is (uid_t)-1, which is no valid id. */

bool parse_option_number(const char *text, int64_t min, int64_t max, int64_t *ret)
{
    char *end;
    errno = 0;
    long long n = strtoll(text, &end, 10);
    if (!g_ascii_isdigit(*text) || *end || errno != 0 || n < min || n > max)
        return false;
    *ret = n;
    return true;
}

static bool in_list(const char *const *list, const char *name)
{
    for (; *list; list++)
        if (strcmp(*list, name) == 0)
            return true;
    return false;
}

/* These options are accepted and ignored, because most concern only mount(8) and fstab(5). `mount -t fuse.kafkafs` asks
 * for `dev`, `suid` and `exec`, which are never granted. */
static const char *const ignored[] = {"rw", "dev", "suid", "exec", "nodev", "nosuid", "noexec", "auto", "noauto",
        "user", "nouser", "users", "owner", "group", "defaults", "_netdev", "nofail", "default_permissions",
        /* znodes have no time of access */
        "atime", "noatime", "diratime", "nodiratime", "relatime", "norelatime", "strictatime", "nostrictatime",
        "lazytime", "nolazytime", NULL};

static const char *const passed[] = {"allow_other", "allow_root", "auto_unmount", "sync", "async", "dirsync", NULL};

static const char *const passed_with_value[] = {"context=", "fscontext=", "defcontext=", "rootcontext=", NULL};

static bool has_prefix_of(const char *const *list, const char *option)
{
    for (; *list; list++)
        if (g_str_has_prefix(option, *list))
            return true;
    return false;
}

static bool set_seconds(int64_t *option_ms, const char *value)
{
    int64_t seconds;
    bool ok = parse_option_number(value, 0, MAX_EXPIRY_S, &seconds);
    if (ok)
        *option_ms = seconds * 1000;
    return ok;
}

static bool set_expiry(struct options *o, const char *value)
{
    return set_seconds(&o->config_change_expiry_ms, value);
}

static bool set_max_lag(struct options *o, const char *value)
{
    return set_seconds(&o->max_lag_ms, value);
}

static bool set_refresh(struct options *o, const char *value)
{
    char *end;
    double seconds = g_ascii_strtod(value, &end);
    bool ok = *value && !*end && !value[strspn(value, "0123456789.")] && seconds <= MAX_REFRESH_S;
    if (ok)
        o->refresh_ms = seconds > 0 ? MAX((int64_t)(seconds * 1000 + 0.5), 1) : 0;
    return ok;
}

/* Returns false if the value is empty. */
static bool set_text(char **option, const char *value)
{
    g_free(*option);
    *option = g_strdup(value);
    return *value;
}

static bool set_ignore(struct options *o, const char *value)
{
    set_text(&o->ignore_option, value);
    o->ignore = o->ignore_option;
    return *value;
}

static bool set_listen(struct options *o, const char *value)
{
    return set_text(&o->listen, value) && (g_hostname_is_ip_address(value) || strcmp(value, "none") == 0);
}

static bool set_listener(struct options *o, const char *value)
{
    return set_text(&o->listener, value);
}

/* The id often comes from a file, which on Windows can have a byte order mark and a carriage return. */
static bool set_cluster_id(struct options *o, const char *value)
{
    g_autofree char *id = g_strdup(value + encoding_mark(value, strlen(value)));
    return set_text(&o->cluster_id, g_strstrip(id));
}

static bool set_chroot(struct options *o, const char *value)
{
    g_free(o->chroot);
    o->chroot = g_strconcat(*value == '/' ? "" : "/", value, NULL);
    for (size_t len = strlen(o->chroot); len > 1 && o->chroot[len - 1] == '/'; len--)
        o->chroot[len - 1] = '\0';
    return *value && path_valid(o->chroot);
}

static bool set_command_config(struct options *o, const char *value)
{
    return set_text(&o->command_config, value);
}

static bool set_token_command(struct options *o, const char *value)
{
    return set_text(&o->token_command, value);
}

static int set_proxy(struct options *o, const char *url, char **ret_why)
{
    g_ptr_array_add(o->detour_words, g_strconcat("--proxy=", url, NULL));
    return detour_set_proxy(&o->detour, url, ret_why);
}

static int add_connect_to(struct options *o, const char *rule, char **ret_why)
{
    g_ptr_array_add(o->detour_words, g_strconcat("--connect-to=", rule, NULL));
    return detour_add_rule(&o->detour, rule, ret_why);
}

static bool set_uid(struct options *o, const char *value)
{
    int64_t id;
    const struct passwd *user = getpwnam(value);
    bool ok = user || parse_option_number(value, 0, MAX_ID, &id);
    if (ok)
        o->uid = user ? user->pw_uid : (uid_t)id;
    return ok;
}

static bool set_gid(struct options *o, const char *value)
{
    int64_t id;
    const struct group *group = getgrnam(value);
    bool ok = group || parse_option_number(value, 0, MAX_ID, &id);
    if (ok)
        o->gid = group ? group->gr_gid : (gid_t)id;
    return ok;
}

static bool set_umask(struct options *o, const char *value)
{
    size_t len = strlen(value);
    o->umask = (mode_t)strtoul(value, NULL, 8);
    return len > 0 && len <= 4 && len == strspn(value, "01234567") && o->umask <= 0777;
}

static bool set_log(struct options *o, const char *value)
{
    static const char *const words[] = {[LOG_NONE] = "none", [LOG_ERRORS] = "errors", [LOG_ALL] = "all"};
    for (size_t i = 0; i < G_N_ELEMENTS(words); i++)
        if (strcmp(value, words[i]) == 0) {
            o->log = (enum log_what)i;
            return true;
        }
    return false;
}

static bool set_confirm(struct options *o, const char *value)
{
    o->confirm = CONFIRM_ALL;
    return strcmp(value, "all") == 0;
}

static bool set_wait(struct options *o, const char *value)
{
    o->wait = strcmp(value, "none") != 0;
    return !o->wait;
}

/* The next three tables list the options of kafkafs itself. Only those in `values` take a value. */
static const struct {
    const char *name;
    size_t flag; /* the offset of the option's bool in struct options */
} flags[] = {
        {"ro", offsetof(struct options, read_only)},
        {"raw", offsetof(struct options, raw)},
        {"write", offsetof(struct options, write)},
        {"adopt", offsetof(struct options, adopt)},
        {"notify", offsetof(struct options, notify)},
        {"quiet", offsetof(struct options, quiet)},
        {"noautocreate", offsetof(struct options, noautocreate)},
};
static const struct {
    const char *name;
    enum guard_option guard;
} guards[] = {
        {"guard", GUARD_ON},
        {"noguard", GUARD_OFF},
};
static const struct {
    const char *name;
    bool (*set)(struct options *o, const char *value); /* returns false if the value is invalid */
    const char *wanted;
} values[] = {
        {"config_change_expiry=", set_expiry, "a number of seconds"},
        {"confirm=", set_confirm, "confirm or confirm=all"},
        {"wait=", set_wait, "none"},
        {"ignore=", set_ignore, "a file"},
        {"max_lag=", set_max_lag, "a number of seconds"},
        {"listen=", set_listen, "an IP address, or none"},
        {"listener=", set_listener, "the name of a listener"},
        {"refresh=", set_refresh, "a number of seconds up to 86400"},
        {"cluster_id=", set_cluster_id, "a cluster id"},
        {"chroot=", set_chroot, "a znode path such as /kafka"},
        {"command_config=", set_command_config, "a file"},
        {"token_command=", set_token_command, "a command"},
        {"uid=", set_uid, "a user"},
        {"gid=", set_gid, "a group"},
        {"umask=", set_umask, "an octal number such as 027"},
        {"log=", set_log, "all, errors or none"},
};

int parse_mount_option(struct options *o, const char *option, char **ret_why)
{
    for (size_t i = 0; i < G_N_ELEMENTS(flags); i++)
        if (strcmp(option, flags[i].name) == 0) {
            *(bool *)((char *)o + flags[i].flag) = true;
            return 0;
        }
    for (size_t i = 0; i < G_N_ELEMENTS(guards); i++)
        if (strcmp(option, guards[i].name) == 0) {
            o->guard = guards[i].guard;
            return 0;
        }
    if (strcmp(option, "confirm") == 0) {
        o->confirm = MAX(o->confirm, CONFIRM_LOSSES);
        return 0;
    }
    if (g_str_has_prefix(option, "proxy="))
        return set_proxy(o, strchr(option, '=') + 1, ret_why);
    if (g_str_has_prefix(option, "connect_to="))
        return add_connect_to(o, strchr(option, '=') + 1, ret_why);
    for (size_t i = 0; i < G_N_ELEMENTS(values); i++)
        if (g_str_has_prefix(option, values[i].name)) {
            if (values[i].set(o, option + strlen(values[i].name)))
                return 0;
            return explain(-EINVAL, ret_why, "-o %s: expected %s", option, values[i].wanted);
        }
    if (in_list(passed, option) || has_prefix_of(passed_with_value, option)) {
        g_ptr_array_add(o->fuse_options, g_strdup(option));
    } else if (*option && !in_list(ignored, option) && !g_str_has_prefix(option, "x-") &&
               !g_str_has_prefix(option, "X-") && !g_str_has_prefix(option, "comment="))
        return explain(-EINVAL, ret_why, "unknown option -o %s (see kafkafs -h)", option);
    return 0;
}

int parse_mount_options(struct options *o, const char *list, char **ret_why)
{
    g_auto(GStrv) options = g_strsplit(list, ",", -1);
    int rc = 0;
    for (char **option = options; rc == 0 && *option; option++)
        rc = parse_mount_option(o, *option, ret_why);
    return rc;
}
