#include "controller/program/options.h"

#include <errno.h>
#include <getopt.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>
#include "controller/check/check.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

#define DEFAULT_EXPIRY_S 900
#define MAX_EXPIRY_S (100 * 365 * 86400LL)
#define MAX_REFRESH_S 86400
#define MAX_BROKERS 1000
#define MAX_ID (UINT32_MAX - 1LL) /* the last number means nobody */

enum {
    OPT_BROKERS = 256,
    OPT_CHROOT,
    OPT_COMMAND_CONFIG,
    OPT_TOKEN_COMMAND,
    OPT_CHECK,
    OPT_DUMP,
    OPT_LOAD,
    OPT_CLONE,
    OPT_CAT,
    OPT_STATUS,
    OPT_RUN,
    OPT_FAIL_ON,
    OPT_IGNORE,
    OPT_JSON,
    OPT_WITH_OFFSETS,
    OPT_ZK_TLS,
    OPT_ZK_AUTH,
    OPT_PROXY,
    OPT_CONNECT_TO,
    OPT_NAME,
    OPT_WAIT
};

static const struct option long_options[] = {
        {"broker", required_argument, NULL, 'b'},
        {"brokers", required_argument, NULL, OPT_BROKERS},
        {"chroot", required_argument, NULL, OPT_CHROOT},
        {.name = "ch", .val = OPT_CHECK}, /* the released abbreviation, which --chroot would make ambiguous */
        {"command-config", required_argument, NULL, OPT_COMMAND_CONFIG},
        {.name = "co", .has_arg = required_argument, .val = OPT_COMMAND_CONFIG}, /* likewise, for --connect-to */
        {"connect-to", required_argument, NULL, OPT_CONNECT_TO},
        {"name", required_argument, NULL, OPT_NAME},
        {"proxy", required_argument, NULL, OPT_PROXY},
        {"token-command", required_argument, NULL, OPT_TOKEN_COMMAND},
        {"help", optional_argument, NULL, 'h'},
        {"version", no_argument, NULL, 'V'},
        {"zk-auth-file", required_argument, NULL, OPT_ZK_AUTH},
        {"zk-tls-config-file", required_argument, NULL, OPT_ZK_TLS},
        {"check", no_argument, NULL, OPT_CHECK},
        {"dump", no_argument, NULL, OPT_DUMP},
        {"load", no_argument, NULL, OPT_LOAD},
        {"clone", no_argument, NULL, OPT_CLONE},
        {"cat", no_argument, NULL, OPT_CAT},
        {"status", no_argument, NULL, OPT_STATUS},
        {"run", no_argument, NULL, OPT_RUN},
        {"fail-on", required_argument, NULL, OPT_FAIL_ON},
        {"interactive", no_argument, NULL, 'i'},
        {.name = "i", .has_arg = required_argument, .val = OPT_IGNORE}, /* the released abbreviation */
        {"ignore", required_argument, NULL, OPT_IGNORE},
        {"json", no_argument, NULL, OPT_JSON},
        {"wait", optional_argument, NULL, OPT_WAIT},
        {.name = "w", .val = OPT_WITH_OFFSETS}, /* the released abbreviation */
        {"with-offsets", no_argument, NULL, OPT_WITH_OFFSETS},
        {0},
};

static bool parse_number(const char *text, int64_t min, int64_t max, int64_t *ret)
{
    char *end;
    errno = 0;
    long long n = strtoll(text, &end, 10);
    if (!g_ascii_isdigit(*text) || *end || errno != 0 || n < min || n > max)
        return false;
    *ret = n;
    return true;
}

/* ---- -o ---- */

static bool in_list(const char *const *list, const char *name)
{
    for (; *list; list++)
        if (strcmp(*list, name) == 0)
            return true;
    return false;
}

/* What mount(8) and fstab(5) know and nobody below them has to. `dev`, `suid` and `exec` are asked for by `mount -t
 * fuse.kafkafs`, and never granted. */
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
    bool ok = parse_number(value, 0, MAX_EXPIRY_S, &seconds);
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

/* False: it is empty. */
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
    return set_text(&o->listen, value) && g_hostname_is_ip_address(value);
}

static bool set_listener(struct options *o, const char *value)
{
    return set_text(&o->listener, value);
}

static bool set_cluster_id(struct options *o, const char *value)
{
    return set_text(&o->cluster_id, value);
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
    bool ok = user || parse_number(value, 0, MAX_ID, &id);
    if (ok)
        o->uid = user ? user->pw_uid : (uid_t)id;
    return ok;
}

