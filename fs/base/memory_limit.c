#include "fs/base/memory_limit.h"

#include <glib.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <unistd.h>
#include "fs/base/clock.h"

#define UNLIMITED UINT64_MAX

/* The limits of the parents apply too. In a container, the top directory can be the only one that exists. */
static uint64_t limit_of_group(const char *top, const char *group, const char *file)
{
    g_autofree char *rest = g_strconcat(group, "/", NULL);
    uint64_t least = UNLIMITED;
    for (char *slash = strrchr(rest, '/'); slash; slash = strrchr(rest, '/')) {
        *slash = '\0';
        g_autofree char *path = g_build_filename(top, rest, file, NULL), *text = NULL;
        if (g_file_get_contents(path, &text, NULL, NULL) && g_ascii_isdigit(*text))
            least = MIN(least, g_ascii_strtoull(text, NULL, 10));
    }
    return least;
}

static uint64_t read_cgroup_limit(void)
{
    g_autofree char *text = NULL;
    uint64_t limit = UNLIMITED;
    if (!g_file_get_contents("/proc/self/cgroup", &text, NULL, NULL))
        return limit;
    g_auto(GStrv) lines = g_strsplit(text, "\n", -1);
    for (char **line = lines; *line && limit == UNLIMITED; line++) {
        const char *version_1 = strstr(*line, ":memory:");
        if (g_str_has_prefix(*line, "0::"))
            limit = limit_of_group("/sys/fs/cgroup", *line + strlen("0::"), "memory.max");
        else if (version_1)
            limit = limit_of_group("/sys/fs/cgroup/memory", version_1 + strlen(":memory:"), "memory.limit_in_bytes");
    }
    return limit;
}

/* Reading the files for each new topic would slow down a series of them. */
static uint64_t cgroup_limit(void)
{
    enum { VALID_MS = 1000 };
    static _Atomic uint64_t limit;
    static _Atomic int64_t valid_until_ms;
    if (monotonic_ms() >= valid_until_ms) {
        limit = read_cgroup_limit();
        valid_until_ms = monotonic_ms() + VALID_MS;
    }
    return limit;
}

/* The fields of /proc/self/statm, which count pages. */
enum statm_field { STATM_SIZE, STATM_RESIDENT, STATM_SHARED, STATM_DATA = 5, STATM_FIELDS };

/* Such a limit also counts what is mapped and is not heap, such as the threads' stacks and the store. */
static uint64_t resource_limit(int resource, enum statm_field counted)
{
    struct rlimit limit;
    g_autofree char *text = NULL;
    uint64_t bytes[STATM_FIELDS];
    if (getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
        return UNLIMITED;
    if (!g_file_get_contents("/proc/self/statm", &text, NULL, NULL))
        return limit.rlim_cur;
    char *next = text;
    for (int i = 0; i < STATM_FIELDS; i++)
        bytes[i] = g_ascii_strtoull(next, &next, 10) * (uint64_t)sysconf(_SC_PAGESIZE);
    uint64_t heap = bytes[STATM_RESIDENT] - bytes[STATM_SHARED];
    uint64_t unused = limit.rlim_cur - MIN(limit.rlim_cur, bytes[counted]);
    return heap + unused;
}

uint64_t memory_limit(void)
{
    uint64_t of_addresses = resource_limit(RLIMIT_AS, STATM_SIZE), of_data = resource_limit(RLIMIT_DATA, STATM_DATA);
    uint64_t of_process = MIN(of_addresses, of_data), of_group = cgroup_limit();
    struct sysinfo machine;
    if (sysinfo(&machine) != 0)
        return of_process;
    uint64_t ram = MIN((uint64_t)machine.totalram * machine.mem_unit, of_group);
    return MIN(of_process, ram + (uint64_t)machine.totalswap * machine.mem_unit);
}

bool address_space_is_limited(void)
{
    struct rlimit limit;
    return getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
}
