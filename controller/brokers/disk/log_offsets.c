/* Where a log that holds messages begins and ends (LogLoader, LogSegment, LeaderEpochFileCache): by its files, which
 * are only read. What a crash has torn off at the end is no message. */
#include <endian.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "controller/brokers/disk/log_dir.h"

static int open_file(int dir, int64_t base, const char *suffix, int64_t *ret_size)
{
    g_autofree char *name = g_strdup_printf("%020" G_GINT64_FORMAT "%s", base, suffix);
    struct stat st;
    int fd = TEMP_FAILURE_RETRY(openat(dir, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK));

    if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode)) {
        *ret_size = st.st_size;
        return fd;
    }
    if (fd >= 0)
        close(fd);
    return -1;
}

static bool read_at(int fd, int64_t at, void *buffer, size_t len)
{
    return TEMP_FAILURE_RETRY(pread(fd, buffer, len, at)) == (ssize_t)len;
}

/* ---- batches ---- */

struct batch {
    int64_t first, last, end; /* two offsets, and the place behind it */
};

/* What the formats have in common, and the last offset, which old ones have in place of the first. */
static bool read_batch(int fd, int64_t at, int64_t size, struct batch *ret)
{
    struct {
        uint64_t offset;
        uint32_t length, leader_epoch;
        uint8_t magic, crc[4], attributes[2], last_offset_delta[4];
    } __attribute__((packed)) head = {0};
    uint32_t delta;

    if (TEMP_FAILURE_RETRY(pread(fd, &head, sizeof head, at)) <= 0) /* the shortest message of 0.9 has 26 bytes */
        return false;
    memcpy(&delta, head.last_offset_delta, sizeof delta);
    ret->first = (int64_t)be64toh(head.offset);
    ret->last = ret->first + (head.magic >= 2 ? be32toh(delta) : 0);
    ret->end = at + 12 + be32toh(head.length);
    return head.length != 0 && ret->first >= 0 && ret->end <= size;
}

/* ---- the index ---- */

struct index_entry {
    uint32_t offset, position; /* in the segment */
};

/* The last place in the segment that its index knows; 0: the beginning. An index of a running broker ends in zeros. */
static int64_t find_indexed(int dir, int log, int64_t base, int64_t log_size)
{
    int64_t size, low = 0, place = 0;
    int fd = open_file(dir, base, ".index", &size);
    struct index_entry e;
    struct batch b;

    for (int64_t high = fd < 0 ? 0 : size / (int64_t)sizeof e; low < high;) {
        int64_t middle = (low + high) / 2;
        if (!read_at(fd, middle * (int64_t)sizeof e, &e, sizeof e))
            break;
        if (e.position == 0) {
            high = middle;
            continue;
        }
        low = middle + 1;
        place = be32toh(e.position);
        if (!read_batch(log, place, log_size, &b) || b.first < base || b.first > base + be32toh(e.offset))
            place = 0;
    }
    if (fd >= 0)
        close(fd);
    return place;
}

int64_t log_end_offset(int dir, int64_t base)
{
    int64_t size, next = base;
    int fd = open_file(dir, base, ".log", &size);
    struct batch b;

    if (fd < 0)
        return base;
    for (int64_t at = find_indexed(dir, fd, base, size); read_batch(fd, at, size, &b) && b.first >= next; at = b.end)
        next = b.last + 1;
    close(fd);
    return next;
}

/* ---- leader epochs ---- */

int32_t log_start_epoch(int dir, int64_t start)
{
    GString *text;
    int epoch = -1, n;
    long long offset;

    if (log_dir_read_file(dir, "leader-epoch-checkpoint", &text) < 0)
        return -1;
    if (sscanf(text->str, "0 %d %d %lld", &n, &epoch, &offset) != 3 || offset > start)
        epoch = -1;
    g_string_free(text, TRUE);
    return epoch;
}
