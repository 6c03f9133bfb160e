/* The command line: what is meant, and one line about what cannot be. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>
#include "controller/program/options.h"

#define PARSE(...) parse((const char *[]){"kafkafs", __VA_ARGS__, NULL})
#define WRONG(text, ...) wrong(text, (const char *[]){"kafkafs", __VA_ARGS__ NULL})

static struct options o;

static int try(const char *const *arguments, char **ret_why)
{
    g_auto(GStrv) argv = g_strdupv((char **)arguments); /* getopt moves them */
    GPtrArray *moved = g_ptr_array_new();
    for (int i = 0; argv[i]; i++)
        g_ptr_array_add(moved, argv[i]);
    g_ptr_array_add(moved, NULL);
    int rc = options_parse((int)moved->len - 1, (char **)moved->pdata, &o, ret_why);
    /* the strings of argv outlive this, for the tests to look at */
    static GPtrArray *kept;
    if (!kept)
        kept = g_ptr_array_new_with_free_func(g_free);
    for (int i = 0; argv[i]; i++)
        g_ptr_array_add(kept, argv[i]);
    argv[0] = NULL;
    g_ptr_array_unref(moved);
    return rc;
}

static void parse(const char *const *arguments)
{
    char *why = NULL;
    options_clear(&o);
    if (try(arguments, &why) != 0)
        fail_msg("%s", why);
    assert_null(why);
}

static void wrong(const char *text, const char *const *arguments)
{
    char *why = NULL;
    options_clear(&o);
    assert_int_equal(try(arguments, &why), -EINVAL);
    if (!strstr(why, text) || strchr(why, '\n'))
        fail_msg("got '%s', want '%s'", why, text);
    g_free(why);
}

static void test_mount(void **state)
{
    PARSE("c", "m");
    assert_int_equal(o.command, COMMAND_MOUNT);
    assert_string_equal(o.source, "c");
    assert_string_equal(o.mountpoint, "m");
    assert_false(o.foreground || o.read_only || o.raw || o.adopt);
    assert_int_equal(o.brokers, 0);
    assert_int_equal(o.config_change_expiry_ms, 900000);
    assert_int_equal(o.broker_files->len, 0);
    assert_int_equal(o.fuse_options->len, 0);
    assert_int_equal(o.uid, geteuid());
    assert_int_equal(o.gid, getegid());
    assert_int_equal(o.umask, 022);
    assert_int_equal(o.log, LOG_ALL);
}

static void test_options_anywhere(void **state)
{
    PARSE("c", "-f", "m", "-b", "one", "--broker=two", "--broker", "three", "--brokers=7");
    assert_true(o.foreground);
    assert_string_equal(o.source, "c");
    assert_string_equal(o.mountpoint, "m");
    assert_int_equal(o.broker_files->len, 3);
    assert_string_equal(g_ptr_array_index(o.broker_files, 1), "two");
    assert_int_equal(o.brokers, 7);
    PARSE("--", "-c", "-m");
    assert_string_equal(o.source, "-c");
}

static void test_fuse_options(void **state)
{
    PARSE("c", "m", "-o", "ro,raw,adopt", "-o", "config_change_expiry=5,allow_other,noatime,listen=::1,log=errors");
    assert_true(o.read_only && o.raw && o.adopt);
    assert_int_equal(o.config_change_expiry_ms, 5000);
    assert_string_equal(o.listen, "::1");
    assert_int_equal(o.log, LOG_ERRORS);
    assert_int_equal(o.fuse_options->len, 1);
    assert_string_equal(g_ptr_array_index(o.fuse_options, 0), "allow_other");
    /* what mount(8) hands down */
    PARSE("c", "m", "-o",
            "rw,dev,suid,exec,noauto,user,_netdev,nofail,x-systemd.automount,X-mount.mkdir,defaults,relatime,");
    assert_int_equal(o.fuse_options->len, 0);
    assert_false(o.read_only);
}

