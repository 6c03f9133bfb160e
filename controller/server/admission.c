#include "controller/server/admission.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "fs/base/clock.h"

enum { REPORT_INTERVAL_MS = 60000, LOOPBACK_INDEX = 1 };

/* Finds the owner of the socket at the other end of `fd`. A lookup by IPv4 addresses also finds a dual-stack socket,
 * and a lookup on `lo` also finds a socket that is bound to no interface.
 * Returns 0 or an errno, which is ENOTCONN if the client has gone. */
static int find_owner(int fd, uid_t *ret)
{
    struct sockaddr_in client = {0}, server = {0};
    socklen_t len = sizeof client;
    if (getpeername(fd, (struct sockaddr *)&client, &len) < 0 || getsockname(fd, (struct sockaddr *)&server, &len) < 0)
        return errno;
    const struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } request = {{.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
            {.sdiag_family = AF_INET,
                    .sdiag_protocol = IPPROTO_TCP,
                    .id = {.idiag_sport = client.sin_port,
                            .idiag_dport = server.sin_port,
                            .idiag_src = {client.sin_addr.s_addr},
                            .idiag_dst = {server.sin_addr.s_addr},
                            .idiag_if = LOOPBACK_INDEX,
                            .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
    struct {
        struct nlmsghdr header;
        union {
            struct nlmsgerr failure;
            struct inet_diag_msg found;
        };
    } response = {0};
    int diag = socket(AF_NETLINK, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (diag < 0)
        return errno;
    int err = send(diag, &request, sizeof request, 0) < 0 || recv(diag, &response, sizeof response, 0) < 0 ? errno : 0;
    close(diag);
    if (err != 0 || response.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
        return err != 0 ? err : response.failure.error < 0 ? -response.failure.error : EPROTO;
    /* A socket that its program has closed can show uid 0, and the lookup can also find a listener on the same port. */
    *ret = response.found.idiag_uid;
    return response.found.idiag_state != TCP_LISTEN && response.found.idiag_inode != 0 ? 0 : ENOTCONN;
}

/* A user namespace shows all users whom it does not map as the overflow uid, so that uid identifies nobody there. */
static bool may_be_unmapped(uid_t uid)
{
    g_autofree char *overflow = NULL, *map = NULL;
    g_file_get_contents("/proc/sys/kernel/overflowuid", &overflow, NULL, NULL);
    return uid == (overflow ? g_ascii_strtoull(overflow, NULL, 10) : 65534) &&
           !(g_file_get_contents("/proc/self/uid_map", &map, NULL, NULL) && strstr(map, " 4294967295\n"));
}

bool admission_allows(struct server *s, int32_t broker, int fd)
{
    if (s->config.address)
        return true;
    uid_t uid = (uid_t)-1;
    int err = find_owner(fd, &uid);
    bool is_known = err == 0 && !may_be_unmapped(uid);
    if (is_known && (uid == 0 || uid == geteuid() || uid == s->config.uid))
        return true;
    if (err == ENOTCONN || monotonic_ms() < s->next_refusal_report_ms)
        return false;
    s->next_refusal_report_ms = monotonic_ms() + REPORT_INTERVAL_MS;
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", broker);
    g_autofree char *whose = err != 0   ? g_strdup_printf("whose user is unknown (sock_diag: %s)", g_strerror(err))
                             : is_known ? g_strdup_printf("of uid %u", uid)
                                        : g_strdup("of a user whom this user namespace cannot identify");
    journal_error(s->config.errors, 0, path,
            "broker %d closed a connection %s. To admit every local user, mount with -o listen=127.0.0.1", broker,
            whose);
    return false;
}
