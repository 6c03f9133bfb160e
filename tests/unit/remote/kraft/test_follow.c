/* Following a metadata log: segments and snapshots that come and go, ends that are cut, damaged or withdrawn. */
#include "tests/unit/remote/kraft/kraft_fixture.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "tests/fixture/store_step.h"

#define ADD(w, type, ...) log_writer_add(w, &type##_message, &(struct type){__VA_ARGS__})

static char *segment(const struct follower *f, int64_t offset)
{
    return g_strdup_printf("%s/%020ld.log", f->dir, (long)offset);
}

static struct log_writer *write_segment(const struct follower *f, int64_t offset)
{
    g_autofree char *path = segment(f, offset);
    return log_writer_new(path, offset);
}

static struct log_writer *write_snapshot(const struct follower *f, int64_t offset)
{
    g_autofree char *path = g_strdup_printf("%s/%020ld-0000000001.checkpoint", f->dir, (long)offset);
    struct log_writer *w = log_writer_new(path, 0);
    log_writer_begin_snapshot(w);
    return w;
}

static void end_snapshot(struct log_writer *w)
{
    log_writer_flush(w);
    log_writer_end_snapshot(w);
    log_writer_free(w);
}

static void set(struct log_writer *w, const char *key, const char *value)
{
    ADD(w, ConfigRecord, .ResourceType = 4, .ResourceName = "1", .Name = key, .Value = value);
}

static void write_value(struct log_writer *w, const char *key, const char *value)
{
    set(w, key, value);
    log_writer_flush(w);
}

static bool has(struct follower *f, const char *key)
{
    g_autofree char *config = value_of(f, "/config/brokers/1"), *quoted = g_strdup_printf("\"%s\"", key);
    return config && strstr(config, quoted);
}

static void assert_said(struct journal *j, const char *text)
{
    g_autofree char *lines = journal_text(j);
    if (!strstr(lines, text))
        fail_msg("nobody said \"%s\", but: %s", text, lines);
}

static void test_the_next_segment(void **state)
{
    struct follower *f = follower_new();
    struct log_writer *first = write_segment(f, 0);
    write_value(first, "a", "1");
    follow(f);
    write_value(first, "b", "1");
    struct log_writer *second = write_segment(f, first->next); /* empty at first */
    assert_follows(f);
    write_value(second, "c", "1");
    assert_follows(f);
    assert_true(has(f, "a") && has(f, "b") && has(f, "c"));
    /* the first has done its service once there is a snapshot */
    struct log_writer *snapshot = write_snapshot(f, first->next);
    set(snapshot, "a", "1");
    set(snapshot, "b", "1");
    end_snapshot(snapshot);
    g_autofree char *old = segment(f, 0);
    assert_int_equal(unlink(old), 0);
    write_value(second, "d", "1");
    assert_follows(f);
    assert_true(has(f, "a") && has(f, "d"));
    g_autofree char *errors = journal_text(f->errors), *events = journal_text(f->events);
    assert_string_equal(errors, "");
    assert_string_equal(events, "");
    log_writer_free(first);
    log_writer_free(second);
    follower_free(f);
}

/* A controller that was away takes a snapshot from the leader, and begins a new log behind it. */
static void test_a_segment_that_cannot_be_read_is_not_the_end(void **state)
{
    struct follower *f = follower_new();
    for (int64_t offset = 0; offset < 3; offset++) {
        struct log_writer *w = write_segment(f, offset);
        write_value(w, "key", "1");
        log_writer_free(w);
    }
    g_autofree char *middle = segment(f, 1), *large = NULL, *absent = NULL, *fifo = NULL;
    assert_int_equal(truncate(middle, (off_t)3 << 30), 0);
    g_hash_table_unref(tree_of_source(f->dir, &large));
    assert_non_null(large);
    assert_non_null(strstr(large, "1.log: larger than the limit of 2 GiB"));
    assert_int_equal(unlink(middle), 0);
    g_hash_table_unref(tree_of_source(f->dir, &absent));
    assert_non_null(absent);
    assert_non_null(strstr(absent, "a segment is missing: no file begins at offset 1"));
    assert_int_equal(mkfifo(middle, 0600), 0);
    g_hash_table_unref(tree_of_source(f->dir, &fifo));
    assert_non_null(fifo);
    assert_non_null(strstr(fifo, "1.log: not a regular file"));
    follower_free(f);
}

