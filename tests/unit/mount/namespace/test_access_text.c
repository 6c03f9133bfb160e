/* ACL lines, password lines and log levels. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "controller/kafka/lookup.h"
#include "controller/mount/namespace/acl_text.h"
#include "controller/mount/namespace/password_text.h"
#include "tests/fixture/config_write.h"
#include "tests/fixture/dialects.h"
#include "tests/fixture/seed.h"

#define PICK(chance, list) ((list)[g_rand_int_range(chance, 0, G_N_ELEMENTS(list))])
#define SECRET "hunter2"

/* ---- ACLs ---- */

static void test_refused_acl_lines(void **state)
{
    static const char *const cases[][2] = {{"Allow Read User:a", "a field is missing"},
            {"Allow Read admin brokers config User:a", "the shell expands"}, {"Allow Read User:a ::1", "no TYPE:NAME"},
            {"Allow Read * app", "no TYPE:NAME"}, {"Allow Read * \"User:a b\"", "no TYPE:NAME"},
            {"Alow Read * User:a", "\"Alow\" is not Allow or Deny"}, {"--Allow Read * User:a", "not Allow or Deny"},
            {"- Allow Read * User:a", "directly before"}, {"Allow Read,Write * User:a", "not an operation"},
            {"Allow Any * User:a", "not an operation"}, {"Allow TwoPhaseCommit * User:a", "not an operation"},
            {"Deny Read * User:a # why", "a comment"}, {"Deny Read * User:a #why", "a comment"},
            {"Deny Read * User:a\twhy", "a tab"}, {"Deny Read * User:a\u00a0", "invisible"},
            {"Deny Read * User:\xe4", "not UTF-8"}, {"Deny Read * User:a\rDeny Read * User:b", "CR alone"},
            {"Allow Read * User:a\n\nbad", "line 3 of this write"}, {"{\"version\":1}", "acls is not a list"},
            {"{\"version\":1,\"acls\":[{\"principal\":\"User:a}]}", ""}, {"key=" SECRET " b c d", "expected"}};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        __attribute__((cleanup(acl_edits_clear))) struct acl_edits edits;
        g_autofree char *text = g_strconcat(cases[i][0], "\n", NULL), *why = NULL;
        assert_int_equal(acl_text_finished(text, strlen(text)), strlen(text));
        int err = acl_text_parse(&kafka3, text, strlen(text), &edits, &why);
        if (err != EINVAL || !strstr(why, cases[i][1]) || strstr(why, SECRET))
            fail_msg("%s: %s", cases[i][0], why ? why : "accepted");
    }
}

static const char *const principals[] = {"User:a", "User:CN=B c,OU=Team #1", "User:{", "Group:\"}\\", "User:\u00e4"};
enum { DESCRIBE_CONFIGS = 10 };

static void append_spelled(GRand *chance, GString *text, const struct acl *acl, bool removes)
{
    static const char *const starts[] = {"", "", " \t", "\xef\xbb\xbf", "\n", "# {\r\n"},
                             *const gaps[] = {" ", "\t", "   "}, *const ends[] = {"\n", "\r\n", " \t\n"},
                             *const operations[] = {"DescribeConfigs", "DESCRIBE_CONFIGS", "describeconfigs"};
    g_string_append(text, PICK(chance, starts));
    if (removes || g_rand_boolean(chance)) {
        const char *gap = PICK(chance, gaps);
        g_string_append_printf(text, "%sAllow%s%s%s*%s%s", removes ? "-" : "", gap, PICK(chance, operations), gap, gap,
                acl->principal);
    } else {
        g_autoptr(GArray) one = acls_decode(NULL);
        acls_add(one, acl);
        g_autoptr(Bytes) compact = acls_encode(&kafka3, one);
        g_autoptr(cJSON) doc = cJSON_Parse(compact->data);
        char *pretty = cJSON_Print(doc);
        g_string_append(text, g_rand_boolean(chance) ? pretty : compact->data);
        cJSON_free(pretty);
    }
    g_string_append(text, PICK(chance, ends));
}

