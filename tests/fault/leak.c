/*
 * Preloaded into kafkafs by the controls of the soaks: a program that leaks with each sync, and with each request that
 * it sends. KAFKAFS_LEAK says after how many such calls a descriptor and a thread are lost; memory goes with each.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define LOST_BYTES 8192

static void *sleep_for_ever(void *arg)
{
    for (;;)
        pause();
    return arg;
}

static void leak(void)
{
    static _Atomic unsigned calls;
    static void *_Atomic lost;
    pthread_t thread;
    const char *setting = getenv("KAFKAFS_LEAK");
    int every = setting ? atoi(setting) : 0;

    if (every <= 0)
        return;
    void *memory = malloc(LOST_BYTES);
    if (memory)
        memset(memory, 1, LOST_BYTES);
    atomic_store(&lost, memory);
    if ((atomic_fetch_add(&calls, 1) + 1) % (unsigned)every)
        return;
    (void)!open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (pthread_create(&thread, NULL, sleep_for_ever, NULL) == 0)
        pthread_detach(thread);
}

int fdatasync(int fd)
{
    int (*real)(int);

    *(void **)&real = dlsym(RTLD_NEXT, "fdatasync");
    leak();
    return real(fd);
}

ssize_t send(int fd, const void *buf, size_t n, int flags)
{
    ssize_t (*real)(int, const void *, size_t, int);

    *(void **)&real = dlsym(RTLD_NEXT, "send");
    leak();
    return real(fd, buf, n, flags);
}