static void test_a_log_that_begins_anew(void **state)
{
    struct follower *f = follower_new();
    struct log_writer *w = write_segment(f, 0);
    write_value(w, "a", "1");
    follow(f);
    log_writer_free(w);
    struct log_writer *snapshot = write_snapshot(f, 100);
    set(snapshot, "b", "1");
    end_snapshot(snapshot);
    w = write_segment(f, 100);
    write_value(w, "c", "1");
    g_autofree char *old = segment(f, 0);
    assert_int_equal(unlink(old), 0);
    assert_follows(f);
    assert_true(!has(f, "a") && has(f, "b") && has(f, "c"));
    log_writer_free(w);
    follower_free(f);
}

/* What is left of it meanwhile is no cluster. */
static void test_a_directory_that_is_removed(void **state)
{
    struct follower *f = follower_new();
    struct log_writer *w = write_segment(f, 0), *snapshot = write_snapshot(f, 1);
    set(snapshot, "a", "1");
    end_snapshot(snapshot);
    write_value(w, "a", "1");
    write_value(w, "b", "1");
    follow(f);
    g_autofree char *path = segment(f, 0), *source = NULL;
    assert_int_equal(unlink(path), 0);
    store_step(f->store);
    assert_true(has(f, "a") && has(f, "b"));
    source = kraft_source(f->store);
    assert_string_equal(source, "disconnected: there is no log");
    log_writer_free(w);
    follower_free(f);
}

static void test_an_end_that_is_withdrawn(void **state)
{
    struct follower *f = follower_new();
    struct log_writer *w = write_segment(f, 0);
    write_value(w, "a", "1");
    long confirmed = lseek(w->fd, 0, SEEK_END);
    write_value(w, "b", "1");
    follow(f);
    assert_true(has(f, "b"));
    assert_int_equal(ftruncate(w->fd, confirmed), 0);
    assert_follows(f);
    assert_true(has(f, "a") && !has(f, "b"));
    assert_said(f->events, "withdrawn");
    /* and at once written again, at the same length */
    w->next--;
    write_value(w, "c", "1");
    assert_follows(f);
    assert_int_equal(ftruncate(w->fd, confirmed), 0);
    w->next--;
    w->epoch = 2;
    write_value(w, "d", "1");
    assert_follows(f);
    assert_true(has(f, "a") && !has(f, "c") && has(f, "d"));
    log_writer_free(w);
    follower_free(f);
}

/* Without waiting for the disk. */
static void write_file(const char *path, const char *bytes, size_t len)
{
    assert_true(g_file_set_contents_full(path, bytes, (gssize)len, G_FILE_SET_CONTENTS_NONE, 0644, NULL));
}

static void copy_begin(const char *from, const char *to, size_t len)
{
    g_autofree char *bytes = NULL;
    gsize all;
    assert_true(g_file_get_contents(from, &bytes, &all, NULL));
    write_file(to, bytes, MIN(len, all));
}

/* As a reader sees it who comes between two writes. */
static void test_a_batch_that_comes_in_pieces(void **state)
{
    struct follower *f = follower_new();
    g_autofree char *whole = follower_file(f, "whole"), *path = segment(f, 0);
    struct log_writer *w = log_writer_new(whole, 0), *log = log_writer_new(path, 0);
    write_value(w, "a", "1");
    size_t before = (size_t)lseek(w->fd, 0, SEEK_END);
    write_value(w, "b", "1");
    size_t after = (size_t)lseek(w->fd, 0, SEEK_END);
    g_autofree char *bytes = NULL;
    assert_true(g_file_get_contents(whole, &bytes, NULL, NULL));
    assert_int_equal(write(log->fd, bytes, before), before);
    follow(f);
    for (size_t i = before; i < after; i++) {
        assert_true(has(f, "a") && !has(f, "b"));
        assert_int_equal(write(log->fd, bytes + i, 1), 1);
        store_step(f->store);
    }
    assert_true(has(f, "b"));
    g_autofree char *errors = journal_text(f->errors);
    assert_string_equal(errors, "");
    log_writer_free(w);
    log_writer_free(log);
    follower_free(f);
}

