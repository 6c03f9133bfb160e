/* What real ZooKeepers have saved: whole, cut, damaged, and in snapshots that hold more than their name says. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <glib.h>
#include <glib/gstdio.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>
#include "fs/saved/data_dir.h"
#include "fs/saved/saved_file.h"
#include "fs/saved/snapshot.h"
#include "fs/saved/transaction_log.h"
#include "fs/store/tree_text.h"

static char *const *samples; /* directories; each has `tree.txt`, what the server said of its tree at the end */

/* ---- directories ---- */

static void add_line(void *lines, const char *text)
{
    g_string_append_printf(lines, "%s\n", text);
}

static char *print_tree(const struct data_tree *t)
{
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    struct tree_text *lines = tree_text_new();
    data_tree_walk(t, "/", tree_text_add, lines);
    assert_int_equal(tree_text_print(lines, out), 0);
    fclose(out);
    tree_text_free(lines);
    return text;
}

static GByteArray *read_file(const char *dir, const char *name)
{
    g_autofree char *path = g_build_filename(dir, name, NULL), *why = NULL;
    struct unpack *in;
    if (saved_file_open(path, SAVED_FILE_ONLY, &in, &why) < 0)
        fail_msg("%s: %s", path, why);
    GBytes *bytes = unpack_rest(in);
    unpack_free(in);
    return g_bytes_unref_to_array(bytes);
}

/* Reads `dir`, whose tree is `sample`'s; `reports` gets what was said. */
static void expect_tree(const char *dir, const char *sample, GString *reports)
{
    const struct saved_config saved = {.source = dir, .warn = add_line, .note = add_line, .ctx = reports};
    struct data_tree *t;
    g_autofree char *why = NULL;
    g_autoptr(GByteArray) expected = read_file(sample, "tree.txt");
    if (data_dir_read(&saved, &t, &why) < 0)
        fail_msg("%s: %s", sample, why);
    char *got = print_tree(t);
    g_byte_array_append(expected, (const uint8_t *)"", 1);
    assert_string_equal(got, (const char *)expected->data);
    free(got);
    data_tree_free(t);
}

/* A copy that can be changed, and its snapshots, oldest first. */
struct copy {
    char *dir;
    GPtrArray *snapshots; /* names */
};

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static char *in(const struct copy *c, const char *name)
{
    return g_build_filename(c->dir, name, NULL);
}

static struct copy copy_of(const char *sample)
{
    struct copy c = {g_dir_make_tmp("kafkafs-saved-XXXXXX", NULL), g_ptr_array_new_with_free_func(g_free)};
    g_autoptr(GDir) d = g_dir_open(sample, 0, NULL);
    for (const char *name; (name = g_dir_read_name(d));) {
        g_autofree char *from = g_build_filename(sample, name, NULL), *to = in(&c, name), *bytes = NULL;
        gsize size;
        assert_true(g_file_get_contents(from, &bytes, &size, NULL));
        assert_true(g_file_set_contents(to, bytes, (gssize)size, NULL));
        if (g_str_has_prefix(name, "snapshot."))
            g_ptr_array_add(c.snapshots, g_strdup(name));
    }
    g_ptr_array_sort(c.snapshots, compare_names);
    assert_true(c.snapshots->len > 1 || strstr(sample, "3.9"));
    return c;
}

static void copy_clear(struct copy *c)
{
    g_autoptr(GDir) d = g_dir_open(c->dir, 0, NULL);
    for (const char *name; (name = g_dir_read_name(d));) {
        g_autofree char *path = in(c, name);
        g_unlink(path);
    }
    g_rmdir(c->dir);
    g_free(c->dir);
    g_ptr_array_unref(c->snapshots);
}

static void test_tree_is_what_the_server_had(void **state)
{
    for (char *const *sample = samples; *sample; sample++) {
        g_autoptr(GString) reports = g_string_new(NULL);
        expect_tree(*sample, *sample, reports);
        assert_string_equal(reports->str, "");
    }
}

