/* The broker files of a cluster directory: found in name order, written with defaults, and what a broken one tells. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <glib/gstdio.h>
#include <string.h>
#include "controller/brokers/engine/properties_file.h"
#include "controller/brokers/engine/cluster_files.h"
#include "tests/fixture/dialects.h"

static char *dir;

static int setup(void **state)
{
    dir = g_dir_make_tmp("kafkafs.XXXXXX", NULL);
    return dir ? 0 : -1;
}

static int teardown(void **state)
{
    GDir *d = g_dir_open(dir, 0, NULL);
    const char *name;
    while ((name = g_dir_read_name(d))) {
        g_autofree char *path = g_build_filename(dir, name, NULL);
        g_unlink(path);
    }
    g_dir_close(d);
    g_rmdir(dir);
    g_clear_pointer(&dir, g_free);
    return 0;
}

static char *put(const char *name, const char *text)
{
    char *path = g_build_filename(dir, name, NULL);
    assert_true(g_file_set_contents(path, text, -1, NULL));
    return path;
}

static void test_load(void **state)
{
    g_autofree char *file = g_build_filename(dir, "server.properties", NULL);
    g_autofree char *logs = g_build_filename(dir, "logs", NULL);
    struct broker_config *c = NULL;
    char *why = NULL;
    assert_int_equal(broker_config_load(&kafka3, file, &c, &why), -ENOENT);
    assert_non_null(strstr(why, file));
    g_free(why);

    g_free(put("server.properties", "broker.id=7\nlog.dirs=logs"));
    assert_int_equal(broker_config_load(&kafka3, file, &c, &why), 0);
    assert_string_equal(c->file, file);
    assert_string_equal(c->log_dirs->pdata[0], logs);
    broker_config_free(c);

    /* keys that mean nothing here are held to Kafka's types and ranges too */
    g_free(put("server.properties", "log.dirs=logs\nnum.io.threads=many"));
    assert_int_equal(broker_config_load(&kafka3, file, &c, &why), -EINVAL);
    assert_true(g_str_has_prefix(why, file) && strstr(why, ": Invalid value many for configuration num.io.threads"));
    assert_null(c);
    g_free(why);
}

static void test_default_log_dir_is_never_hosted(void **state)
{
    g_autofree char *file = put("real.properties", "zookeeper.connect=zk"),
                    *client = put("client.properties", "acks=1");
    struct broker_config *c;
    assert_int_equal(broker_config_load(&kafka3, file, &c, NULL), -EINVAL);
    assert_int_equal(broker_config_inspect(&kafka3, client, &c, NULL), -EINVAL);
    assert_int_equal(broker_config_inspect(&kafka3, file, &c, NULL), 0);
    assert_string_equal(c->log_dirs->pdata[0], "/tmp/kafka-logs");
    broker_config_free(c);
}

static void test_list(void **state)
{
    g_autofree char *b = put("b.properties", ""), *a = put("a.properties", ""), *other = put("a.properties.off", "");
    GPtrArray *files;
    char *why;
    assert_int_equal(cluster_files_list(dir, &files, &why), 0);
    assert_int_equal(files->len, 2);
    assert_string_equal(files->pdata[0], a);
    assert_string_equal(files->pdata[1], b);
    g_ptr_array_unref(files);

    g_autofree char *none = g_build_filename(dir, "none", NULL);
    assert_int_equal(cluster_files_list(none, &files, &why), -ENOENT);
    assert_non_null(strstr(why, none));
    g_free(why);
}

/* The ids that `--brokers=N` would write, as text. */
static char *missing(int n)
{
    GPtrArray *files;
    GArray *ids;
    char *why = NULL;
    assert_int_equal(cluster_files_list(dir, &files, &why), 0);
    int rc = cluster_files_missing(n, files, &ids, &why);
    g_ptr_array_unref(files);
    if (rc != 0) {
        assert_int_equal(rc, -EINVAL);
        assert_non_null(strstr(why, "--brokers"));
        g_free(why);
        return g_strdup("refused");
    }
    GString *text = g_string_new(NULL);
    for (guint i = 0; i < ids->len; i++)
        g_string_append_printf(text, "%d ", g_array_index(ids, int32_t, i));
    g_array_unref(ids);
    return g_string_free(text, FALSE);
}

