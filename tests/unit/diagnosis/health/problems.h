#pragma once
/* A healthy fake cluster, and assertions about `.state/tables/problems`. */
#include <string.h>
#include "tests/fixture/fake/handlers.h"
#include "tests/fixture/fake/mount.h"

#define PROBLEMS "/.state/tables/problems"
#define STATUS "/.state/status"
#define MIN_ISR "min.insync.replicas"
#define THROTTLED_RATE "leader.replication.throttled.rate"
#define THROTTLED_REPLICAS "leader.replication.throttled.replicas"

/* Topic t has two partitions of 100 old messages, which brokers 1 and 2 lead. Broker 4 has no replica and no vote. */
static inline int setup(void **state)
{
    fake_begin();
    fake.omits_defaults = true;
    for (int node = 0; node < FAKE_NODES; node++)
        fake.disks[node][0] = (struct fake_disk){.total = 1000, .used = 500};
    fake_add_topic("t", 2, "123", 100);
    fake_mount(MOUNT_WRITE);
    return 0;
}

/* Commits in one partition of t, and at the end of the other one, so that only the first can give a row. */
static inline void commit_in_one(const char *group, int32_t partition, int64_t offset)
{
    fake_commit(group, "t", partition, offset);
    fake_commit(group, "t", 1 - partition, 100);
}

/* Returns the rows without their texts, separated by commas. Each row must have a text. */
static inline const char *rows_of(const char *table)
{
    g_auto(GStrv) lines = g_strsplit(table, "\n", -1);
    const char *rows = "";
    for (char **line = lines; *line && **line; line++) {
        g_auto(GStrv) fields = g_strsplit(*line, " ", 4);
        if (g_strv_length(fields) != 4 || !*fields[3] || strstr(fields[3], "(null)"))
            fail_msg("a row lacks its text: %s", *line);
        rows = fake_format("%s%s%s %s %s", rows, *rows ? ", " : "", fields[0], fields[1], fields[2]);
    }
    return rows;
}

static inline void check_problems(const char *rows, const char *text, const char *file, int line)
{
    const char *table = fs_read(PROBLEMS);
    if (strcmp(rows_of(table), rows) != 0)
        fail_msg("%s:%d: expected \"%s\", got:\n%s", file, line, rows, table);
    check_contains(table, text, file, line);
}

/* The table has exactly these rows, and this text somewhere. */
#define assert_problems(rows, text) check_problems(rows, text, __FILE__, __LINE__)
#define assert_healthy() assert_problems("", "")