/* The one before it has the same tree, with more transactions after it. */
static void test_cut_snapshot_is_passed_over(void **state)
{
    for (char *const *sample = samples; *sample; sample++) {
        struct copy c = copy_of(*sample);
        g_autofree char *newest = in(&c, c.snapshots->pdata[c.snapshots->len - 1]);
        g_autoptr(GString) reports = g_string_new(NULL);
        assert_int_equal(truncate(newest, 1000), 0);
        expect_tree(c.dir, *sample, reports);
        assert_non_null(strstr(reports->str, newest));
        assert_non_null(strstr(reports->str, "using an earlier snapshot\n"));
        copy_clear(&c);
    }
}

/* The server goes on while it takes a snapshot, which may so have all of the transactions after its zxid. */
static void test_transactions_that_a_snapshot_has_are_applied_again(void **state)
{
    for (char *const *sample = samples; *sample; sample++) {
        struct copy c = copy_of(*sample);
        g_autofree char *older = in(&c, c.snapshots->pdata[0]);
        g_autofree char *newest = in(&c, c.snapshots->pdata[c.snapshots->len - 1]);
        g_autoptr(GString) reports = g_string_new(NULL);
        assert_int_equal(g_rename(newest, older), 0);
        expect_tree(c.dir, *sample, reports);
        assert_string_equal(reports->str, "");
        copy_clear(&c);
    }
}

static void test_logs_from_the_first_transaction_need_no_snapshot(void **state)
{
    const char *sample = samples[1]; /* 3.4 */
    struct copy c = copy_of(sample);
    g_autoptr(GString) reports = g_string_new(NULL);
    for (guint i = 0; i < c.snapshots->len; i++) {
        g_autofree char *path = in(&c, c.snapshots->pdata[i]);
        g_unlink(path);
    }
    expect_tree(c.dir, sample, reports);
    assert_string_equal(reports->str, "");
    copy_clear(&c);
}

/* dataLogDir was moved, and the old logs were left. */
static void test_old_logs_are_said(void **state)
{
    struct copy c = copy_of(samples[0]);
    const struct saved_config saved = {.source = c.dir, .warn = add_line, .note = add_line, .ctx = g_string_new(NULL)};
    g_autofree char *log = in(&c, "log.32"), *older = in(&c, "snapshot.30"), *newer = in(&c, "snapshot.40"),
                    *why = NULL;
    struct data_tree *t;
    assert_int_equal(g_unlink(log), 0);
    assert_int_equal(g_rename(older, newer), 0);
    assert_int_equal(data_dir_read(&saved, &t, &why), 0);
    assert_non_null(strstr(((GString *)saved.ctx)->str, "the logs end before the newest snapshot"));
    data_tree_free(t);
    g_string_free(saved.ctx, TRUE);
    copy_clear(&c);
}

static void test_missing_log_is_said(void **state)
{
    struct copy c = copy_of(samples[0]);
    const struct saved_config saved = {.source = c.dir, .warn = add_line, .note = add_line, .ctx = g_string_new(NULL)};
    g_autofree char *log = in(&c, "log.1"), *why = NULL;
    struct data_tree *t;
    assert_int_equal(g_unlink(log), 0);
    assert_int_equal(data_dir_read(&saved, &t, &why), 0);
    assert_non_null(strstr(
            ((GString *)saved.ctx)->str, "log.32: transactions are missing before this file, starting at zxid 0x31"));
    data_tree_free(t);
    for (guint i = 0; i < c.snapshots->len; i++) {
        g_autofree char *path = in(&c, c.snapshots->pdata[i]);
        g_unlink(path);
    }
    assert_int_equal(data_dir_read(&saved, &t, &why), -EUCLEAN);
    assert_non_null(strstr(why, "it has no snapshot"));
    g_string_free(saved.ctx, TRUE);
    copy_clear(&c);
}

/* ---- one file ---- */

static const char *read_snapshot(const uint8_t *bytes, size_t size, char **ret_text)
{
    struct data_tree *t = data_tree_new();
    struct unpack *in = unpack_new(fmemopen((void *)bytes, size, "r"));
    const char *why = snapshot_read(unpack_read, in, t);
    if (!why)
        *ret_text = print_tree(t);
    unpack_free(in);
    data_tree_free(t);
    return why;
}