static void expect_missing(int n, const char *wanted)
{
    g_autofree char *ids = missing(n);
    assert_string_equal(ids, wanted);
}

/* There are N brokers then, or nothing is done: whether it is the first start, one that was cut short, or a later one.
 */
static void test_missing(void **state)
{
    expect_missing(3, "1 2 3 ");
    g_autofree char *second = put("server-2.properties", "broker.id=2\nlog.dirs=/mine\n");
    expect_missing(3, "1 3 ");
    expect_missing(1, "");
    g_autofree char *other = put("a.properties", "broker.id=70\n");
    expect_missing(3, "refused");
    expect_missing(2, "");
    expect_missing(1, "refused");
    g_unlink(other);
    g_autofree char *twice = put("b.properties", "broker.id=2\n");
    expect_missing(3, "refused");
    g_unlink(twice);
    g_autofree char *none = put("c.properties", "");
    expect_missing(3, "refused");
}

static void test_guess(void **state)
{
    g_autofree char *good = put("1", "broker.id=7\nlog.dirs=\n"), *half = put("2", "log.dirs=/x\nbroker.i"),
                    *bad = put("3", "broker.id=x\n");
    assert_int_equal(cluster_files_guess_id(good), 7);
    assert_int_equal(cluster_files_guess_id(half), -1);
    assert_int_equal(cluster_files_guess_id(bad), -1);
    assert_int_equal(cluster_files_guess_id("/nonexistent"), -1);
}

static void test_find(void **state)
{
    g_autofree char *other = put("a.properties", "broker.id=70\n"),
                    *second = put("c.properties", "broker.id=7\nlog.dirs=\n"),
                    *first = put("b.properties", "broker.id=7\n"), *hidden = put("0.txt", "broker.id=7\n"),
                    *found = cluster_files_find(dir, 7);
    assert_string_equal(found, first);
    assert_null(cluster_files_find(dir, 8));
    assert_null(cluster_files_find("/nonexistent", 7));
}

static void test_make(void **state)
{
    static const int32_t ids[] = {0, 1, 1000}; /* 0 is an id like others, with a port of its own */
    for (size_t i = 0; i < G_N_ELEMENTS(ids); i++) {
        struct broker_config *made, *read;
        char *why;
        g_autofree char *log_dir = g_strdup_printf("%s/broker-%d", dir, ids[i]);
        assert_int_equal(cluster_files_make(dir, ids[i], &made, &why), 0);
        assert_int_equal(broker_config_load(&kafka3, made->file, &read, &why), 0);
        assert_int_equal(read->broker_id, ids[i]);
        assert_int_equal(read->endpoints[0].port, ids[i] > 0 ? 9091 + ids[i] : 59092);
        assert_string_equal(read->log_dirs->pdata[0], log_dir);
        broker_config_free(made);
        broker_config_free(read);
    }
}

/* Never over a file that is somebody's, and none that no broker can start with. */
static void test_make_refused(void **state)
{
    g_autofree char *taken = put("server-3.properties", "broker.id=4\n"), *text = NULL;
    struct broker_config *made;
    char *why;
    assert_int_equal(cluster_files_make(dir, 3, &made, &why), -EINVAL);
    assert_non_null(strstr(why, taken));
    g_free(why);
    assert_true(g_file_get_contents(taken, &text, NULL, NULL));
    assert_string_equal(text, "broker.id=4\n");
    assert_int_equal(cluster_files_make(dir, 1001, &made, &why), -EINVAL);
    assert_non_null(strstr(why, "reserved.broker.max.id"));
    g_free(why);
    g_autofree char *file = g_build_filename(dir, "server-1001.properties", NULL);
    assert_false(g_file_test(file, G_FILE_TEST_EXISTS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test_setup_teardown(test_load, setup, teardown),
            cmocka_unit_test_setup_teardown(test_default_log_dir_is_never_hosted, setup, teardown),
            cmocka_unit_test_setup_teardown(test_list, setup, teardown),
            cmocka_unit_test_setup_teardown(test_missing, setup, teardown),
            cmocka_unit_test_setup_teardown(test_guess, setup, teardown),
            cmocka_unit_test_setup_teardown(test_find, setup, teardown),
            cmocka_unit_test_setup_teardown(test_make, setup, teardown),
            cmocka_unit_test_setup_teardown(test_make_refused, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
