/* The stream that a broker's client sends, at a whole cluster in memory: whatever comes, the next client is served.
 * Broker 1 gets it on a PLAINTEXT listener. If it begins with SaslHandshake, broker 2 gets it, which requires a login.
 */
#include <arpa/inet.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "tests/fixture/memory_cluster.h"
#include "tests/fuzz/fuzz.h"

static struct memory_cluster *start(void)
{
    struct memory_cluster *c = memory_cluster_with(2,
            "listeners=SASL_PLAINTEXT://:0\nsecurity.inter.broker.protocol=SASL_PLAINTEXT\n"
            "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256\nsasl.jaas.config=M required user_a=b;\n");
    FUZZ_CHECK(cluster_start(c->cluster) == 0);
    return c;
}

/* A broker neither admits nor answers a client that has left, so this waits a moment for each response. */
static void send_requests(int fd, const uint8_t *input, size_t size)
{
    char answer[4096];
    for (size_t at = 0; at < size;) {
        uint32_t announced = UINT32_MAX;
        memcpy(&announced, input + at, MIN(size - at, sizeof announced));
        size_t whole = sizeof announced + ntohl(announced), len = MIN(whole, size - at);
        if (send(fd, input + at, len, MSG_NOSIGNAL) < 0 || len < whole ||
                poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 50) != 1 || read(fd, answer, sizeof answer) <= 0)
            return;
        at += len;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    static struct memory_cluster *cluster;
    char answer[4096];
    if (!cluster)
        cluster = start();
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    at.sin_port = htons((uint16_t)memory_cluster_port(cluster, size > 5 && input[5] == 17 ? 2 : 1));
    /* Each connection comes from another address, since a port that was used rests for a minute. */
    static uint32_t clients;
    const struct sockaddr_in from = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x7F010001 + clients++ % 60000)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    FUZZ_CHECK(fd >= 0 && bind(fd, (const struct sockaddr *)&from, sizeof from) == 0);
    /* The fuzzer's clock interrupts calls. */
    FUZZ_CHECK(TEMP_FAILURE_RETRY(connect(fd, (struct sockaddr *)&at, sizeof at)) == 0);
    send_requests(fd, input, size);
    shutdown(fd, SHUT_WR);
    while (TEMP_FAILURE_RETRY(read(fd, answer, sizeof answer)) > 0)
        ;
    close(fd);
    return 0;
}