/* It is whole once its checksum is there, or not at all. */
static void test_snapshot_cut_or_changed_anywhere(void **state)
{
    g_autoptr(GByteArray) bytes = read_file(samples[0], "snapshot.30");
    char *whole = NULL;
    size_t least = 0;
    assert_null(read_snapshot(bytes->data, bytes->len, &whole));
    for (size_t size = 0; size <= bytes->len; size++) {
        char *text = NULL;
        if (!read_snapshot(bytes->data, size, &text)) {
            assert_string_equal(text, whole);
            least = least ? least : size;
        } else {
            assert_int_equal(least, 0);
        }
        free(text);
    }
    assert_in_range(least, bytes->len - 100, bytes->len);
    for (size_t i = 0; i < least; i++) {
        char *text = NULL;
        bytes->data[i] ^= (uint8_t)(1 << i % 8);
        assert_non_null(read_snapshot(bytes->data, bytes->len, &text));
        bytes->data[i] ^= (uint8_t)(1 << i % 8);
    }
    free(whole);
}

static struct transaction_log_end read_log(const uint8_t *bytes, size_t size)
{
    struct data_tree *t = data_tree_new();
    uint8_t *exact = g_memdup2(bytes, size);
    struct transaction_log_end end = transaction_log_read(exact, size, 0, t);
    g_free(exact);
    data_tree_free(t);
    return end;
}

/* What is cut is an end: the server was writing. What is changed is damage, unless nothing comes after it. */
static void test_log_cut_or_changed_anywhere(void **state)
{
    g_autoptr(GByteArray) bytes = read_file(samples[0], "log.1");
    const struct transaction_log_end whole = read_log(bytes->data, bytes->len);
    int64_t zxid = 0;
    size_t last = 0;
    assert_int_equal(whole.zxid, 0x31);
    assert_null(whole.why);
    for (size_t size = 0; size <= bytes->len; size++) {
        struct transaction_log_end end = read_log(bytes->data, size);
        assert_null(end.why);
        assert_in_range(end.zxid, zxid, zxid + 1);
        if (end.zxid == whole.zxid - 1)
            last = end.at; /* where the last transaction begins */
        zxid = end.zxid;
    }
    assert_int_equal(zxid, whole.zxid);
    for (size_t i = 16; i < bytes->len; i++) {
        bytes->data[i] ^= (uint8_t)(1 << i % 8);
        struct transaction_log_end end = read_log(bytes->data, bytes->len);
        if (i < last)
            assert_non_null(end.why);
        else
            assert_in_range(end.zxid, whole.zxid - 1, whole.zxid);
        bytes->data[i] ^= (uint8_t)(1 << i % 8);
    }
}

/* Either it is refused, or it gives the whole tree. */
static void test_compressed_bytes_cut_or_changed_anywhere(void **state)
{
    static const char *const names[] = {"3.8-gz/snapshot.4a.gz", "3.9-snappy/snapshot.43.snappy"};
    for (size_t c = 0; c < G_N_ELEMENTS(names); c++) {
        g_autofree char *parent = g_path_get_dirname(samples[0]);
        g_autofree char *path = g_build_filename(parent, names[c], NULL), *text = NULL;
        char *whole = NULL;
        gsize size;
        assert_true(g_file_get_contents(path, &text, &size, NULL));
        assert_null(read_snapshot((uint8_t *)text, size, &whole));
        for (size_t i = 0; i < 2 * size; i++) {
            g_autofree uint8_t *bytes = g_memdup2(text, size);
            char *tree = NULL;
            if (i >= size)
                bytes[i - size] ^= (uint8_t)(1 << i % 8);
            if (!read_snapshot(bytes, MIN(i, size), &tree))
                assert_string_equal(tree, whole);
            free(tree);
        }
        free(whole);
    }
}

struct pieces {
    const GByteArray *bytes;
    guint at;
    GRand *dice;
};

static size_t read_piece(void *arg, void *buffer, size_t size)
{
    struct pieces *p = arg;
    size_t wanted = (size_t)g_rand_int_range(p->dice, 1, 200), n = MIN(MIN(size, wanted), p->bytes->len - p->at);
    memcpy(buffer, p->bytes->data + p->at, n);
    p->at += (guint)n;
    return n;
}

