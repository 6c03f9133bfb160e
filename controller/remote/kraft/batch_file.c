#include "controller/remote/kraft/batch_file.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "fs/base/explain.h"

/* A controller writes no more than 8 MB at once (KafkaRaftClient.MAX_BATCH_SIZE_BYTES). */
#define MAX_BATCH_MIB 64
/* Kafka cannot write a segment above 2 GiB. */
#define MAX_FILE_GIB 2
#define CHUNK ((size_t)1 << 20)

struct batch_file {
    char *path;
    int fd;
    int64_t at;      /* where the next batch begins */
    uint8_t *buffer; /* what has been read of the file from `at` on begins at `used` */
    size_t size, used, filled;
    uint8_t last[BATCH_HEADER]; /* of the batch that was read last */
    int64_t last_at;            /* -1: none was */
};

static int check_file(const char *path, char **ret_why)
{
    struct stat st;
    if (stat(path, &st) != 0)
        return 0; /* open() reports it */
    if (!S_ISREG(st.st_mode))
        return explain(-EINVAL, ret_why, "%s: not a regular file", path);
    if (st.st_size > (int64_t)MAX_FILE_GIB << 30)
        return explain(-EFBIG, ret_why, "%s: larger than the limit of %d GiB", path, MAX_FILE_GIB);
    return 0;
}

int batch_file_open(const char *path, struct batch_file **ret, char **ret_why)
{
    int rc = check_file(path, ret_why);
    if (rc < 0)
        return rc;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK /* a pipe */);
    if (fd < 0) {
        int err = errno;
        return explain(-err, ret_why,
                err == EACCES ? "%s: %s; run kafkafs as the user who runs Kafka, or grant read access with `setfacl -m "
                                "u:%u:r`"
                              : "%s: %s",
                path, strerror(err), geteuid());
    }
    struct batch_file *f = g_new0(struct batch_file, 1);
    f->path = g_strdup(path);
    f->fd = fd;
    f->last_at = -1;
    *ret = f;
    return 0;
}

void batch_file_close(struct batch_file *f)
{
    if (f) {
        close(f->fd);
        g_free(f->path);
        g_free(f->buffer);
        g_free(f);
    }
}

const char *batch_file_path(const struct batch_file *f)
{
    return f->path;
}

/* Has `size` bytes from `at` on in the buffer, if the file has them. The number that there are, or -errno. */
static int64_t fill(struct batch_file *f, size_t size)
{
    if (f->filled - f->used >= size)
        return (int64_t)(f->filled - f->used);
    if (f->used > 0)
        memmove(f->buffer, f->buffer + f->used, f->filled - f->used);
    f->filled -= f->used;
    f->used = 0;
    if (f->size < MAX(size, CHUNK)) {
        f->size = MAX(size, CHUNK);
        f->buffer = g_realloc(f->buffer, f->size);
    }
    while (f->filled < size) {
        ssize_t n = pread(f->fd, f->buffer + f->filled, f->size - f->filled, f->at + (int64_t)f->filled);
        if (n < 0 && errno != EINTR)
            return -errno;
        if (n == 0)
            break;
        f->filled += (size_t)MAX(n, 0);
    }
    return (int64_t)f->filled;
}

static int fail(const struct batch_file *f, int err, const char *why, char **ret_why)
{
    return explain(-err, ret_why, "%s: the batch at byte %" G_GINT64_FORMAT ": %s", f->path, f->at, why);
}

int batch_file_next(struct batch_file *f, struct batch *ret, char **ret_why)
{
    int64_t have = fill(f, BATCH_PREFIX), size = 0;
    if (have == 0)
        return 0;
    if (have >= BATCH_PREFIX) {
        struct stat st;
        size = batch_size(f->buffer + f->used);
        if (size < 0)
            return fail(f, EUCLEAN, "its length is invalid", ret_why);
        if (size > MAX_BATCH_MIB << 20)
            return fail(f, EUCLEAN, "its length is invalid: the limit is " G_STRINGIFY(MAX_BATCH_MIB) " MiB", ret_why);
        if (fstat(f->fd, &st) == 0 && st.st_size - f->at >= size) /* no memory for what is not there */
            have = fill(f, (size_t)size);
    }
    if (have < 0)
        return fail(f, (int)-have, strerror((int)-have), ret_why);
    if (have < BATCH_PREFIX || have < size) {
        f->filled = f->used = 0; /* what comes later may be something else */
        return fail(f, EAGAIN, "it is not complete", ret_why);
    }
    const uint8_t *bytes = f->buffer + f->used;
    const char *why = batch_read(bytes, (size_t)size, ret);
    if (why) {
        f->filled = f->used = 0;
        return fail(f, EUCLEAN, why, ret_why);
    }
    memcpy(f->last, bytes, sizeof f->last);
    f->last_at = f->at;
    f->at += size;
    f->used += (size_t)size;
    return 1;
}

void batch_file_drop_read_ahead(struct batch_file *f)
{
    f->filled = f->used = 0;
}

bool batch_file_has_more(const struct batch_file *f)
{
    struct stat st;
    return fstat(f->fd, &st) == 0 && st.st_size > f->at;
}

bool batch_file_is_same(const struct batch_file *f)
{
    uint8_t now[BATCH_HEADER];
    struct stat st;
    return f->last_at < 0 || (fstat(f->fd, &st) == 0 && st.st_size >= f->at &&
                                     pread(f->fd, now, sizeof now, f->last_at) == (ssize_t)sizeof now &&
                                     memcmp(now, f->last, sizeof now) == 0);
}

bool batch_file_is_gone(const struct batch_file *f)
{
    struct stat opened, named;
    return fstat(f->fd, &opened) != 0 || stat(f->path, &named) != 0 || opened.st_ino != named.st_ino ||
           opened.st_dev != named.st_dev;
}
