#include "controller/program/options.h"

#include <errno.h>
#include <getopt.h>
#include <string.h>
#include <unistd.h>
#include "controller/diagnosis/check/check.h"
#include "controller/program/mount_options.h"
#include "fs/base/explain.h"

#define DEFAULT_EXPIRY_S 900
#define MAX_BROKERS 1000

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
    OPT_SAVE,
    OPT_DIFF,
    OPT_APPLY,
    OPT_EXPECT,
    OPT_BASE,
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
        {"command-config", required_argument, NULL, OPT_COMMAND_CONFIG},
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
        {"save", no_argument, NULL, OPT_SAVE},
        {"diff", no_argument, NULL, OPT_DIFF},
        {"apply", no_argument, NULL, OPT_APPLY},
        {"expect", required_argument, NULL, OPT_EXPECT},
        {"base", required_argument, NULL, OPT_BASE},
        {"fail-on", required_argument, NULL, OPT_FAIL_ON},
        {"interactive", no_argument, NULL, 'i'},
        {"ignore", required_argument, NULL, OPT_IGNORE},
        {"json", no_argument, NULL, OPT_JSON},
        {"wait", optional_argument, NULL, OPT_WAIT},
        {"with-offsets", no_argument, NULL, OPT_WITH_OFFSETS},
        {0},
};

/* Sets the -o option that a long option stands for. `value` and `ret_why` may be NULL. */
static int pass_on(struct options *o, const char *name, const char *value, char **ret_why)
{
    g_autofree char *option = g_strjoin("=", name, value, NULL);
    return parse_mount_option(o, option, ret_why);
}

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
        return parse_mount_options(o, argument, ret_why);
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
        if (parse_option_number(argument, 1, MAX_BROKERS, &n)) {
            o->brokers = (int)n;
            return 0;
        }
        return explain(-EINVAL, ret_why, "--brokers=%s: expected a number from 1 to %d", argument, MAX_BROKERS);
    case OPT_CHROOT:
        if (pass_on(o, "chroot", argument, NULL) == 0)
            return 0;
        return explain(-EINVAL, ret_why, "--chroot=%s: expected a znode path such as /kafka", argument);
    case OPT_COMMAND_CONFIG:
        pass_on(o, "command_config", argument, NULL);
        return 0;
    case OPT_TOKEN_COMMAND:
        if (pass_on(o, "token_command", argument, NULL) == 0)
            return 0;
        return explain(-EINVAL, ret_why, "--token-command is empty");
    case OPT_NAME:
        o->name = argument;
        return *argument ? 0 : explain(-EINVAL, ret_why, "--name is empty");
    case OPT_PROXY:
        return pass_on(o, "proxy", argument, ret_why);
    case OPT_CONNECT_TO:
        return pass_on(o, "connect_to", argument, ret_why);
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
    case OPT_SAVE:
    case OPT_DIFF:
    case OPT_APPLY:
        return set_command(o, COMMAND_CHECK + (enum command)(c - OPT_CHECK), word, ret_why);
    case OPT_EXPECT:
        o->expect = argument;
        return *argument ? 0 : explain(-EINVAL, ret_why, "--expect is empty");
    case OPT_BASE:
        o->base = argument;
        return *argument ? 0 : explain(-EINVAL, ret_why, "--base is empty");
    case OPT_FAIL_ON:
        return parse_levels(o, argument, ret_why);
    case OPT_IGNORE:
        o->ignore = argument;
        return 0;
    case OPT_JSON:
        o->json = true;
        return 0;
    case OPT_WAIT:
        if (argument && pass_on(o, "wait", argument, NULL) == 0)
            return 0;
        return explain(-EINVAL, ret_why, "--wait takes only =none: changes wait by default");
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

static int complete_repository(struct options *o, int n, char **arguments, char **ret_why)
{
    if (n != 2 || !g_str_has_prefix(arguments[0], "kafka://") || !*arguments[1])
        return explain(-EINVAL, ret_why,
                "usage: kafkafs --save | --diff [--base=OLD] | --apply [--expect=FILE] kafka://HOST[:PORT] DIR");
    if (o->ignore)
        return explain(-EINVAL, ret_why, "--ignore lists problems; the paths to leave alone go in DIR/.kafkafsignore");
    if (o->json)
        return explain(-EINVAL, ret_why, "--json applies only to --check");
    if (o->command == COMMAND_APPLY && (o->read_only || o->confirm != CONFIRM_NONE))
        return explain(-EINVAL, ret_why, "-o ro and -o confirm do not apply to --apply: use --diff for a dry run");
    o->source = arguments[0];
    o->directory = arguments[1];
    o->write = o->quiet = true;
    if (o->command != COMMAND_APPLY)
        only_read(o);
    return 0;
}

static bool names_repository_command(const char *const *words)
{
    for (; *words && strcmp(*words, "--") != 0; words++)
        if (g_strv_contains((const char *[]){"--save", "--diff", "--apply", NULL}, *words))
            return true;
    return false;
}

int options_parse(int argc, char **argv, struct options *ret, char **ret_why)
{
    *ret = (struct options){.config_change_expiry_ms = DEFAULT_EXPIRY_S * 1000,
            .refresh_ms = -1,
            .max_lag_ms = -1,
            .uid = geteuid(),
            .gid = getegid(),
            .umask = 022,
            .wait = true,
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
    if (rc < 0 && names_repository_command((const char *const *)typed))
        ret->command = COMMAND_DIFF; /* Its exit status must not look like a difference. */
    if (rc == 0 && ret->interactive && ret->command == COMMAND_RUN)
        rc = complete_interactive(ret, ret_why);
    if (rc == 0 && ret->confirm != CONFIRM_NONE && ret->raw)
        return explain(-EINVAL, ret_why, "-o confirm cannot judge the writes of -o raw: choose one of them");
    bool only_prints = ret->command == COMMAND_HELP || ret->command == COMMAND_VERSION;
    if (rc == 0 && ret->with_offsets && ret->command != COMMAND_CLONE && !only_prints)
        return explain(-EINVAL, ret_why, "--with-offsets applies only to --clone");
    if (rc == 0 && ret->expect && ret->command != COMMAND_APPLY && !only_prints)
        return explain(-EINVAL, ret_why, "--expect applies only to --apply");
    if (rc == 0 && ret->base && ret->command != COMMAND_DIFF && !only_prints)
        return explain(-EINVAL, ret_why, "--base applies only to --diff");
    if (rc == 0 && command_uses_repository(ret->command))
        return complete_repository(ret, argc - optind, argv + optind, ret_why);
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
