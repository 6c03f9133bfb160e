/* What an ensemble says, from the greeting to the feed: this file stands in for the connection (stream.c). The input is
 * a row of messages, each a byte for what it is, two for its length, and its body; where it is an answer, the header
 * that the client expects goes before it. */
#include <errno.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "fs/net/stream.h"
#include "fs/store/zookeeper/jute.h"
#include "fs/store/zookeeper/zookeeper.h"
#include "fs/tree/zerr.h"
#include "tests/fuzz/fuzz.h"

static struct {
    const uint8_t *at, *end;
    int fd;                  /* always ready */
    int32_t asked, answered; /* xids */
    int waited;              /* for a question to the next answer */
    bool greeted;
} server;

struct stream *stream_open(const char *host, const char *port, const struct tls *tls, const struct detour *detour)
{
    return (struct stream *)&server;
}

void stream_close(struct stream *s)
{
}

bool stream_has_next(const struct stream *s)
{
    return false;
}

int stream_count_addresses(const struct stream *s)
{
    return 1;
}

void stream_reopen(struct stream *s, bool same)
{
}

enum stream_stage stream_stage(const struct stream *s)
{
    return STREAM_CONNECTED;
}

char *stream_own_subject(const struct stream *s)
{
    return NULL;
}

int stream_fd(const struct stream *s)
{
    return server.fd;
}

short stream_events(const struct stream *s, bool writes)
{
    return POLLIN;
}

int stream_connect(struct stream *s, char **ret_why)
{
    return 1;
}

int stream_write(struct stream *s, GByteArray *out, char **ret_why)
{
    struct jute_reader r = {.at = out->data, .end = out->data + out->len};
    while (r.at < r.end) {
        int32_t len = jute_int(&r);
        struct jute_reader message = r;
        int32_t xid = jute_int(&message);
        server.asked = MAX(server.asked, xid);
        r.at += len;
    }
    g_byte_array_set_size(out, 0);
    return 0;
}

static void put_header(GByteArray *body, int32_t xid, int32_t rc)
{
    jute_put_int(body, xid);
    jute_put_long(body, 1);
    jute_put_int(body, rc);
}

int stream_read(struct stream *s, GByteArray *in, char **ret_why)
{
    enum { GREETING, EVENT, FAILURE, RAW, ANSWER };
    if (server.end - server.at < 3)
        return -ECONNRESET;
    int type = server.greeted ? 1 + *server.at % 8 : GREETING;
    bool early = (type == FAILURE || type >= ANSWER) && server.answered >= server.asked;
    if (early && ++server.waited % 4 != 0)
        return 0;
    size_t len = MIN((size_t)(server.at[1] << 8 | server.at[2]), (size_t)(server.end - server.at - 3));
    g_autoptr(GByteArray) body = g_byte_array_new();
    if (type == GREETING) {
        jute_put_int(body, 0);
        jute_put_int(body, 1000);
        jute_put_long(body, 1);
        jute_put_buffer(body, "0123456789abcdef", 16);
        server.greeted = true;
    } else if (type == EVENT) {
        put_header(body, -1, ZOK);
    } else if (type == FAILURE) {
        put_header(body, ++server.answered, ZNOAUTH);
    } else if (type >= ANSWER) {
        put_header(body, ++server.answered, ZOK);
    }
    g_byte_array_append(body, server.at + 3, (guint)len);
    if (type != RAW)
        jute_put_int(in, (int32_t)body->len);
    g_byte_array_append(in, body->data, body->len);
    server.at += 3 + len;
    return 1;
}

static int64_t now_ms(void *ctx)
{
    return 1;
}

static void feed(void *mirror, struct commit *commit)
{
    mirror_apply(mirror, commit);
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    struct mirror *mirror = mirror_new(NULL, NULL);
    const struct store_config config = {.now_ms = now_ms, .feed = feed, .ctx = mirror};
    const struct zookeeper_config zookeeper = {.servers = "127.0.0.1:1", .session_timeout_ms = 1000, .mirror = mirror};
    struct store *store;
    char *why = NULL;
    server.at = input;
    server.end = input + size;
    server.asked = server.answered = 0;
    server.greeted = false;
    if (server.fd == 0)
        server.fd = eventfd(1, EFD_CLOEXEC);
    FUZZ_CHECK(store_open_zookeeper(&zookeeper, &config, &store, &why) == 0);
    if (store->ops->load(store, mirror_load, mirror, &why) == 0)
        store->ops->step(store);
    else
        FUZZ_CHECK(why != NULL);
    g_free(why);
    store->ops->close(store);
    mirror_free(mirror);
    return 0;
}