/* However the text is spelled and cut into writes, the last line about each entry counts, and no other appears. */
static void test_acls_in_any_pieces(void **state)
{
    g_autoptr(GRand) chance = g_rand_new_with_seed(test_seed());
    for (int round = 0; round < 300; round++) {
        g_autoptr(GString) text = g_string_new(NULL);
        g_autoptr(GArray) want = acls_decode(NULL), got = acls_decode(NULL);
        for (int n = g_rand_int_range(chance, 1, 12); n > 0; n--) {
            const struct acl acl = {(char *)PICK(chance, principals), (char *)"*", DESCRIBE_CONFIGS, ACL_ALLOW};
            bool removes = acls_remove(want, &acl) && g_rand_boolean(chance);
            if (!removes)
                acls_add(want, &acl);
            append_spelled(chance, text, &acl, removes);
        }
        for (size_t done = 0, written = 0; written < text->len;) {
            __attribute__((cleanup(acl_edits_clear))) struct acl_edits edits;
            written += (size_t)g_rand_int_range(chance, 1, round % 2 ? 8 : 500);
            written = MIN(written, text->len);
            size_t finished = acl_text_finished(text->str + done, written - done);
            assert_int_equal(acl_text_parse(&kafka3, text->str + done, finished, &edits, NULL), 0);
            for (guint i = 0; i < edits.expected->len; i++)
                assert_true(acls_contain(got, &g_array_index(edits.expected, struct acl, i)));
            for (guint i = 0; i < edits.remove->len; i++)
                acls_remove(got, &g_array_index(edits.remove, struct acl, i));
            for (guint i = 0; i < edits.add->len; i++)
                if (!acls_contain(got, &g_array_index(edits.add, struct acl, i)))
                    acls_add(got, &g_array_index(edits.add, struct acl, i));
            done += finished;
        }
        assert_int_equal(got->len, want->len);
        for (guint i = 0; i < want->len; i++)
            assert_true(acls_contain(got, &g_array_index(want, struct acl, i)));
    }
}

/* ---- passwords ---- */

static int append(const char *path, const char *stored, const char *text, char **ret_why)
{
    g_autoptr(Bytes) old = stored ? bytes_from_string(stored) : NULL, value = bytes_from_string(text), result = NULL;
    int err = config_write(*text == '{' ? REQ_SET : REQ_APPEND, path, old, value, &result, ret_why);
    if (result && strstr(result->data, SECRET))
        fail_msg("%s stores %s", path, result->data);
    return err;
}

static void test_refused_passwords(void **state)
{
    static const char *const paths[] = {"/config/users/u", "/config/users/<default>", "/config/users/u/clients/c",
            "/config/clients/c", "/config/ips/::1", "/config/topics/t"};
    static const char *const lines[] = {"SCRAM-SHA-1=[password=" SECRET "]", "scram-sha-512=[password=" SECRET "]",
            "SCRAM_SHA_512=" SECRET, "SCRAM-SHA-512=" SECRET, "SCRAM-SHA-512:" SECRET "=", "SCRAM-SHA-512 " SECRET,
            "SCRAM-SHA-512=password=" SECRET, "SCRAM-SHA-512=[password=" SECRET, "SCRAM-SHA-512=[" SECRET "]",
            "SCRAM-SHA-512=[pasword=" SECRET "]", "SCRAM-SHA-512=[password=]", "SCRAM-SHA-512=[password= " SECRET "]",
            "SCRAM-SHA-512=[password=" SECRET ",iterations=8192]", "SCRAM-SHA-512=[iterations=" SECRET "]",
            "SCRAM-SHA-512=[iterations=4095,password=" SECRET "]", "SCRAM-SHA-512=[iterations=16385,password=a]",
            "SCRAM-SHA-256=[password=a],SCRAM-SHA-512=[password=" SECRET "]", "'SCRAM-SHA-512=[password=" SECRET "]'",
            "SCRAM-SHA-512=[password=a] # was [" SECRET "]", "retention.ms=5,SCRAM-SHA-512=[pasword=" SECRET "]",
            "plugin=a [password=" SECRET "]", "{\"config\":{\"SCRAM-SHA-512\":\"[password=" SECRET "]\"}}"};
    for (size_t p = 0; p < G_N_ELEMENTS(paths); p++) {
        for (size_t i = 0; i < G_N_ELEMENTS(lines); i++) {
            g_autofree char *line = g_strconcat(lines[i], "\n", NULL), *why = NULL;
            if (append(paths[p], NULL, line, &why) != EINVAL || strstr(why, SECRET))
                fail_msg("%s in %s: %s", lines[i], paths[p], why ? why : "accepted");
        }
        assert_int_equal(append(paths[p], NULL, "SCRAM-SHA-512=[password=" SECRET "]\n", NULL), p == 0 ? 0 : EINVAL);
        assert_int_equal(append(paths[p], NULL, "SCRAM-SHA-512=[password=" SECRET "]", NULL), EINVAL);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(lines); i++) { /* a broker takes any key, but must not quote what it refuses */
        g_autofree char *line = g_strconcat(lines[i], "\n", NULL), *why = NULL;
        g_autoptr(Bytes) value = bytes_from_string(line), result = NULL;
        if (config_write(*line == '{' ? REQ_SET : REQ_APPEND, "/config/brokers/1", NULL, value, &result, &why) != 0 &&
                strstr(why, SECRET))
            fail_msg("%s: %s", lines[i], why);
    }
    assert_int_equal(append("/config/brokers/1", NULL,
                             "listener.name.a.scram-sha-256.sasl.jaas.config=M required password=\"b\";\n", NULL),
            0);
}