/* Each bit of the last batch: it is left out with a word, or it was one that says nothing about the content. */
static void test_flipped_bits(void **state)
{
    struct follower *f = follower_new();
    g_autofree char *path = segment(f, 0), *bytes = NULL;
    struct log_writer *w = write_segment(f, 0);
    gsize len;
    write_value(w, "a", "1");
    size_t before = (size_t)lseek(w->fd, 0, SEEK_END);
    write_value(w, "b", "1");
    log_writer_free(w);
    assert_true(g_file_get_contents(path, &bytes, &len, NULL));
    for (size_t bit = 8 * before; bit < 8 * len; bit++) {
        bytes[bit / 8] ^= (char)(1 << bit % 8);
        bool epoch = bit / 8 >= before + 12 && bit / 8 < before + 16;
        bool longer = bit / 8 >= before + 8 && bit / 8 < before + 12; /* it waits for the rest: for a moment each */
        if (!longer || bit % 8 == 0) {
            write_file(path, bytes, len);
            g_autofree char *why = NULL;
            g_autoptr(GHashTable) tree = tree_of_source(f->dir, &why);
            const char *config = g_hash_table_lookup(tree, "/config/brokers/1");
            assert_non_null(strstr(config, "\"a\""));
            assert_int_equal(strstr(config, "\"b\"") != NULL, epoch);
            assert_int_equal(why == NULL, epoch);
        }
        bytes[bit / 8] ^= (char)(1 << bit % 8);
    }
    follower_free(f);
}

static void test_cut_anywhere(void **state)
{
    struct follower *f = follower_new();
    g_autofree char *whole = follower_file(f, "whole"), *path = segment(f, 0);
    struct log_writer *w = log_writer_new(whole, 0);
    write_value(w, "a", "1");
    size_t before = (size_t)lseek(w->fd, 0, SEEK_END);
    write_value(w, "b", "1");
    size_t after = (size_t)lseek(w->fd, 0, SEEK_END);
    log_writer_free(w);
    for (size_t len = before; len < after; len += 1 + (len > before + 2) * 7) {
        copy_begin(whole, path, len);
        g_autofree char *why = NULL;
        g_autoptr(GHashTable) tree = tree_of_source(f->dir, &why);
        assert_int_equal(why == NULL, len == before);
        assert_string_equal(g_hash_table_lookup(tree, "/config/brokers/1"), "{\"version\":1,\"config\":{\"a\":\"1\"}}");
    }
    follower_free(f);
}

/* A damaged snapshot is no reason to have nothing: there is the one before, or the log. */
static void test_a_damaged_snapshot(void **state)
{
    struct follower *f = follower_new();
    struct log_writer *w = write_segment(f, 0);
    write_value(w, "a", "1");
    struct log_writer *good = write_snapshot(f, 1), *bad = write_snapshot(f, 2);
    write_value(w, "b", "1");
    set(good, "a", "1");
    end_snapshot(good);
    set(bad, "wrong", "1");
    log_writer_flush(bad); /* and no end */
    log_writer_free(bad);
    follow(f);
    assert_true(has(f, "a") && has(f, "b") && !has(f, "wrong"));
    assert_said(f->errors, "0000000002-0000000001.checkpoint: the snapshot is incomplete");
    log_writer_free(w);
    follower_free(f);
}

static void test_what_is_no_log(void **state)
{
    struct follower *f = follower_new();
    assert_false(kraft_is_source(f->dir));
    assert_false(kraft_is_source("/nowhere"));
    struct log_writer *w = write_segment(f, 50);
    write_value(w, "a", "1");
    log_writer_free(w);
    assert_true(kraft_is_source(f->dir));
    char *why = NULL;
    assert_null(tree_of_source(f->dir, &why)); /* its beginning is missing */
    assert_non_null(strstr(why, "neither a snapshot nor the first segment of the log"));
    g_free(why);
    g_autofree char *partition = follower_file(f, "partition.metadata");
    assert_true(g_file_set_contents(partition, "version: 0\ntopic_id: On5p5gupT0K4xUHgktEyzA", -1, NULL));
    assert_false(kraft_is_source(f->dir)); /* some topic's */
    assert_int_equal(unlink(partition), 0);
    g_autofree char *old = segment(f, 50);
    assert_int_equal(unlink(old), 0);
    w = write_segment(f, 0);
    log_writer_add_value(w, "{\"order\":1}", 11);
    log_writer_flush(w);
    log_writer_free(w);
    assert_false(kraft_is_source(f->dir)); /* and so is this, though no file says it */
    follower_free(f);
}

/* ---- anything that a controller may write, and what a new reader sees ---- */

