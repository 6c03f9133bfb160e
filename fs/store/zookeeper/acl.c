#include "fs/store/zookeeper/acl.h"

#include <string.h>

/* ZooDefs.Perms */
enum { PERM_WRITE = 2, PERM_ALL = 31 };

struct entry {
    int32_t perms;
    char *scheme, *id;
};

static void entry_clear(gpointer arg)
{
    struct entry *e = arg;
    g_free(e->scheme);
    g_free(e->id);
}

GArray *acl_read(struct jute_reader r)
{
    g_autoptr(GArray) acl = g_array_new(FALSE, FALSE, sizeof(struct entry));
    g_array_set_clear_func(acl, entry_clear);
    for (int32_t n = jute_count(&r, 12); n > 0 && !r.bad; n--) {
        struct entry e = {.perms = jute_int(&r)};
        e.scheme = jute_string(&r);
        e.id = jute_string(&r);
        g_array_append_val(acl, e);
        r.bad |= !e.scheme || !e.id || (strcmp(e.scheme, "digest") == 0 && g_str_has_suffix(e.id, ":x"));
    }
    return r.bad ? NULL : g_steal_pointer(&acl);
}

static void put_entries(GByteArray *out, const struct entry *entries, guint n)
{
    jute_put_int(out, (int32_t)n);
    for (guint i = 0; i < n; i++) {
        jute_put_int(out, entries[i].perms);
        jute_put_string(out, entries[i].scheme);
        jute_put_string(out, entries[i].id);
    }
}

void acl_put(GByteArray *out, const GArray *acl)
{
    static const struct entry anyone = {PERM_ALL, (char *)"world", (char *)"anyone"};
    put_entries(out, acl ? &g_array_index(acl, struct entry, 0) : &anyone, acl ? acl->len : 1);
}

bool acl_is_open(const GArray *acl)
{
    for (guint i = 0; i < acl->len; i++) {
        const struct entry *e = &g_array_index(acl, struct entry, i);
        if (strcmp(e->scheme, "world") == 0 && (e->perms & PERM_WRITE))
            return true;
    }
    return false;
}

/* The server replaces the scheme `auth` with the session's logins, even if the list already has them. */
void acl_put_private(GByteArray *out, const GArray *acl, const char *user)
{
    static const struct entry creator = {PERM_ALL, (char *)"auth", (char *)""};
    g_autoptr(GArray) kept = g_array_new(FALSE, FALSE, sizeof(struct entry));
    g_array_append_val(kept, creator);
    for (guint i = 0; acl && i < acl->len; i++) {
        const struct entry *e = &g_array_index(acl, struct entry, i);
        if (e->perms == PERM_ALL && strcmp(e->scheme, "world") != 0 && g_strcmp0(e->id, user) != 0)
            g_array_append_val(kept, *e);
    }
    acl_put(out, kept);
}
