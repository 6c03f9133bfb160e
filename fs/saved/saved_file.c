#include "fs/saved/saved_file.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "fs/base/explain.h"
#include "fs/saved/snapshot.h"

enum { WRITER_MS = 800 }; /* for `producer >fifo & kafkafs --check fifo` */

#define MAGIC(offset, bytes) offset, bytes, sizeof(bytes) - 1
#define EXTRACT(command) "extract it (" command "), then name the extracted directory or file"
#define DECOMPRESS(command) "decompress it (" command "; for a tar archive, tar xf), then name the result"

static const struct {
    size_t offset;
    const char *magic;
    size_t len;
    const char *what, *remedy;
} archives[] = {
        {MAGIC(257, "ustar\0"), "a tar archive", EXTRACT("tar xf")},
        {MAGIC(257, "ustar  \0"), "a tar archive", EXTRACT("tar xf")},
        {MAGIC(0, "PK\3\4"), "a zip archive", EXTRACT("unzip")},
        {MAGIC(0, "7z\xbc\xaf\x27\x1c"), "a 7z archive", EXTRACT("7z x")},
        {MAGIC(0, "\x28\xb5\x2f\xfd"), "a zstd archive", DECOMPRESS("zstd -d")},
        {MAGIC(0, "\xfd\x37zXZ\0"), "an xz archive", DECOMPRESS("xz -d")},
        {MAGIC(0, "BZh"), "a bzip2 archive", DECOMPRESS("bzip2 -d")},
        {MAGIC(0, "\x04\x22\x4d\x18"), "an lz4 archive", DECOMPRESS("lz4 -d")},
        {MAGIC(0, "\x1f\x8b"), "a gzip archive inside another", DECOMPRESS("gzip -d")},
};

static int refuse_archive(const struct unpack *in, char **ret_why)
{
    size_t len;
    const uint8_t *head = unpack_head(in, &len);
    if (snapshot_begins(head, len)) /* a znode may hold any bytes */
        return 0;
    for (size_t i = 0; i < G_N_ELEMENTS(archives); i++)
        if (len >= archives[i].offset + archives[i].len &&
                memcmp(head + archives[i].offset, archives[i].magic, archives[i].len) == 0)
            return explain(-EINVAL, ret_why, "this is %s: %s", archives[i].what, archives[i].remedy);
    return 0;
}

static int fail(int err, char **ret_why)
{
    return explain(-err, ret_why, "%s", g_strerror(err));
}

/* `raw` is non-blocking until here: a read then tells a silent writer (EAGAIN) from none (end of file). */
static int await_writer(FILE *raw, char **ret_why)
{
    struct pollfd p = {.fd = fileno(raw), .events = POLLIN};
    if (poll(&p, 1, WRITER_MS) == 0) {
        int c = getc(raw);
        if (feof(raw))
            return explain(-ENXIO, ret_why, "this is a FIFO that no process writes to");
        if (c == EOF)
            clearerr(raw);
        else
            ungetc(c, raw);
    }
    return fcntl(p.fd, F_SETFL, 0) == 0 ? 0 : fail(errno, ret_why);
}

static int check_file(const struct stat *st, bool any_type, bool pipe, char **ret_why)
{
    if (S_ISREG(st->st_mode))
        return st->st_size > (int64_t)UNPACK_MAX_GIB << 30 ? explain(-EFBIG, ret_why, UNPACK_TOO_LARGE) : 0;
    if (any_type || (pipe && S_ISFIFO(st->st_mode)))
        return 0;
    return explain(-EINVAL, ret_why, "not a regular file%s", pipe ? ", a directory or a pipe" : "");
}

int saved_file_open(const char *path, enum saved_file_type type, struct unpack **ret, char **ret_why)
{
    bool pipe = type == SAVED_FILE_OR_PIPE, is_stdin = pipe && strcmp(path, "-") == 0;
    struct stat st;
    if ((is_stdin ? fstat(STDIN_FILENO, &st) : stat(path, &st)) != 0)
        return fail(errno, ret_why);
    int rc = check_file(&st, is_stdin, pipe, ret_why);
    if (rc < 0)
        return rc;
    int fd = is_stdin ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0) : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    FILE *raw = fd < 0 ? NULL : fdopen(fd, "r");
    if (!raw) {
        rc = fail(errno, ret_why);
        if (fd >= 0)
            close(fd);
        return rc;
    }
    if (!is_stdin && S_ISFIFO(st.st_mode) && (rc = await_writer(raw, ret_why)) < 0) {
        fclose(raw);
        return rc;
    }
    struct unpack *in = unpack_new(raw);
    rc = refuse_archive(in, ret_why);
    if (rc < 0)
        unpack_free(in);
    else
        *ret = in;
    return rc;
}

int saved_file_read_snapshot(struct unpack *in, struct data_tree *t, char **ret_why)
{
    const char *why = snapshot_read(unpack_read, in, t);
    if (!why)
        return 0;
    int rc = unpack_error(in, ret_why);
    return rc < 0 ? rc : explain(-EUCLEAN, ret_why, "%s", why);
}
