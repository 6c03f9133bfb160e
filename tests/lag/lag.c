/*
 * Preloaded by `tests/run release --only=lag`: the threads that still work after a command has returned wake up late,
 * as on a busy machine. A test that does not wait for their work then fails in most runs, not in a rare one.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* Reads of .state/brokers queue behind the brokers' work, so a long delay there would hide the other delays. */
static const struct {
    const char *thread;
    long ms;
} lags[] = {{"controller", 60}, {"disk", 60}, {"watcher", 60}, {"log", 60}, {"awaited", 60}, {"brokers", 5}};

/* Returns `result`, with its errno. */
static int late(int result)
{
    int saved_errno = errno;
    char name[16] = "";

    if (strcmp(program_invocation_short_name, "kafkafs") != 0)
        return result;
    prctl(PR_GET_NAME, name);
    for (size_t i = 0; i < sizeof lags / sizeof *lags; i++)
        if (strcmp(name, lags[i].thread) == 0)
            nanosleep(&(struct timespec){.tv_nsec = lags[i].ms * 1000000}, NULL);
    errno = saved_errno;
    return result;
}

int sem_wait(sem_t *sem)
{
    int (*real)(sem_t *);

    *(void **)&real = dlsym(RTLD_NEXT, "sem_wait");
    return late(real(sem));
}

int sem_clockwait(sem_t *sem, clockid_t clock, const struct timespec *abstime)
{
    int (*real)(sem_t *, clockid_t, const struct timespec *);

    *(void **)&real = dlsym(RTLD_NEXT, "sem_clockwait");
    return late(real(sem, clock, abstime));
}

int poll(struct pollfd *fds, nfds_t nfds, int timeout)
{
    int (*real)(struct pollfd *, nfds_t, int);

    *(void **)&real = dlsym(RTLD_NEXT, "poll");
    return late(real(fds, nfds, timeout));
}

/*
 * The disk threads create no directory while the file $LAG_DISK_LOCK is locked. A test that must see unfinished work
 * holds that lock, because a busy machine can delay the test for longer than any lag.
 */
int mkdirat(int fd, const char *path, mode_t mode)
{
    int (*real)(int, const char *, mode_t);
    const char *lock_path = getenv("LAG_DISK_LOCK");
    char name[16] = "";

    prctl(PR_GET_NAME, name);
    if (lock_path && strcmp(name, "disk") == 0) {
        int lock = open(lock_path, O_RDONLY | O_CLOEXEC);

        if (lock < 0 || TEMP_FAILURE_RETRY(flock(lock, LOCK_SH)) < 0)
            abort();
        close(lock);
    }
    *(void **)&real = dlsym(RTLD_NEXT, "mkdirat");
    return real(fd, path, mode);
}
