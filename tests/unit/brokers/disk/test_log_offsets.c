/* Where logs that hold messages begin and end. */
#include <endian.h>
#include "tests/unit/brokers/disk/log_dir_fixture.h"

/* A batch of `n` messages, or of `n` bytes that are none. */
static void add_batch(GByteArray *log, int64_t first, uint32_t n)
{
    uint8_t batch[100] = {0};
    uint64_t offset = htobe64((uint64_t)first);
    uint32_t length = htobe32(sizeof batch - 12), delta = htobe32(n - 1);

    memcpy(batch, &offset, 8);
    memcpy(batch + 8, &length, 4);
    batch[16] = 2; /* magic */
    memcpy(batch + 23, &delta, 4);
    g_byte_array_append(log, batch, sizeof batch);
}

static void add_index(GByteArray *index, uint32_t offset, uint32_t position)
{
    uint32_t entry[2] = {htobe32(offset), htobe32(position)};

    g_byte_array_append(index, (const uint8_t *)entry, sizeof entry);
}

static void save(const struct fixture *f, const char *name, const GByteArray *data)
{
    g_autofree char *path = g_build_filename(f->path, name, NULL);

    assert_true(g_file_set_contents(path, (const char *)data->data, data->len, NULL));
}

static struct full_log load(struct fixture *f)
{
    g_autoptr(GArray) found = g_array_new(FALSE, TRUE, sizeof(struct found_log));
    char *why = NULL;

    if (log_dir_load(f->d, 7000, found, &why) < 0)
        fail_msg("%s", why);
    assert_int_equal(found->len, 1);
    struct found_log *log = &g_array_index(found, struct found_log, 0);
    assert_true(log->full);
    g_free(log->topic);
    return log->messages;
}

static void expect(struct fixture *f, int64_t start, int64_t end, int32_t epoch)
{
    struct full_log log = load(f);

    assert_int_equal(log.start, start);
    assert_int_equal(log.end, end);
    assert_int_equal(log.start_epoch, epoch);
}

static void by_its_files(void **state)
{
    struct fixture *f = *state;
    g_autoptr(GByteArray) log = g_byte_array_new(), index = g_byte_array_new();

    run("cd '%s' && mkdir t-0 && echo old > t-0/00000000000000000040.log", f->path);
    for (int i = 0; i < 8; i++)
        add_batch(log, 100 + 10 * i, 10);
    save(f, "t-0/00000000000000000100.log", log);
    expect(f, 40, 180, -1);
    /* with its index, as a running broker leaves it */
    for (uint32_t i = 1; i < 8; i++)
        add_index(index, 10 * i + 9, 100 * i);
    g_byte_array_set_size(index, 4096);
    memset(index->data + 56, 0, 4096 - 56);
    save(f, "t-0/00000000000000000100.index", index);
    expect(f, 40, 180, -1);
    /* and with one of another segment */
    index->data[55] = 1;
    save(f, "t-0/00000000000000000100.index", index);
    expect(f, 40, 180, -1);
    run("printf '0\n2\n3 40\n5 120\n' > '%s/t-0/leader-epoch-checkpoint'", f->path);
    expect(f, 40, 180, 3);
    /* some records have been deleted */
    run("printf '0\n2\nu 0 7\nt 0 130\n' > '%s/log-start-offset-checkpoint'", f->path);
    expect(f, 130, 180, 3);
}

/* Messages of 0.9 without key and value. */
static void of_the_first_format(void **state)
{
    struct fixture *f = *state;
    g_autoptr(GByteArray) log = g_byte_array_new();
    uint8_t message[26] = {[11] = sizeof message - 12};

    run("mkdir '%s/t-0'", f->path);
    for (uint8_t offset = 0; offset < 3; offset++) {
        message[7] = offset;
        g_byte_array_append(log, message, sizeof message);
    }
    save(f, "t-0/00000000000000000000.log", log);
    expect(f, 0, 3, -1);
    g_byte_array_set_size(log, 2 * sizeof message + 20);
    save(f, "t-0/00000000000000000000.log", log);
    expect(f, 0, 2, -1);
}

static void without_what_was_torn_off(void **state)
{
    struct fixture *f = *state;
    g_autoptr(GByteArray) log = g_byte_array_new();

    run("mkdir '%s/t-0'", f->path);
    add_batch(log, 0, 7);
    add_batch(log, 7, 7);
    g_byte_array_set_size(log, 150);
    save(f, "t-0/00000000000000000000.log", log);
    expect(f, 0, 7, -1);
    g_byte_array_set_size(log, 100);
    g_byte_array_set_size(log, 1000);
    memset(log->data + 100, 0, 900); /* blocks that a power cut has left empty */
    save(f, "t-0/00000000000000000000.log", log);
    expect(f, 0, 7, -1);
    /* retention has removed all: the last segment is empty */
    run("rm '%s/t-0/'*.log; : > '%s/t-0/00000000000000000042.log'", f->path, f->path);
    expect(f, 42, 42, -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test_setup_teardown(by_its_files, set_up, tear_down),
            cmocka_unit_test_setup_teardown(of_the_first_format, set_up, tear_down),
            cmocka_unit_test_setup_teardown(without_what_was_torn_off, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
