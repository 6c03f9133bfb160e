/* Walks the table of paths, so that a row with a forgotten or contradictory column fails. */
#include "controller/mount/namespace/config_text.h"
#include "controller/mount/state/table.h"
#include "tests/fixture/dialects.h"
#include "tests/unit/mount/namespace/actions_fixture.h"

static bool is_in_state(const struct path_row *row)
{
    return path_is_under(row->pattern, "/.state");
}

/* Returns a path for which this row is the first that matches, or NULL if earlier rows take all that are tried. */
static char *example_of(const struct path_row *row)
{
    static const char *const names[] = {"1", "x", "prefixed", "Topic"};
    enum { N = G_N_ELEMENTS(names) };
    for (unsigned choice = 0; choice < N * N * N; choice++) {
        g_autoptr(GString) path = g_string_new(row->pattern);
        g_string_replace(path, "**", "x/x/x/x/x", 1);
        for (unsigned rest = choice; g_string_replace(path, "*", names[rest % N], 1) > 0;)
            rest /= N;
        if (path_row_of(path->str) == row)
            return g_strdup(path->str);
    }
    return NULL;
}

static const char *fault_in_rules(const struct path_row *row)
{
    const struct znode_rules *z = &row->znodes;
    bool can_refuse = MAX(z->create, MAX(z->set, z->remove)) > ZNODE_YES;
    if (row->area == 0)
        return "no area";
    if (z->create == 0 || z->set == 0 || z->remove == 0)
        return "no rule for znodes";
    if (can_refuse && !z->instead)
        return "no advice for a refusal";
    if ((row->flags & PATH_NOT_KAFKAS) && z->create != ZNODE_UNREAD)
        return "rules for a node that Kafka does not read";
    if ((row->flags & PATH_PERMANENT) && z->remove != ZNODE_RAW && z->remove != ZNODE_UNREAD)
        return "a permanent node can be removed";
    if ((row->operations.mkdir || row->operations.write || row->operations.remove) && row->area == AREA_NONE)
        return "an operation outside every area, which would block the FUSE thread";
    if (row->has_local_directory && !(row->flags & PATH_DIRECTORY))
        return "a local directory that is no directory";
    return NULL;
}

static const char *fault_in_format(const struct path_row *row)
{
    int checks = (row->check != NULL) + (row->check_in != NULL);
    bool is_entity = row->format == FORMAT_CONFIG || row->finished_batch;
    if (checks != (row->format == FORMAT_JSON))
        return "JSON needs exactly one check, and other formats none";
    if ((row->fields != NULL) != (row->format == FORMAT_JSON || row->format == FORMAT_CONFIG))
        return "a document needs a list of its fields, and other formats none";
    if (row->operations.write && row->format != FORMAT_JSON)
        return "a write operation without JSON";
    if (is_entity != ((row->flags & PATH_ENTITY) != 0))
        return "configs and ACL files are entities, and nothing else is";
    if (row->format == FORMAT_CONFIG && !row->operations.remove)
        return "a config without a removal";
    if (row->sequential && row->name != NAME_ANY)
        return "two rules for the name";
    return NULL;
}

static const char *fault_in_state(const struct path_row *row)
{
    bool has_operation = row->state.mkdir || row->state.rmdir || row->state.lines;
    if (has_operation && !(row->flags & PATH_PLANNED))
        return "an operation that no request reaches";
    if ((row->state.lines != NULL) != ((row->flags & PATH_TAKES_LINES) != 0))
        return "lines without an operation, or the reverse";
    if ((row->flags & PATH_PLANNED) && !is_in_state(row))
        return "planned, but not in .state";
    if (is_in_state(row) && !(row->flags & PATH_NOT_KAFKAS))
        return "in .state, but Kafka's";
    return NULL;
}

/* A row inherits nothing, so it has to repeat what holds for the whole subtree. */
static const char *fault_below_parent(const struct path_row *row, const char *path)
{
    g_autofree char *parent_path = path_parent(path);
    const struct path_row *parent = path_depth(path) > 1 ? path_row_of(parent_path) : row;
    if ((parent->flags & PATH_SECRET) && !(row->flags & PATH_SECRET))
        return "not secret, but below a secret";
    if (parent->area != AREA_NONE && row->area == AREA_NONE)
        return "no area, but below one";
    if ((parent->flags ^ row->flags) & PATH_NOT_KAFKAS)
        return "Kafka's, unlike its parent, or the reverse";
    return NULL;
}

