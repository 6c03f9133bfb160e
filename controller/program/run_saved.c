#include "controller/program/run_saved.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "controller/program/run_place.h"
#include "controller/program/run_report.h"
#include "fs/base/account.h"

#define TIME_FORMAT "%Y%m%dT%H%M%SZ"

/* Returns kafkafs's directory in $XDG_STATE_HOME or ~/.local/state, or NULL if the user has neither. */
static char *state_directory_of_user(void)
{
    const char *state = getenv("XDG_STATE_HOME");
    if (state && g_path_is_absolute(state))
        return g_build_filename(state, "kafkafs", NULL);
    g_autofree char *home = account_home();
    return home ? g_build_filename(home, ".local", "state", "kafkafs", NULL) : NULL;
}

static bool write_all(int fd, const char *text)
{
    for (size_t left = strlen(text); left > 0;) {
        ssize_t n = write(fd, text, left);
        if (n < 0)
            return false;
        text += n;
        left -= (size_t)n;
    }
    return fsync(fd) == 0 || errno == EINVAL;
}

static char *save_in(const char *directory, const char *source, const struct saved_kind *kind, const char *text)
{
    g_autoptr(GDateTime) now = g_date_time_new_now_utc();
    g_autofree char *time = g_date_time_format(now, TIME_FORMAT), *name = run_place_name(source);
    g_autofree char *path = g_strdup_printf("%s/%s-%s-%s-XXXXXX%s", directory, kind->prefix, time, name, kind->suffix);
    int fd = g_mkdir_with_parents(directory, 0700) == 0 ? mkostemps(path, (int)strlen(kind->suffix), O_CLOEXEC) : -1;
    int err = fd >= 0 && write_all(fd, text) ? 0 : errno;
    if (fd >= 0)
        close(fd);
    if (err == 0)
        return g_steal_pointer(&path);
    if (fd >= 0) /* A partial file is removed, because half a script would undo half of the changes. */
        unlink(path);
    if (kind->what)
        run_say("cannot save %s in %s: %s", kind->what, directory, strerror(err));
    return NULL;
}

char *run_save(const char *source, const struct saved_kind *kind, const char *text)
{
    g_autofree char *directory = state_directory_of_user();
    char *path = directory ? save_in(directory, source, kind, text) : NULL;
    /* Fall back to the temporary directory, because a container often has no writable home. */
    return path ? path : save_in(g_get_tmp_dir(), source, kind, text);
}

/* The names start with the prefix and the time, so strcmp() tells which file is newer. */
char *run_find_saved(const char *source, const struct saved_kind *kind, int days)
{
    g_autoptr(GDateTime) now = g_date_time_new_now_utc(), then = g_date_time_add_days(now, -days);
    g_autofree char *directory = state_directory_of_user(), *name = run_place_name(source);
    g_autofree char *pattern = g_strdup_printf("%s-????????T??????Z-%s-??????%s", kind->prefix, name, kind->suffix);
    g_autofree char *time = g_date_time_format(then, TIME_FORMAT), *oldest = g_strconcat(kind->prefix, "-", time, NULL);
    g_autofree char *newest = NULL;
    g_autoptr(GDir) dir = directory ? g_dir_open(directory, 0, NULL) : NULL;
    for (const char *file; dir && (file = g_dir_read_name(dir));) {
        if (!g_pattern_match_simple(pattern, file) || strcmp(file, newest ? newest : oldest) < 0)
            continue;
        g_free(newest);
        newest = g_strdup(file);
    }
    return newest ? g_build_filename(directory, newest, NULL) : NULL;
}
