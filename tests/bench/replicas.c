/*
 * The bare file work for empty replicas: the least that a broker must do to its log dir.
 *
 *   replicas create|delete COUNT LOG_DIR...
 *
 * One process for each log dir handles the replicas t0-0, t1-0, ... and the elapsed seconds are printed.
 * Creation needs no sync, because a broker recreates a missing empty replica from the metadata. Deletion renames each
 * directory first, so that a crash leaves no partial replica under its name, and syncs the log dir once.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static const struct {
    const char *name, *text;
} files[] = {
        {"00000000000000000000.log", ""},
        {"00000000000000000000.index", ""},
        {"00000000000000000000.timeindex", ""},
        {"leader-epoch-checkpoint", "0\n0\n"},
        {"partition.metadata", "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAg"},
};
#define N_FILES (sizeof files / sizeof *files)

static unsigned unique; /* a broker never uses a `-delete` name twice, so the kernel has not cached it */

static int checked(long result, const char *what)
{
    if (result < 0) {
        fprintf(stderr, "replicas: %s: %s\n", what, strerror(errno));
        _exit(1);
    }
    return (int)result;
}

static void create_replica(int log_dir, const char *name)
{
    checked(mkdirat(log_dir, name, 0755), name);
    int dir = checked(openat(log_dir, name, O_PATH | O_CLOEXEC), name);
    for (size_t i = 0; i < N_FILES; i++) {
        int fd = checked(openat(dir, files[i].name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644), files[i].name);
        if (*files[i].text)
            checked(write(fd, files[i].text, strlen(files[i].text)), files[i].name);
        close(fd);
    }
    close(dir);
}

static void delete_replica(int log_dir, const char *name)
{
    char renamed[128];

    snprintf(renamed, sizeof renamed, "%s.%032x-delete", name, unique);
    checked(renameat(log_dir, name, log_dir, renamed), name);
    int dir = checked(openat(log_dir, renamed, O_PATH | O_CLOEXEC), renamed);
    for (size_t i = 0; i < N_FILES; i++)
        checked(unlinkat(dir, files[i].name, 0), files[i].name);
    close(dir);
    checked(unlinkat(log_dir, renamed, AT_REMOVEDIR), renamed);
}

static void work_on(const char *path, bool create, unsigned long count)
{
    int log_dir = checked(open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), path);

    for (unsigned long i = 0; i < count; i++) {
        char name[32];
        snprintf(name, sizeof name, "t%lu-0", i);
        (create ? create_replica : delete_replica)(log_dir, name);
    }
    if (!create)
        checked(fsync(log_dir), path);
    close(log_dir);
}

static double now(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

int main(int argc, char **argv)
{
    if (argc < 4 || (strcmp(argv[1], "create") != 0 && strcmp(argv[1], "delete") != 0)) {
        fprintf(stderr, "usage: replicas create|delete COUNT LOG_DIR...\n");
        return 2;
    }
    unique = (unsigned)getpid();
    double start = now();
    for (int i = 3; i < argc; i++) {
        if (checked(fork(), "fork") == 0) {
            work_on(argv[i], strcmp(argv[1], "create") == 0, strtoul(argv[2], NULL, 10));
            _exit(0);
        }
    }
    bool failed = false;
    for (int status; wait(&status) > 0;)
        failed = failed || status != 0;
    if (!failed)
        printf("%.6f\n", now() - start);
    return failed;
}