static const char *fault_of(const struct path_row *row, const char *path)
{
    return fault_in_rules(row) ?: fault_in_format(row) ?: fault_in_state(row) ?: fault_below_parent(row, path);
}

static void each_row_is_reached_and_complete(void **state)
{
    for (const struct path_row *row = path_rows; row < path_rows + n_path_rows; row++) {
        g_autofree char *path = example_of(row);
        const char *fault = path ? fault_of(row, path) : "an earlier row hides it";
        if (fault)
            fail_msg("%s: %s", row->pattern, fault);
    }
}

/* This is the control: the walk notices each of these changes of a good row. */
static void a_forgotten_column_is_found(void **state)
{
#define ASSERT_FOUND(path, change)                                                                                     \
    do {                                                                                                               \
        struct path_row row = *path_row_of(path);                                                                      \
        change;                                                                                                        \
        assert_non_null(fault_of(&row, path));                                                                         \
    } while (0)
    ASSERT_FOUND("/feature", row.area = 0);
    ASSERT_FOUND("/feature", row.znodes.remove = 0);
    ASSERT_FOUND("/feature", row.znodes.instead = NULL);
    ASSERT_FOUND("/feature", row.check = NULL);
    ASSERT_FOUND("/feature", row.fields = NULL);
    ASSERT_FOUND("/feature", row.format = FORMAT_OPAQUE);
    ASSERT_FOUND("/admin/reassign_partitions", row.area = AREA_NONE);
    ASSERT_FOUND("/config/users/u/clients/c", row.flags &= ~PATH_SECRET);
    ASSERT_FOUND("/config/ips/i", row.flags &= ~PATH_ENTITY);
    ASSERT_FOUND("/config/ips/i", row.operations.remove = NULL);
    ASSERT_FOUND("/.state/admin/throttle", row.flags &= ~PATH_PLANNED);
    ASSERT_FOUND("/.state/admin/throttle", row.state.lines = NULL);
}

/* A config that cannot be read by others must not reach them through the reason for a refusal either. */
static void only_secret_configs_are_not_quoted(void **state)
{
    for (const struct path_row *row = path_rows; row < path_rows + n_path_rows; row++) {
        if (row->format != FORMAT_CONFIG)
            continue;
        g_autofree char *path = strstr(row->pattern, "/ips/") ? g_strdup("/config/ips/10.0.0.1") : example_of(row);
        g_autoptr(GHashTable) keys = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
        g_autofree char *why = NULL;
        assert_int_equal(config_text_check_lines(&kafka3, path, NULL, false, "hunter2\n", 8, keys, true, &why), EINVAL);
        if (!strstr(why, row->flags & PATH_SECRET ? "[hidden]" : "hunter2"))
            fail_msg("%s: %s", path, why);
    }
}

/* state/table.c shows a file as writable, and this table says what a write to it does. */
static void both_tables_agree_on_state(void **state)
{
    size_t n_operations = 0;
    for (const struct state_row *row = state_rows(); row->pattern; row++) {
        g_autofree char *path = g_strconcat("/.state/", row->pattern, NULL);
        if (row->has_operation != (path_row_of(path)->state.lines != NULL))
            fail_msg("%s", path);
        n_operations += row->has_operation;
    }
    for (const struct path_row *row = path_rows; row < path_rows + n_path_rows; row++)
        n_operations -= row->state.lines != NULL;
    assert_int_equal(n_operations, 0);
}

/* The mount shows such a znode as %2Estate. */
static void a_znode_called_state_has_no_operations(void **state)
{
    static const struct expectation table[] = {
            {REQ_MKDIR, "/.state/groups/new", NULL, .want = "create /.state/groups/new null"},
            {REQ_RMDIR, "/.state/groups/g", NULL, .want = "delete /.state/groups/g"},
            {REQ_CREATE, "/.state/groups/g/offsets", "t 0 1\n", .want = "create /.state/groups/g/offsets t 0 1\n"},
    };
    node("/.state", NULL, 0, 0);
    node("/.state/groups", NULL, 0, 0);
    node("/.state/groups/g", NULL, 0, 0);
    EXPECT_ALL(table, /* raw= */ false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(each_row_is_reached_and_complete),
            cmocka_unit_test(a_forgotten_column_is_found),
            cmocka_unit_test(only_secret_configs_are_not_quoted),
            cmocka_unit_test(both_tables_agree_on_state),
            cmocka_unit_test_setup_teardown(a_znode_called_state_has_no_operations, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
