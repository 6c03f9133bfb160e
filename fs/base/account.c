#include "fs/base/account.h"

#include <glib.h>
#include <pwd.h>
#include <stdbool.h>
#include <unistd.h>

struct entry {
    struct passwd fields;
    char strings[16384];
};

static bool find_entry(struct entry *ret)
{
    struct passwd *found = NULL;
    return getpwuid_r(getuid(), &ret->fields, ret->strings, sizeof ret->strings, &found) == 0 && found;
}

static char *variable(const char *name)
{
    const char *value = g_getenv(name);
    return value && *value ? g_strdup(value) : NULL;
}

char *account_name(void)
{
    struct entry entry;
    if (find_entry(&entry))
        return g_strdup(entry.fields.pw_name);
    char *name = variable("USER");
    return name ? name : variable("LOGNAME");
}

char *account_home(void)
{
    struct entry entry;
    char *home = variable("HOME");
    if (!home && find_entry(&entry))
        return g_strdup(entry.fields.pw_dir);
    return home;
}