static GRand *new_dice(void)
{
    return g_rand_new_with_seed(getenv("SEED") ? (guint32)g_ascii_strtoull(getenv("SEED"), NULL, 10) : 1);
}

static void test_snapshot_in_random_pieces(void **state)
{
    g_autoptr(GByteArray) bytes = read_file(samples[0], "snapshot.30");
    g_autoptr(GRand) dice = new_dice();
    char *whole = NULL;
    assert_null(read_snapshot(bytes->data, bytes->len, &whole));
    for (int round = 0; round < 200; round++) {
        struct data_tree *t = data_tree_new();
        assert_null(snapshot_read(read_piece, &(struct pieces){bytes, 0, dice}, t));
        char *text = print_tree(t);
        assert_string_equal(text, whole);
        free(text);
        data_tree_free(t);
    }
    free(whole);
}

static void append_gzip(GByteArray *out, const uint8_t *bytes, guint size)
{
    guint len = out->len, room = size + size / 100 + 100;
    g_byte_array_set_size(out, len + room);
    z_stream z = {.next_in = (Bytef *)bytes, .avail_in = size, .next_out = out->data + len, .avail_out = room};
    assert_int_equal(deflateInit2(&z, 1, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY), Z_OK);
    assert_int_equal(deflate(&z, Z_FINISH), Z_STREAM_END);
    deflateEnd(&z);
    g_byte_array_set_size(out, len + room - z.avail_out);
}

static void test_random_gzip_members_are_joined(void **state)
{
    g_autoptr(GRand) dice = new_dice();
    for (int round = 0; round < 30; round++) {
        g_autoptr(GByteArray) plain = g_byte_array_sized_new(1), packed = g_byte_array_new();
        for (int members = g_rand_int_range(dice, 1, 5); members > 0; members--) {
            guint start = plain->len, size = (guint)g_rand_int_range(dice, 0, 1 << g_rand_int_range(dice, 1, 18));
            g_byte_array_set_size(plain, start + size);
            for (guint i = start; i < plain->len; i++)
                plain->data[i] = (uint8_t)g_rand_int_range(dice, 0, 100);
            append_gzip(packed, plain->data + start, size);
        }
        struct unpack *in = unpack_new(fmemopen(packed->data, packed->len, "r"));
        g_autoptr(GBytes) got = unpack_rest(in), expected = g_bytes_new(plain->data, plain->len);
        assert_true(got && g_bytes_equal(got, expected));
        unpack_free(in);
    }
}

/* In a random history with empty epochs, a gap shows unless it ends right before an epoch's first transaction. */
static void test_random_gaps(void **state)
{
    g_autoptr(GRand) dice = new_dice();
    int64_t history[300] = {0};
    for (size_t i = 1; i < G_N_ELEMENTS(history); i++)
        history[i] = g_rand_int_range(dice, 0, 10) > 0
                             ? history[i - 1] + 1
                             : ((zxid_epoch(history[i - 1]) + g_rand_int_range(dice, 1, 4)) << 32) + 1;
    for (size_t i = 0; i < G_N_ELEMENTS(history); i++)
        for (size_t k = 0; k < G_N_ELEMENTS(history); k++)
            assert_int_equal(transaction_log_gap(history[i], history[k]) != 0, k > i + 1 && (uint32_t)history[k] != 1);
}

int main(int argc, char **argv)
{
    samples = argv + 1;
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_tree_is_what_the_server_had),
            cmocka_unit_test(test_cut_snapshot_is_passed_over),
            cmocka_unit_test(test_transactions_that_a_snapshot_has_are_applied_again),
            cmocka_unit_test(test_missing_log_is_said),
            cmocka_unit_test(test_logs_from_the_first_transaction_need_no_snapshot),
            cmocka_unit_test(test_old_logs_are_said),
            cmocka_unit_test(test_snapshot_cut_or_changed_anywhere),
            cmocka_unit_test(test_snapshot_in_random_pieces),
            cmocka_unit_test(test_random_gzip_members_are_joined),
            cmocka_unit_test(test_random_gaps),
            cmocka_unit_test(test_log_cut_or_changed_anywhere),
            cmocka_unit_test(test_compressed_bytes_cut_or_changed_anywhere),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