static void test_owner_and_modes(void **state)
{
    PARSE("c", "m", "-o", "uid=daemon,gid=tty,umask=0027");
    assert_int_equal(o.uid, getpwnam("daemon")->pw_uid);
    assert_int_equal(o.gid, getgrnam("tty")->gr_gid);
    assert_int_equal(o.umask, 027);
    PARSE("c", "m", "-o", "uid=4294967294,gid=0,umask=0");
    assert_int_equal(o.uid, 4294967294);
    assert_int_equal(o.gid, 0);
    assert_int_equal(o.umask, 0);
    WRONG("uid=no-such-user: expected a user", "c", "m", "-o", "uid=no-such-user", );
    WRONG("uid=4294967295", "c", "m", "-o", "uid=4294967295", );
    WRONG("gid=", "c", "m", "-o", "gid=", );
    WRONG("umask=", "c", "m", "-o", "umask=", );
    WRONG("umask=1000", "c", "m", "-o", "umask=1000", );
    WRONG("umask=u=rwx", "c", "m", "-o", "umask=u=rwx", );
    WRONG("umask=400000000000", "c", "m", "-o", "umask=400000000000", );
}

static void test_other_commands(void **state)
{
    PARSE("-h");
    assert_int_equal(o.command, COMMAND_HELP);
    PARSE("--version");
    assert_int_equal(o.command, COMMAND_VERSION);
    PARSE("--check", "c");
    assert_int_equal(o.command, COMMAND_CHECK);
    PARSE("--dump", "c");
    assert_int_equal(o.command, COMMAND_DUMP);
    PARSE("c", "--load");
    assert_int_equal(o.command, COMMAND_LOAD);
    assert_string_equal(o.source, "c");
    PARSE("--clone", "c", "new");
    assert_int_equal(o.command, COMMAND_CLONE);
    assert_string_equal(o.source, "c");
    assert_string_equal(o.clone, "new");
    assert_null(o.mountpoint);
    assert_false(o.with_offsets);
    PARSE("--with-offsets", "--clone", "c", "new");
    assert_true(o.with_offsets);
    PARSE("--clone", "c", "new", "--with-offsets");
    assert_true(o.with_offsets);
    assert_string_equal(o.clone, "new");
}

static void test_wrong(void **state)
{
    WRONG("usage", );
    WRONG("MOUNTPOINT is missing beside c", "c", );
    WRONG("extra", "c", "m", "extra", );
    WRONG("extra", "--check", "c", "extra", );
    WRONG("usage", "--dump", );
    WRONG("usage", "--clone", "c", );
    WRONG("only to --clone", "--with-offsets", "c", "m", );
    WRONG("only to --clone", "--dump", "--with-offsets", "c", );
    WRONG("only to --clone", "--cat", "c", "path", "--with-offsets", );
    WRONG("one command", "--check", "--dump", "c", );
    WRONG("--no-such", "--no-such", "c", "m", );
    WRONG("--no-such", "c", "m", "--no-such", );
    WRONG("-x", "-x", "c", "m", );
    WRONG("-b", "c", "m", "-b", );
    WRONG("--broker", "c", "m", "--broker", );
    WRONG("nonsense", "c", "m", "-o", "ro,nonsense", );
    WRONG("nosymfollow", "c", "m", "-o", "nosymfollow", );
    WRONG("config_change_expiry", "c", "m", "-o", "config_change_expiry=soon", );
    WRONG("config_change_expiry", "c", "m", "-o", "config_change_expiry=-1", );
    WRONG("listen", "c", "m", "-o", "listen=localhost", );
    WRONG("config_change_expiry", "c", "m", "-o", "config_change_expiry=", );
    WRONG("log=few: expected all, errors or none", "c", "m", "-o", "log=few", );
    WRONG("brokers", "c", "m", "--brokers=0", );
    WRONG("brokers", "c", "m", "--brokers=x", );
    WRONG("brokers", "c", "m", "--brokers=1001", );
    WRONG("brokers", "c", "m", "--brokers=99999999999999999999", );
}

