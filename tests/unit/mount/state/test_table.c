/* From a path of `.state` to its row. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <glib.h>
#include <string.h>
#include <semaphore.h>
#include "controller/mount/state/table.h"
#include "tests/fixture/state_text.h"

static struct admin admin;
static int shown;
static sem_t released, answered;

static int show(void *unused, const struct view_request *r, GString *out)
{
    shown++;
    if (out)
        g_string_append_printf(out, "%s.%d.%d\n", r->topic ? r->topic : "", r->partition, r->broker);
    return 0;
}

static void expect(enum state_query query, const char *path, const char *want)
{
    g_autofree char *text = state_ask_text(&(struct state_config){.admin = &admin, .controller.show = show},
            (struct state_question){.query = query, .path = path});
    assert_string_equal(text, want);
}

static void listings_and_kinds_come_from_the_table(void **state)
{
    shown = 0;
    expect(STATE_LOOKUP, "/.state", "directory");
    expect(STATE_LIST, "/.state",
            "README status lost_writes= source check metrics admin/ tables/ views/ controller/ partitions/ plans/ "
            "topics/ brokers/");
    expect(STATE_LIST, "/.state/tables", "problems partitions acls");
    expect(STATE_LIST, "/.state/brokers", "");
    expect(STATE_READ, "/.state", "EISDIR");
    expect(STATE_READLINK, "/.state", "EINVAL");
    expect(STATE_READ, "/.state/source", "directory\n");
    expect(STATE_LIST, "/.state/source", "ENOTDIR");
    expect(STATE_LOOKUP, "/.state/partitions/unavailable", "file");
    expect(STATE_LOOKUP, "/.state/topics/t/0/replicas", "directory");
    expect(STATE_WRITE, "/.state/topics/t/0/state", "EACCES");
    assert_int_equal(shown, 0);
}

static void other_paths_do_not_exist(void **state)
{
    static const char *const paths[] = {"brokersx", "broker", "brokers/1", "source/x", "topics/t/01", "topics/t/P",
            "topics/t/size", "groups", "undo", "tables/topics", "topics/t/0/replicas/B", "topics/t/0/replicas/1/2"};
    for (size_t i = 0; i < G_N_ELEMENTS(paths); i++) {
        g_autofree char *path = g_strconcat("/.state/", paths[i], NULL);
        expect(STATE_LOOKUP, path, "ENOENT");
    }
}

static void placeholders_reach_the_function(void **state)
{
    expect(STATE_READ, "/.state/metrics/x", "ENOENT");
    expect(STATE_READ, "/.state/topics/deletion/deletion", "deletion.-1.-1\n");
    expect(STATE_READ, "/.state/topics/7/3/state", "7.3.-1\n");
    expect(STATE_READ, "/.state/topics/T/3/replicas/2", "T.3.2\n");
}

static void the_readme_has_every_file(void **state)
{
    g_autofree char *text = state_ask_text(&(struct state_config){.admin = &admin},
            (struct state_question){.query = STATE_READ, .path = "/.state/README"});
    for (const struct state_row *row = state_rows(); row->pattern; row++)
        assert_true(row->list || row->is_unlisted || g_str_has_prefix(row->pattern, "views/") ||
                    strstr(text, row->pattern));
}

static void each_table_has_a_view_with_the_same_needs(void **state)
{
    for (const struct state_row *table = state_rows(); table->pattern; table++) {
        if (!g_str_has_prefix(table->pattern, "tables/"))
            continue;
        g_autofree char *pattern = g_strconcat("views", strchr(table->pattern, '/'), NULL);
        int found = 0;
        for (const struct state_row *view = state_rows(); view->pattern; view++)
            found += strcmp(view->pattern, pattern) == 0 && view->needs == table->needs &&
                     view->scope == table->scope && view->reads_all == table->reads_all;
        assert_int_equal(found, 1);
    }
}

static int show_slowly(void *unused, const struct view_request *r, GString *out)
{
    sem_wait(&released);
    return 0;
}

static void post(struct state_question *q, const struct state_answer *a)
{
    state_note_answer(q, a);
    sem_post(&answered);
}

static void a_waiting_read_holds_up_no_other(void **state)
{
    admin.readers = readers_new(&(struct readers_config){.tree = admin.mirror});
    struct state *s = state_new(&(struct state_config){.admin = &admin, .controller.show = show_slowly});
    struct state_asked slow = {.question = {.query = STATE_READ, .path = "/.state/controller/broker", .answer = post}};
    struct state_asked check = {.question = {.query = STATE_READ, .path = "/.state/check", .answer = post}};
    struct state_asked epoch = {
            .question = {.query = STATE_LOOKUP, .path = "/.state/controller/epoch", .answer = post}};
    state_ask(s, &slow.question);
    state_ask(s, &check.question);
    sem_wait(&answered);
    assert_null(slow.text);
    assert_non_null(strstr(check.text, "\nnothing found in 0 brokers, 0 topics"));
    state_ask(s, &epoch.question);
    assert_string_equal(epoch.text, "ENOENT"); /* until state_ready() */
    sem_post(&released);
    state_free(s);
    readers_free(admin.readers);
    assert_string_equal(slow.text, "");
    g_free(slow.text);
    g_free(check.text);
    g_free(epoch.text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(listings_and_kinds_come_from_the_table),
            cmocka_unit_test(other_paths_do_not_exist),
            cmocka_unit_test(placeholders_reach_the_function),
            cmocka_unit_test(the_readme_has_every_file),
            cmocka_unit_test(each_table_has_a_view_with_the_same_needs),
            cmocka_unit_test(a_waiting_read_holds_up_no_other),
    };
    admin = (struct admin){.mirror = mirror_new(NULL, NULL), .errors = journal_new(1 << 12)};
    mirror_load(admin.mirror, "/brokers", NULL, &(struct zstat){0});
    sem_init(&released, 0, 0);
    sem_init(&answered, 0, 0);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    mirror_free(admin.mirror);
    journal_free(admin.errors);
    return failed;
}
