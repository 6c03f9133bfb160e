#include "fs/fuse/browser.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include "fs/base/text.h"

enum {
    PROTOCOL_MINOR = 27, /* that of Linux 4.18 */
    CHUNK = 64 << 10,    /* A message must fit into the socket's buffer. */
};

struct browser {
    int socket;
    uint64_t unique;
    bool initialized;
    size_t len; /* of the last reply's body */
    struct {
        struct fuse_out_header header;
        union {
            struct fuse_entry_out entry;
            struct fuse_open_out open;
            char bytes[CHUNK];
        };
    } reply;
};

/* 0, or the errno of the reply. */
static int call(struct browser *b, enum fuse_opcode opcode, uint64_t node, const void *argument, size_t len)
{
    struct fuse_in_header header = {.len = (uint32_t)(sizeof header + len),
            .opcode = opcode,
            .unique = ++b->unique,
            .nodeid = node,
            .uid = geteuid(),
            .gid = getegid(),
            .pid = (uint32_t)getpid()};
    struct iovec parts[] = {{&header, sizeof header}, {(void *)argument, len}};
    const struct msghdr message = {.msg_iov = parts, .msg_iovlen = G_N_ELEMENTS(parts)};
    if (TEMP_FAILURE_RETRY(sendmsg(b->socket, &message, MSG_NOSIGNAL)) < 0)
        return errno;
    do { /* A notification has no `unique`. */
        ssize_t n = TEMP_FAILURE_RETRY(recv(b->socket, &b->reply, sizeof b->reply, 0));
        if (n < (ssize_t)sizeof b->reply.header)
            return n < 0 ? errno : ENOTCONN;
        b->len = (size_t)n - sizeof b->reply.header;
    } while (b->reply.header.unique != header.unique);
    return -b->reply.header.error;
}

static int find(struct browser *b, const char *path, uint64_t *ret_node, mode_t *ret_mode)
{
    g_auto(GStrv) names = g_strsplit(path, "/", -1);
    *ret_node = FUSE_ROOT_ID;
    *ret_mode = S_IFDIR;
    for (char **name = names; *name; name++) {
        if (!**name)
            continue;
        if (!S_ISDIR(*ret_mode))
            return ENOTDIR;
        if (strlen(*name) >= PATH_MAX)
            return ENAMETOOLONG;
        int err = call(b, FUSE_LOOKUP, *ret_node, *name, strlen(*name) + 1);
        if (err != 0)
            return err;
        if (b->reply.entry.nodeid == 0)
            return ENOENT;
        *ret_node = b->reply.entry.nodeid;
        *ret_mode = b->reply.entry.attr.mode;
    }
    return 0;
}

static int read_file(struct browser *b, uint64_t node, GString *out)
{
    int err = call(b, FUSE_OPEN, node, &(struct fuse_open_in){.flags = O_RDONLY}, sizeof(struct fuse_open_in));
    if (err != 0)
        return err;
    /* With a lock owner, it counts as a read(2), and not as one for the page cache. */
    struct fuse_read_in read = {
            .fh = b->reply.open.fh, .size = CHUNK, .read_flags = FUSE_READ_LOCKOWNER, .lock_owner = 1};
    while ((err = call(b, FUSE_READ, node, &read, sizeof read)) == 0 && b->len > 0) {
        g_string_append_len(out, b->reply.bytes, (gssize)b->len);
        read.offset += b->len;
    }
    call(b, FUSE_RELEASE, node, &(struct fuse_release_in){.fh = read.fh}, sizeof(struct fuse_release_in));
    return err;
}

static int list_directory(struct browser *b, uint64_t node, GString *out)
{
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    struct fuse_read_in read = {.size = CHUNK};
    int err;
    while ((err = call(b, FUSE_READDIR, node, &read, sizeof read)) == 0 && b->len > 0) {
        for (size_t at = 0; at < b->len;) {
            const struct fuse_dirent *entry = (const void *)(b->reply.bytes + at);
            g_ptr_array_add(names, g_strndup(entry->name, entry->namelen));
            read.offset = entry->off;
            at += FUSE_DIRENT_SIZE(entry);
        }
    }
    g_ptr_array_sort(names, text_compare);
    for (guint i = 0; i < names->len; i++)
        if (strcmp(names->pdata[i], ".") != 0 && strcmp(names->pdata[i], "..") != 0)
            g_string_append_c(g_string_append(out, names->pdata[i]), '\n');
    return err;
}

static int read_link(struct browser *b, uint64_t node, GString *out)
{
    int err = call(b, FUSE_READLINK, node, NULL, 0);
    if (err == 0)
        g_string_append_c(g_string_append_len(out, b->reply.bytes, (gssize)b->len), '\n');
    return err;
}

int browser_read(struct browser *b, const char *path, GString *out)
{
    const struct fuse_init_in init = {.major = FUSE_KERNEL_VERSION, .minor = PROTOCOL_MINOR};
    uint64_t node;
    mode_t mode;
    int err = b->initialized ? 0 : call(b, FUSE_INIT, 0, &init, sizeof init);
    b->initialized = err == 0;
    if (err == 0)
        err = find(b, path, &node, &mode);
    if (err != 0)
        return err;
    if (S_ISDIR(mode))
        return list_directory(b, node, out);
    return S_ISLNK(mode) ? read_link(b, node, out) : read_file(b, node, out);
}

struct browser *browser_new(int socket)
{
    struct browser *b = g_new0(struct browser, 1);
    b->socket = socket;
    return b;
}

void browser_free(struct browser *b)
{
    g_free(b);
}
