/* Commands that get a token, with real processes and a clock that the test moves. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <fcntl.h>
#include <glib.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>
#include "controller/remote/client/token.h"

static int64_t now_ms = 1;
gint64 __wrap_g_get_monotonic_time(void);
gint64 __wrap_g_get_monotonic_time(void)
{
    return now_ms * 1000;
}

/* The token or the error. */
static char *await(struct token_source *t)
{
    char *token = NULL, *why = NULL;
    while (token_get(t, &token, &why) == 0)
        g_usleep(1000);
    return token ? token : why;
}

static void expect(struct token_source *t, const char *pattern)
{
    g_autofree char *got = await(t);
    if (!g_pattern_match_simple(pattern, got))
        fail_msg("expected %s, got %s", pattern, got);
    token_source_free(t);
}

static void output_and_failures(void **state)
{
    static const char *const cases[][2] = {
            {"printf ' a.b-c=\\r\\n\\n'; echo warning >&2", "a.b-c="},
            {"head -c 100000 /dev/zero | tr '\\0' a; echo z", "a*az"},
            {"cat", "* printed no token"},
            {"echo Bearer t", "* must print only the token*"},
            {"echo '{\"token\":\"t\"}'", "* must print only the token*"},
            {"printf 'a\\0b'", "* must print only the token*"},
            {"yes", "* printed more than 256 KiB"},
            {"./no-such-command", "* exit status 127: *no-such-command*"},
            {"set -x; echo secret; exit 3", "* exit status 3: + echo [hidden] + exit 3"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++)
        expect(token_source_new(cases[i][0]), cases[i][1]);
}

static void the_command_inherits_nothing_from_the_daemon(void **state)
{
    sigset_t blocked;
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGUSR1);
    sigprocmask(SIG_BLOCK, &blocked, NULL);
    signal(SIGPIPE, SIG_IGN);
    expect(token_source_new("kill -USR1 $$"), "* killed by signal *");
    expect(token_source_new("kill -PIPE $$"), "* killed by signal *");
    assert_int_equal(dup2(STDERR_FILENO, 77), 77);
    expect(token_source_new("test -e /proc/self/fd/77 || echo closed"), "closed");
    assert_int_equal(chdir("/usr"), 0);
    struct token_source *t = token_source_new("pwd");
    assert_int_equal(chdir("/"), 0);
    expect(t, "/usr");
}

static void a_command_has_a_time_limit(void **state)
{
    char *token = NULL;
    struct token_source *t = token_source_new("sleep 60");
    assert_int_equal(token_get(t, &token, NULL), 0);
    now_ms += TOKEN_COMMAND_MS - 1;
    assert_int_equal(token_get(t, &token, NULL), 0);
    now_ms++;
    expect(t, "* did not finish within 15 s");
}

static void results_are_reused_for_a_while(void **state)
{
    for (int fails = 0; fails < 2; fails++) {
        struct token_source *t = token_source_new(fails ? "echo $$ >&2" : "echo $$");
        g_autofree char *first = await(t);
        token_expire(t, "an older token", 0);
        g_autofree char *second = await(t);
        now_ms += fails ? TOKEN_RETRY_MS : TOKEN_REUSE_MS;
        g_autofree char *third = await(t);
        assert_string_equal(first, second);
        assert_string_not_equal(second, third);
        token_source_free(t);
    }
}

/* The token is the output, and `lifetime_ms` points to its lifetime. */
static char *read_expiring(void *lifetime_ms, int status, const GString *out, const char *err, struct token *ret)
{
    *ret = (struct token){.text = g_strdup(out->str), .lifetime_ms = *(int64_t *)lifetime_ms};
    return NULL;
}

static void reuse_ends_before_the_token_expires(void **state)
{
    static int64_t cases[][2] = {{10000, 5000}, {120000, 90000}, {3600000, TOKEN_REUSE_MS}, {-1, TOKEN_REUSE_MS}};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        struct token_source *t = token_source_for(
                &(struct token_program){.name = "it", .command = "echo $$", .read = read_expiring, .arg = cases[i]});
        g_autofree char *first = await(t);
        now_ms += cases[i][1] - 1;
        g_autofree char *second = await(t);
        now_ms++;
        g_autofree char *third = await(t);
        assert_string_equal(first, second);
        assert_string_not_equal(second, third);
        token_source_free(t);
    }
}

static void a_token_that_expired_unread_is_not_used(void **state)
{
    int64_t lifetime_ms = 60000;
    char *token = NULL;
    siginfo_t child;
    while (wait(NULL) > 0) /* The commands that other tests have killed must not be taken for this one. */
        continue;
    struct token_source *t = token_source_for(
            &(struct token_program){.name = "it", .command = "echo $$", .read = read_expiring, .arg = &lifetime_ms});
    assert_int_equal(token_get(t, &token, NULL), 0);
    assert_int_equal(waitid(P_ALL, 0, &child, WEXITED | WNOWAIT), 0);
    now_ms += lifetime_ms;
    g_autofree char *expired = g_strdup_printf("%d\n", child.si_pid), *got = await(t);
    assert_true(g_ascii_isdigit(*got));
    assert_string_not_equal(got, expired);
    token_source_free(t);
}

static void input_and_attachment(void **state)
{
    g_autofree char *large = g_strnfill(2 << 20, 'a');
    struct token_program program = {.name = "it", .command = "cat; wc -c <" TOKEN_ATTACHMENT, .attachment = large};
    program.input = "in";
    expect(token_source_for(&program), "in2097152");
    program.input = large;
    expect(token_source_for(&program), "it cannot be started: *");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(output_and_failures),
            cmocka_unit_test(the_command_inherits_nothing_from_the_daemon),
            cmocka_unit_test(a_command_has_a_time_limit),
            cmocka_unit_test(results_are_reused_for_a_while),
            cmocka_unit_test(reuse_ends_before_the_token_expires),
            cmocka_unit_test(a_token_that_expired_unread_is_not_used),
            cmocka_unit_test(input_and_attachment),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
