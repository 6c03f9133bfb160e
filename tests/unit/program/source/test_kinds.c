/* The flags of struct cluster_kind for each source. It runs in tests/, which has the recorded sources. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include <glib/gstdio.h>
#include "controller/program/source/source.h"

static void expect_flags(struct source_options options, const char *expected)
{
    struct source source;
    g_autofree char *why = NULL;
    options.refresh_ms = -1;
    if (source_find(&options, &source, &why) != 0)
        fail_msg("%s: %s", options.source, why);
    const struct cluster_kind kind = source_port(&source, NULL).kind;
    const struct {
        const char *name;
        bool is_set;
    } flags[] = {{"writable", kind.writable}, {"is_cluster_dir", kind.is_cluster_dir},
            {"hosted_brokers", kind.hosted_brokers}, {"remote_brokers", kind.remote_brokers}, {"live", kind.live},
            {"in_zookeeper", kind.in_zookeeper}, {"polled", kind.polled}};
    assert_int_equal(G_N_ELEMENTS(flags) * sizeof(bool), sizeof(kind)); /* A new flag must be listed above. */
    g_autoptr(GString) found = g_string_new(NULL);
    for (size_t i = 0; i < G_N_ELEMENTS(flags); i++)
        if (flags[i].is_set)
            g_string_append_printf(found, "%s%s", found->len > 0 ? " " : "", flags[i].name);
    assert_string_equal(found->str, expected);
    source_clear(&source);
}

static void a_cluster_directory_hosts_brokers_unless_it_is_read_only(void **state)
{
    g_autofree char *dir = g_dir_make_tmp(NULL, NULL);
    expect_flags((struct source_options){.source = dir}, "writable is_cluster_dir hosted_brokers");
    expect_flags((struct source_options){.source = dir, .read_only = true}, "is_cluster_dir");
    assert_int_equal(g_rmdir(dir), 0);
}

static void zookeeper_is_live_and_needs_the_write_option(void **state)
{
    const char *url = "zk://127.0.0.1:2181";
    expect_flags((struct source_options){.source = url}, "remote_brokers live in_zookeeper");
    expect_flags((struct source_options){.source = url, .write = true}, "writable remote_brokers live in_zookeeper");
}

static void bootstrap_servers_are_live_and_polled(void **state)
{
    const char *url = "kafka://127.0.0.1:9092";
    expect_flags((struct source_options){.source = url}, "remote_brokers live polled");
    expect_flags((struct source_options){.source = url, .write = true}, "writable remote_brokers live polled");
}

static void a_kraft_log_has_remote_brokers_but_is_not_live(void **state)
{
    expect_flags((struct source_options){.source = "kraft/3.9"}, "remote_brokers");
}

static void saved_data_has_no_flag(void **state)
{
    expect_flags((struct source_options){.source = "saved/3.9"}, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(a_cluster_directory_hosts_brokers_unless_it_is_read_only),
            cmocka_unit_test(zookeeper_is_live_and_needs_the_write_option),
            cmocka_unit_test(bootstrap_servers_are_live_and_polled),
            cmocka_unit_test(a_kraft_log_has_remote_brokers_but_is_not_live),
            cmocka_unit_test(saved_data_has_no_flag),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