static void add_random(GRand *dice, struct log_writer *w)
{
    static const char *const names[] = {"a", "b", "c"};
    const char *name = names[g_rand_int_range(dice, 0, 3)];
    uint32_t number = (uint32_t)g_rand_int_range(dice, 1, 5);
    struct PartitionRecord *p;
    struct PartitionChangeRecord *c;
    struct RegisterBrokerRecord *b;
    switch (g_rand_int_range(dice, 0, 10)) {
    case 0:
        ADD(w, TopicRecord, .Name = name, .TopicId = uuid_of(number));
        break;
    case 1:
        ADD(w, RemoveTopicRecord, .TopicId = uuid_of(number));
        break;
    case 2:
    case 3:
        p = wire_new(w->memory, &PartitionRecord_message);
        p->TopicId = uuid_of(number);
        p->PartitionId = g_rand_int_range(dice, 0, 3);
        p->LeaderEpoch = p->PartitionEpoch = 0;
        *wire_add(w->memory, p->Replicas) = 1;
        log_writer_add(w, &PartitionRecord_message, p);
        break;
    case 4:
    case 5:
        c = wire_new(w->memory, &PartitionChangeRecord_message);
        c->TopicId = uuid_of(number);
        c->PartitionId = g_rand_int_range(dice, 0, 3);
        c->Leader = g_rand_int_range(dice, -2, 3);
        if (g_rand_boolean(dice))
            *wire_add(w->memory, c->Replicas) = g_rand_int_range(dice, 1, 4);
        log_writer_add(w, &PartitionChangeRecord_message, c);
        break;
    case 6:
        ADD(w, ConfigRecord, .ResourceType = 2, .ResourceName = name, .Name = name,
                .Value = g_rand_boolean(dice) ? "1" : NULL);
        break;
    case 7:
        b = wire_new(w->memory, &RegisterBrokerRecord_message);
        b->BrokerId = (int32_t)number;
        b->Fenced = g_rand_boolean(dice);
        log_writer_add(w, &RegisterBrokerRecord_message, b);
        break;
    case 8:
        ADD(w, BrokerRegistrationChangeRecord, .BrokerId = (int32_t)number, .CordonedLogDirs.n = -1,
                .Fenced = (int8_t)g_rand_int_range(dice, -1, 2));
        break;
    case 9:
        ADD(w, UnregisterBrokerRecord, .BrokerId = (int32_t)number);
    }
}

static void test_random_records(void **state)
{
    for (guint32 seed = 1; seed <= 40; seed++) {
        GRand *dice = g_rand_new_with_seed(seed);
        struct follower *f = follower_new();
        struct log_writer *w = write_segment(f, 0);
        GArray *ends = g_array_new(FALSE, FALSE, sizeof(int64_t)); /* where a batch may be the last, and its offset */
        log_writer_lead(w, 1, 1, 3);
        follow(f);
        for (int round = 0; round < 40; round++) {
            int64_t end[] = {lseek(w->fd, 0, SEEK_END), w->next};
            g_array_append_vals(ends, end, 2);
            for (int n = g_rand_int_range(dice, 1, 6); n > 0; n--)
                add_random(dice, w);
            log_writer_flush(w);
            arena_clear(w->memory);
            if (g_rand_int_range(dice, 0, 10) == 0) { /* an election: the end is withdrawn */
                guint keep = (guint)g_rand_int_range(dice, 0, (int)ends->len / 2);
                assert_int_equal(ftruncate(w->fd, g_array_index(ends, int64_t, 2 * keep)), 0);
                w->next = g_array_index(ends, int64_t, 2 * keep + 1);
                g_array_set_size(ends, 2 * keep);
                w->epoch++;
            }
            if (g_rand_boolean(dice))
                assert_follows(f);
        }
        g_array_unref(ends);
        log_writer_free(w);
        follower_free(f);
        g_rand_free(dice);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_the_next_segment),
            cmocka_unit_test(test_a_segment_that_cannot_be_read_is_not_the_end),
            cmocka_unit_test(test_a_log_that_begins_anew),
            cmocka_unit_test(test_a_directory_that_is_removed),
            cmocka_unit_test(test_an_end_that_is_withdrawn),
            cmocka_unit_test(test_a_batch_that_comes_in_pieces),
            cmocka_unit_test(test_flipped_bits),
            cmocka_unit_test(test_cut_anywhere),
            cmocka_unit_test(test_a_damaged_snapshot),
            cmocka_unit_test(test_what_is_no_log),
            cmocka_unit_test(test_random_records),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