static void test_passwords_are_taken_exactly(void **state)
{
    static const char *const pieces[] = {"a", ",", "=", "]", "\"", "\\", "#", "a b", "\u00e4", "password=", "$"};
    g_autoptr(GRand) chance = g_rand_new_with_seed(test_seed());
    for (int round = 0; round < 500; round++) {
        g_autoptr(GString) want = g_string_new(NULL);
        for (int n = g_rand_int_range(chance, 1, 8); n > 0; n--)
            g_string_append(want, PICK(chance, pieces));
        int32_t count = round % 2 ? MIN_ITERATIONS : g_rand_int_range(chance, MIN_ITERATIONS, MAX_ITERATIONS + 1), got;
        g_autofree char *password = NULL,
                        *value = round % 2 ? g_strdup_printf("[password=%s]", want->str)
                                           : g_strdup_printf("[iterations=%d,password=%s]", count, want->str);
        assert_int_equal(password_parse(value, &password, &got, NULL), 0);
        assert_string_equal(password, want->str);
        assert_int_equal(got, count);
    }
}

static void test_limits(void **state)
{
    for (int over = 0; over < 2; over++) {
        g_autofree char *value = g_strdup_printf("[password=%0*d]", MAX_PASSWORD_BYTES + over, 0);
        assert_int_equal(password_parse(value, NULL, NULL, NULL), over ? EINVAL : 0);
    }
    __attribute__((cleanup(acl_edits_clear))) struct acl_edits edits;
    g_autoptr(GString) text = g_string_new(NULL);
    for (int i = 0; i <= MAX_APPENDED_ACLS; i++)
        g_string_append_printf(text, "Allow %s * User:%d\n", acl_operation_name((int8_t)(2 + i % 12)), i);
    assert_int_equal(acl_text_parse(&kafka3, text->str, text->len, &edits, NULL), EFBIG);
}

/* ---- log levels ---- */

static void test_log_levels(void **state)
{
    static const char *const cases[][2] = {{"root=WARN\n", "root=WARN"}, {"kafka.log=debug\n", "kafka.log=DEBUG"},
            {"state.change.logger=TRACE\n", "state.change.logger=TRACE"}, {"com.a.B$C=INFO\n", "'com.a.B$C=INFO'"},
            {"log4j.rootLogger=INFO, stdout\n", "root=INFO"}, {"log4j.logger.kafka=ERROR\n", "kafka=ERROR"},
            {"audit.log.level=DEBUG\n", NULL}, {"kafka.audit.level=DEBUG\n", NULL}, {"com.a.on.failure=warn\n", NULL},
            {"kafka.plugin.size=5\n", NULL}};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *why = NULL,
                        *end = g_strconcat("broker-loggers --entity-name 1 --add-config ", cases[i][1], NULL);
        int err = append("/config/brokers/1", NULL, cases[i][0], &why);
        if (cases[i][1] ? err != EINVAL || !g_str_has_suffix(why, end) : err != 0)
            fail_msg("%s: %s", cases[i][0], why ? why : "accepted");
    }
    assert_int_equal(append("/config/brokers/1", "{\"config\":{\"root\":\"WARN\"}}", "root=WARN\n", NULL), 0);
    assert_int_equal(append("/config/brokers/1", "{\"config\":{\"root\":\"WARN\"}}", "-root\n", NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_refused_acl_lines),
            cmocka_unit_test(test_acls_in_any_pieces), cmocka_unit_test(test_refused_passwords),
            cmocka_unit_test(test_passwords_are_taken_exactly), cmocka_unit_test(test_limits),
            cmocka_unit_test(test_log_levels)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
