/* File names of znodes: one to one, whatever the znode is called. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <glib.h>
#include <string.h>
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

static void check(const char *znode, const char *shown)
{
    char buf[NAME_MAX_BYTES + 1], back[NAME_MAX_BYTES + 1];
    const char *got = name_encode(znode, buf);
    assert_string_equal(got, shown);
    assert_string_equal(name_decode(got, back), znode);
}

static void test_encoding(void **state)
{
    check("topics", "topics");
    check(".data", "%2Edata");
    check(".state", "%2Estate");
    check("%2Edata", "%252Edata");
    check("%252Edata", "%25252Edata");
    check("%2Estate", "%252Estate");
    /* these look like nothing of ours */
    check("%2edata", "%2edata");
    check("%2Edata2", "%2Edata2");
    check("a%2Edata", "a%2Edata");
    check("100%", "100%");
    check("%", "%");
    check("%25", "%25");
    check("<default>", "<default>");
    check("user%40host", "user%40host");
    check("data", "data");
    check("..data", "..data");
}

static void test_reserved(void **state)
{
    char buf[NAME_MAX_BYTES + 1];
    assert_null(name_decode(".data", buf));
    assert_null(name_decode(".state", buf));
}

static char *shortened(const char *name)
{
    char buf[NAME_MAX_BYTES + 1], back[NAME_MAX_BYTES + 1];
    const char *shown = name_encode(name, buf);
    assert_true(name_is_shortened(shown) && path_valid_name(shown));
    assert_string_not_equal(shown, name);
    assert_null(name_decode(shown, back));
    return g_strdup(shown);
}

static void test_length(void **state)
{
    g_autofree char *fits = g_strnfill(255, 'x'), *over = g_strnfill(256, 'x'), *shown = shortened(over);
    check(fits, fits);
    assert_memory_equal(shown, over, 200);
    assert_string_equal(shown + 200, "%~85e62acd750c4eb56b7b6a1d66dca5bf");
    g_free(shortened(shown)); /* a znode of that name must not take the other's file */

    g_autoptr(GString) name = g_string_new("%2Edata"); /* too long only once it is encoded */
    while (name->len < 255)
        g_string_insert(name, 1, "25");
    g_free(shortened(name->str));
    for (size_t shift = 0; shift < 3; shift++) { /* the cut splits no character */
        g_string_assign(name, &"ab"[shift]);
        while (name->len <= 255)
            g_string_append(name, "\u20ac");
        g_free(shortened(name->str));
    }
    g_autofree char *path = g_strdup_printf("/a/.data/%s", over), *file = name_encode_path(path);
    assert_true(g_str_has_prefix(file, "/a/%2Edata/"));
    assert_string_equal(path_name(file), shown);
}

/* Every string over a hostile alphabet: no two znodes share a file name, and what is decoded encodes to the same. */
static void test_one_to_one(void **state)
{
    static const char *const parts[] = {"%", "25", "2E", "data", ".data", "state", ".", "x"};
    enum { N = sizeof parts / sizeof parts[0] };
    char name[64], buf[NAME_MAX_BYTES + 1], back[NAME_MAX_BYTES + 1];
    for (int code = 0; code < N * N * N * N * N; code++) {
        name[0] = '\0';
        for (int rest = code, i = 0; i < 5; i++, rest /= N)
            g_strlcat(name, parts[rest % N], sizeof name);
        const char *shown = name_encode(name, buf);
        assert_non_null(shown);
        assert_string_equal(name_decode(shown, back), name);
        const char *znode = name_decode(name, back);
        if (znode)
            assert_string_equal(name_encode(znode, buf), name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_encoding),
            cmocka_unit_test(test_reserved),
            cmocka_unit_test(test_length),
            cmocka_unit_test(test_one_to_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
