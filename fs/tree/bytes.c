#include "fs/tree/bytes.h"

#include <errno.h>
#include <glib.h>
#include <string.h>
#include <sys/mman.h>

struct bytes bytes_denied = {.refs = 1, .data = ""};
struct bytes bytes_unsupported = {.refs = 1, .data = ""};
struct bytes bytes_unreachable = {.refs = 1, .data = ""};
struct bytes bytes_unread = {.refs = 1, .data = ""};

int bytes_error(const struct bytes *b)
{
    if (b == &bytes_unreachable || b == &bytes_unread)
        return ETIMEDOUT;
    return b == &bytes_denied ? EACCES : b == &bytes_unsupported ? EOPNOTSUPP : 0;
}

/* Larger data gets pages of its own, which go back to the system with it. malloc would keep them in the heap of each
 * thread that has ever made such a text. */
enum { MAX_IN_HEAP = 128 << 10 };

static size_t size_of(size_t len)
{
    return sizeof(struct bytes) + len + 1;
}

static void *map_pages(size_t size)
{
    void *pages = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
    return pages == MAP_FAILED ? NULL : pages;
}

struct bytes *bytes_reserve(size_t len)
{
    struct bytes *b = len >= UINT32_MAX ? NULL : len > MAX_IN_HEAP ? map_pages(size_of(len)) : g_malloc(size_of(len));
    if (!b)
        g_error("cannot allocate %zu bytes", len);
    atomic_init(&b->refs, 1);
    b->len = (uint32_t)len;
    b->data[len] = '\0';
    return b;
}

struct bytes *bytes_new(const void *data, size_t len)
{
    struct bytes *b = bytes_reserve(len);
    if (len > 0)
        memcpy(b->data, data, len);
    return b;
}

struct bytes *bytes_from_string(const char *text)
{
    return bytes_new(text, strlen(text));
}

struct bytes *bytes_ref(struct bytes *b)
{
    if (b)
        atomic_fetch_add_explicit(&b->refs, 1, memory_order_relaxed);
    return b;
}

struct bytes *bytes_unref(struct bytes *b)
{
    if (!b || atomic_fetch_sub_explicit(&b->refs, 1, memory_order_acq_rel) != 1)
        return NULL;
    if (b->len > MAX_IN_HEAP)
        munmap(b, size_of(b->len));
    else
        g_free(b);
    return NULL;
}

bool bytes_equal(const struct bytes *a, const struct bytes *b)
{
    if (a == b)
        return true;
    if (bytes_error(a) || bytes_error(b))
        return false;
    return a && b && a->len == b->len && memcmp(a->data, b->data, a->len) == 0;
}
