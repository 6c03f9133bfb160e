/* What a broker says, from the greeting to the answer: this file stands in for the connection (fs/net/stream.c). The
 * input is a row of messages, each a byte for what it is, two for its length, and its body; but for raw bytes, length
 * and correlation id go before it. */
#include <errno.h>
#include <poll.h>
#include "controller/remote/client/peer.h"
#include "controller/kafka/wire/messages.h"
#include "fs/net/stream.h"
#include "tests/fuzz/fuzz.h"

static struct {
    const uint8_t *at, *end;
    int32_t answered; /* the last correlation id */
} broker;

struct stream *stream_open(const char *host, const char *port, const struct tls *tls, const struct detour *detour)
{
    return (struct stream *)&broker;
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

const SSL *stream_ssl(const struct stream *s)
{
    return NULL;
}

void stream_shutdown(struct stream *s)
{
}

int stream_fd(const struct stream *s)
{
    return -1;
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
    g_byte_array_set_size(out, 0);
    return 0;
}

int stream_read(struct stream *s, GByteArray *in, char **ret_why)
{
    if (broker.end - broker.at < 3)
        return -ECONNRESET;
    bool raw = *broker.at % 8 == 7;
    size_t len = MIN((size_t)(broker.at[1] << 8 | broker.at[2]), (size_t)(broker.end - broker.at - 3));
    if (!raw) {
        wire_write_int(in, (int64_t)len + 4, 4);
        wire_write_int(in, ++broker.answered, 4);
    }
    g_byte_array_append(in, broker.at + 3, (guint)len);
    broker.at += 3 + len;
    return 1;
}

static int answers;

static void answered(struct client_question *q, const void *response, int err, const char *why)
{
    FUZZ_CHECK(!response == (err != 0) && !response == (why != NULL));
    answers++;
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    struct peer_context context = {0};
    FUZZ_CHECK(peer_context_read(&context, &(struct client_config){0}, NULL) == 0);
    struct arena *memory = arena_new();
    struct client_question q = {.host = "b",
            .port = 1,
            .cluster = "c",
            .names_node = true,
            .node = 1,
            .memory = memory,
            .answer = answered};
    struct peer *p = peer_new(&context, "b", 1);
    broker.at = input;
    broker.end = input + size;
    broker.answered = answers = 0;
    q.request = &MetadataRequest_message;
    q.body = wire_new(memory, q.request);
    peer_ask(p, &q);
    for (int i = 0; i < 10 && answers == 0; i++)
        peer_work(p);
    peer_free(p);
    peer_context_clear(&context);
    FUZZ_CHECK(answers == 1);
    arena_free(memory);
    return 0;
}
