#include "controller/program/dump.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "controller/mount/namespace/password_text.h"
#include "controller/mount/namespace/paths.h"
#include "fs/base/explain.h"
#include "fs/store/tree_text.h"

struct dump {
    struct tree_text *text;
    bool has_secrets;
};

/* Any tail of the path counts, because a dump can have clusters below chroots. */
static bool is_secret(const char *path, const struct bytes *data)
{
    if (!data || data->len == 0)
        return false;
    for (const char *tail = path; tail; tail = strchr(tail + 1, '/'))
        if (path_has(tail, PATH_SECRET))
            return true;
    return password_is_in(data->data, data->len);
}

static void add_node(void *arg, const char *path, struct bytes *data, const struct zstat *stat)
{
    struct dump *d = arg;
    d->has_secrets = d->has_secrets || is_secret(path, data);
    tree_text_add(d->text, path, data, stat);
}

/* Returns 0 or -errno. Under sudo, the file belongs to the user whose shell has opened it. */
static int make_output_private(void)
{
    const char *sudo_uid = geteuid() == 0 ? g_getenv("SUDO_UID") : NULL;
    struct stat st;
    if (fstat(STDOUT_FILENO, &st) < 0 || !S_ISREG(st.st_mode) || !(st.st_mode & 077))
        return 0;
    bool is_own = st.st_uid == geteuid() || (sudo_uid && st.st_uid == g_ascii_strtoull(sudo_uid, NULL, 10));
    return is_own && fchmod(STDOUT_FILENO, st.st_mode & 0700) < 0 ? -errno : 0;
}

static int print_dump(const struct dump *d, char **ret_why)
{
    int rc = d->has_secrets ? make_output_private() : 0;
    if (rc < 0)
        return explain(rc, ret_why,
                "the dump has secrets, and its file cannot be made private (%s); to write it anyway, pipe it through "
                "cat",
                strerror(-rc));
    rc = tree_text_print(d->text, stdout);
    return rc < 0 ? explain(rc, ret_why, "cannot write the dump") : 0;
}

int dump_source(const struct source *s, char **ret_why)
{
    struct dump d = {.text = tree_text_new()};
    g_autofree char *missing = NULL;
    int rc = source_dump(s, add_node, &d, &missing);
    int printed = rc == 0 || rc == -EUCLEAN ? print_dump(&d, ret_why) : 0;
    tree_text_free(d.text);
    if (printed < 0)
        return printed;
    *ret_why = g_steal_pointer(&missing);
    return rc;
}