static bool set_gid(struct options *o, const char *value)
{
    int64_t id;
    const struct group *group = getgrnam(value);
    bool ok = group || parse_number(value, 0, MAX_ID, &id);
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
    o->wait = o->strict = true;
    return strcmp(value, "strict") == 0;
}

/* Ours: those that are there or not, and those with a value. */
static const struct {
    const char *name;
    size_t flag; /* offset of its bool */
} flags[] = {
        {"ro", offsetof(struct options, read_only)},
        {"raw", offsetof(struct options, raw)},
        {"write", offsetof(struct options, write)},
        {"adopt", offsetof(struct options, adopt)},
        {"notify", offsetof(struct options, notify)},
        {"quiet", offsetof(struct options, quiet)},
        {"wait", offsetof(struct options, wait)},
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
    bool (*set)(struct options *o, const char *value); /* false: the value is not what is wanted */
    const char *wanted;
} values[] = {
        {"config_change_expiry=", set_expiry, "a number of seconds"},
        {"confirm=", set_confirm, "confirm or confirm=all"},
        {"wait=", set_wait, "wait or wait=strict"},
        {"ignore=", set_ignore, "a file"},
        {"max_lag=", set_max_lag, "a number of seconds"},
        {"listen=", set_listen, "an IP address"},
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

static int parse_fuse_option(struct options *o, const char *option, char **ret_why)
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
    if (g_str_has_prefix(option, "connect_to=") || g_str_has_prefix(option, "connect-to="))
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

static int parse_fuse_options(struct options *o, const char *list, char **ret_why)
{
    g_auto(GStrv) options = g_strsplit(list, ",", -1);
    int rc = 0;
    for (char **option = options; rc == 0 && *option; option++)
        rc = parse_fuse_option(o, *option, ret_why);
    return rc;
}

/* ---- the rest ---- */

static int parse_levels(struct options *o, const char *list, char **ret_why)
{
    g_auto(GStrv) levels = g_strsplit(list, ",", -1);
    o->fail_on = 0;
    for (char **level = levels; *level; level++) {
        int i = 0;
        while (i < CHECK_LEVELS && strcmp(*level, check_level_names[i]) != 0)
            i++;
        if (i == CHECK_LEVELS)
            return explain(-EINVAL, ret_why, "--fail-on=%s: expected a list of error, kraft and note", list);
        o->fail_on |= 1U << i;
    }
    return 0;
}

static int set_command(struct options *o, enum command command, const char *word, char **ret_why)
{
    if (o->command != COMMAND_MOUNT && o->command != command)
        return explain(-EINVAL, ret_why, "%s: give only one command at a time", word);
    o->command = command;
    return 0;
}

static int parse_option(struct options *o, int c, const char *argument, const char *word, char **ret_why)
{
    int64_t n;
    switch (c) {
    case 'b':
        g_ptr_array_add(o->broker_files, g_strdup(argument));
        return 0;
    case 'f':
        o->foreground = true;
        return 0;
    case 'i':
        o->interactive = true;
        return set_command(o, COMMAND_RUN, word, ret_why);
    case 'o':
        return parse_fuse_options(o, argument, ret_why);
    case 'h':
        if (argument && strcmp(argument, "all") != 0)
            return explain(-EINVAL, ret_why, "--help=%s: expected --help or --help=all", argument);
        o->command = COMMAND_HELP;
        o->full_help = argument != NULL;
        return 0;
    case 'V':
        o->command = COMMAND_VERSION;
        return 0;
    case OPT_BROKERS:
        if (parse_number(argument, 1, MAX_BROKERS, &n)) {
            o->brokers = (int)n;
            return 0;
        }
        return explain(-EINVAL, ret_why, "--brokers=%s: expected a number from 1 to %d", argument, MAX_BROKERS);
    case OPT_CHROOT:
        if (set_chroot(o, argument))
            return 0;
        return explain(-EINVAL, ret_why, "--chroot=%s: expected a znode path such as /kafka", argument);
    case OPT_COMMAND_CONFIG:
        set_command_config(o, argument);
        return 0;
    case OPT_TOKEN_COMMAND:
        return set_token_command(o, argument) ? 0 : explain(-EINVAL, ret_why, "--token-command is empty");
    case OPT_NAME:
        o->name = argument;
        return *argument ? 0 : explain(-EINVAL, ret_why, "--name is empty");
    case OPT_PROXY:
        return set_proxy(o, argument, ret_why);
    case OPT_CONNECT_TO:
        return add_connect_to(o, argument, ret_why);
    case OPT_ZK_TLS:
        o->zk_tls_file = argument;
        return 0;
    case OPT_ZK_AUTH:
        o->zk_auth_file = argument;
        return 0;
    case OPT_CHECK:
    case OPT_DUMP:
    case OPT_LOAD:
    case OPT_CLONE:
    case OPT_CAT:
    case OPT_STATUS:
    case OPT_RUN:
        return set_command(o, COMMAND_CHECK + (enum command)(c - OPT_CHECK), word, ret_why);
    case OPT_FAIL_ON:
        return parse_levels(o, argument, ret_why);
    case OPT_IGNORE:
        o->ignore = argument;
        return 0;
    case OPT_JSON:
        o->json = true;
        return 0;
    case OPT_WAIT:
        o->wait = true;
        if (argument && !set_wait(o, argument))
            return explain(-EINVAL, ret_why, "--wait=%s: expected --wait or --wait=strict", argument);
        return 0;
    case OPT_WITH_OFFSETS:
        o->with_offsets = true;
        return 0;
    case ':':
        return explain(-EINVAL, ret_why, "option %s needs an argument", word);
    default:
        return explain(-EINVAL, ret_why, "unknown or ambiguous option %s (see kafkafs -h)", word);
    }
}

/* `after_dashes`: how many of the arguments came after `--`. */
static int take_operands(struct options *o, int n, char **arguments, int after_dashes, char **ret_why)
{
    if (o->command == COMMAND_CAT && n < 2)
        return explain(-EINVAL, ret_why,
                "usage: kafkafs --cat SOURCE PATH..., such as `kafkafs --cat kafka://broker:9092 .state/README`");
    if (n < 1)
        return explain(
                -EINVAL, ret_why, "usage: kafkafs %s SOURCE [-- COMMAND [ARG...]]", o->interactive ? "-i" : "--run");
    /* Otherwise the command's options would be taken for ours. */
    if (o->command == COMMAND_RUN && n - after_dashes > 1)
        return explain(-EINVAL, ret_why, "one argument too many: %s. Put -- before the command", arguments[1]);
    o->source = arguments[0];
    o->operands = arguments + 1;
    return 0;
}

static int take_arguments(struct options *o, int n, char **arguments, char **ret_why)
{
    int wanted = o->command == COMMAND_MOUNT || o->command == COMMAND_CLONE ? 2 : 1;
    if (o->command == COMMAND_HELP || o->command == COMMAND_VERSION)
        return 0;
    if (n == 1 && o->command == COMMAND_MOUNT)
        return explain(-EINVAL, ret_why,
                "SOURCE or MOUNTPOINT is missing beside %s, as in `kafkafs ~/cluster /mnt/kafka` "
                "(see kafkafs -h)",
                arguments[0]);
    if (n == 0 && o->command == COMMAND_STATUS)
        return explain(
                -EINVAL, ret_why, "usage: kafkafs --status SOURCE, such as `kafkafs --status kafka://broker:9092`");
    if (n < wanted) {
        *ret_why = g_strdup(
                o->command == COMMAND_MOUNT
                        ? "usage: kafkafs SOURCE MOUNTPOINT, such as `kafkafs --brokers=3 ~/cluster /mnt/kafka` "
                          "or `kafkafs zk://zk1:2181/kafka /mnt/prod` (see kafkafs -h)"
                        : "usage: kafkafs --check SOURCE | --dump SOURCE | --clone SOURCE DIR | --load DIR");
        return -EINVAL;
    }
    if (n > wanted)
        return explain(-EINVAL, ret_why, "one argument too many: %s", arguments[wanted]);
    o->source = arguments[0];
    if (o->command == COMMAND_CLONE)
        o->clone = arguments[1];
    else if (wanted == 2)
        o->mountpoint = arguments[1];
    return 0;
}

static int count_after_dashes(char **arguments)
{
    while (*arguments && strcmp(*arguments, "--") != 0)
        arguments++;
    return *arguments ? (int)g_strv_length(arguments + 1) : 0;
}

static bool asks_to_run(const char *const *words)
{
    return g_strv_contains(words, "--run") || g_strv_contains(words, "-i") || g_strv_contains(words, "--interactive");
}

static int complete_interactive(struct options *o, char **ret_why)
{
    if (o->read_only)
        return explain(-EINVAL, ret_why, "-i asks before each change, and -o ro allows none: use --run to only read");
    if (o->raw)
        return explain(-EINVAL, ret_why, "-i cannot judge the writes of -o raw: choose one of them");
    if (o->confirm == CONFIRM_NONE)
        o->confirm = CONFIRM_ALL;
    return 0;
}

/* Such a command changes nothing, and has no log but stderr. */
static void only_read(struct options *o)
{
    o->read_only = true;
    o->write = false;
    o->confirm = CONFIRM_NONE;
    o->log = LOG_NONE;
    o->quiet = true;
}

int options_parse(int argc, char **argv, struct options *ret, char **ret_why)
{
    *ret = (struct options){.config_change_expiry_ms = DEFAULT_EXPIRY_S * 1000,
            .refresh_ms = -1,
            .max_lag_ms = -1,
            .uid = geteuid(),
            .gid = getegid(),
            .umask = 022,
            .log = LOG_ALL,
            .fail_on = 1U << CHECK_ERROR | 1U << CHECK_KRAFT};
    ret->broker_files = g_ptr_array_new_with_free_func(g_free);
    ret->fuse_options = g_ptr_array_new_with_free_func(g_free);
    ret->detour_words = g_ptr_array_new_with_free_func(g_free);
    ret->program = argv[0];
    int rc = 0, unparsed = 0;
    g_auto(GStrv) typed = g_strdupv(argv); /* getopt changes the order */
    opterr = 0;
    optind = 0; /* begins anew, for tests */
    while (rc == 0) {
        int before = MAX(optind, 1), c = getopt_long(argc, argv, ":b:fio:hV", long_options, NULL);
        if (c == -1)
            break;
        unparsed = optind;
        char letter[] = {'-', (char)optopt, '\0'};
        const char *word = argv[MAX(before, optind - 1)];
        bool is_long = g_str_has_prefix(word, "--") || optopt <= 0 || optopt > 255;
        rc = parse_option(ret, c, optarg, is_long ? word : letter, ret_why);
    }
    if (rc < 0 && ret->command == COMMAND_MOUNT && asks_to_run((const char *const *)typed))
        ret->command = COMMAND_RUN; /* Its exit status must not look like the command's. */
    if (rc < 0 && ret->command != COMMAND_RUN && g_strv_contains((const char *const *)typed, "--status"))
        ret->command = COMMAND_STATUS; /* Its exit status must not look like a verdict. */
    if (rc == 0 && ret->interactive && ret->command == COMMAND_RUN)
        rc = complete_interactive(ret, ret_why);
    if (rc == 0 && ret->confirm != CONFIRM_NONE && ret->raw)
        return explain(-EINVAL, ret_why, "-o confirm cannot judge the writes of -o raw: choose one of them");
    if (rc == 0 && ret->strict && ret->raw)
        return explain(-EINVAL, ret_why, "--wait=strict cannot judge the writes of -o raw: use --wait");
    bool only_prints = ret->command == COMMAND_HELP || ret->command == COMMAND_VERSION;
    if (rc == 0 && ret->with_offsets && ret->command != COMMAND_CLONE && !only_prints)
        return explain(-EINVAL, ret_why, "--with-offsets applies only to --clone");
    ret->write |= ret->confirm != CONFIRM_NONE;
    if (ret->command == COMMAND_CAT || ret->command == COMMAND_STATUS)
        only_read(ret);
    if (rc == 0 && (ret->command == COMMAND_CAT || ret->command == COMMAND_RUN))
        return take_operands(ret, argc - optind, argv + optind, count_after_dashes(typed + unparsed), ret_why);
    return rc == 0 ? take_arguments(ret, argc - optind, argv + optind, ret_why) : rc;
}

bool options_pass_to_fuse(const struct options *o, const char *option)
{
    return g_ptr_array_find_with_equal_func(o->fuse_options, option, g_str_equal, NULL);
}

void options_clear(struct options *o)
{
    if (o->broker_files)
        g_ptr_array_unref(o->broker_files);
    if (o->fuse_options)
        g_ptr_array_unref(o->fuse_options);
    if (o->detour_words)
        g_ptr_array_unref(o->detour_words);
    g_free(o->ignore_option);
    g_free(o->listen);
    g_free(o->listener);
    g_free(o->cluster_id);
    g_free(o->chroot);
    g_free(o->command_config);
    g_free(o->token_command);
    detour_clear(&o->detour);
    *o = (struct options){0};
}