static int clear(void **state)
{
    options_clear(&o);
    return 0;
}

static void the_last_guard_option_wins(void **state)
{
    PARSE("c", "m");
    assert_int_equal(o.guard, GUARD_DEFAULT);
    PARSE("-o", "guard,noguard", "c", "m");
    assert_int_equal(o.guard, GUARD_OFF);
    PARSE("-o", "noguard", "-o", "guard", "c", "m");
    assert_int_equal(o.guard, GUARD_ON);
}

static void confirm_implies_write(void **state)
{
    PARSE("c", "m", "-o", "write");
    assert_int_equal(o.confirm, CONFIRM_NONE);
    PARSE("c", "m", "-o", "confirm");
    assert_int_equal(o.confirm, CONFIRM_LOSSES);
    assert_true(o.write);
    assert_int_equal(o.fuse_options->len, 0);
    PARSE("c", "m", "-o", "confirm,confirm=all");
    assert_int_equal(o.confirm, CONFIRM_ALL);
    PARSE("c", "m", "-o", "confirm=all", "-o", "confirm,write,noguard"); /* no later option holds less */
    assert_int_equal(o.confirm, CONFIRM_ALL);
    assert_int_equal(o.guard, GUARD_OFF);
    WRONG("confirm=no: expected confirm or confirm=all", "c", "m", "-o", "confirm=no", );
    WRONG("confirm=", "c", "m", "-o", "confirm=", );
    WRONG("confirmed", "c", "m", "-o", "confirmed", );
    WRONG("-o raw", "c", "m", "-o", "confirm,raw", );
    WRONG("-o raw", "c", "m", "-o", "raw", "-o", "confirm=all", );
}

static void options_of_a_bootstrap_source(void **state)
{
    PARSE("--token-command=a, b", "c", "m");
    assert_string_equal(o.token_command, "a, b");
    assert_int_equal(o.refresh_ms, -1);
    PARSE("--dump", "c", "-o", "refresh=0.25,cluster_id=x,command_config=f,token_command=t");
    assert_int_equal(o.refresh_ms, 250);
    assert_string_equal(o.cluster_id, "x");
    assert_string_equal(o.command_config, "f");
    assert_string_equal(o.token_command, "t");
    PARSE("c", "m", "-o", "refresh=0");
    assert_int_equal(o.refresh_ms, 0);
    PARSE("c", "m", "-o", "refresh=0.0001"); /* not rounded to "never" */
    assert_int_equal(o.refresh_ms, 1);
    static const char *const bad[] = {
            "refresh=", "refresh=.", "refresh=-1", "refresh=nan", "refresh=5s", "refresh=86401", "cluster_id="};
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++)
        WRONG(bad[i], "c", "m", "-o", bad[i], );
}

static void commands_with_operands(void **state)
{
    PARSE("--run", "c", "-o", "write", "--", "grep", "-f", "--", "x");
    assert_true(o.command == COMMAND_RUN && o.write && !o.foreground);
    assert_string_equal(o.source, "c");
    WRONG("Put -- before the command", "--run", "c", "grep", "-f", );
    WRONG("Put -- before the command", "--run", "c", "grep", "--", "x", );
    WRONG("usage: kafkafs --run", "--run", );
    WRONG("only one command", "--run", "--cat", "c", "x", );
    PARSE("--cat", "c", "x", "-o", "confirm");
    assert_true(o.command == COMMAND_CAT && o.read_only && !o.write);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(the_last_guard_option_wins),
            cmocka_unit_test(confirm_implies_write),
            cmocka_unit_test(test_mount),
            cmocka_unit_test(options_of_a_bootstrap_source),
            cmocka_unit_test(test_options_anywhere),
            cmocka_unit_test(test_owner_and_modes),
            cmocka_unit_test(test_fuse_options),
            cmocka_unit_test(test_other_commands),
            cmocka_unit_test(commands_with_operands),
            cmocka_unit_test(test_wrong),
    };
    return cmocka_run_group_tests(tests, NULL, clear);
}
