#include "controller/program/repository/save.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "controller/kafka/json.h"
#include "controller/mount/namespace/schema.h"
#include "controller/program/repository/parse.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

/* A file is written under this name and then renamed. No quota or ACL has such a name, so a file that a crash leaves
 * behind is never applied. */
#define TEMPORARY_FILE ".git-kafkafs-save"
/* Linux follows at most this many links in one path. */
enum { MAX_LINKS = 40 };

static char *acls_text(const GArray *acls)
{
    GString *text = g_string_new("{\"version\":1,\"acls\":[");
    for (guint i = 0; i < acls->len; i++) {
        g_autofree char *entry = acl_encode(&g_array_index(acls, struct acl, i));
        g_string_append_printf(text, "%s\n%s", i > 0 ? "," : "", entry);
    }
    return g_string_free(g_string_append(text, "\n]}\n"), FALSE);
}

static char *quota_text(GHashTable *config)
{
    g_autoptr(Bytes) document = config_entity_encode(config);
    return g_strconcat(document->data, "\n", NULL);
}

/* Adds the file of a quota or an ACL resource. Another cluster cannot know what a shortened name stands for, so the
 * text of such a file begins with the full path. */
static void add_access_file(GHashTable *files, const struct definition *d)
{
    char *file = definition_file(d->path);
    g_autofree char *object = d->acls ? acls_text(d->acls) : quota_text(d->config);
    GString *text = g_string_new("{");
    if (definition_file_is_shortened(file)) {
        json_append_string(g_string_append(text, "\"" PATH_FIELD "\":"), d->path);
        g_string_append(text, ",\n");
    }
    g_hash_table_insert(files, file, g_string_free(g_string_append(text, object + 1), FALSE));
}

/* Returns a table from each file to its text. */
static GHashTable *render_files(const struct dialect *dialect, GHashTable *definitions)
{
    GHashTable *files = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    GString *topics = g_string_new(TOPICS_BEGINNING);
    g_autoptr(GPtrArray) paths = text_sorted_keys(definitions);
    for (guint i = 0; i < paths->len; i++) {
        const struct definition *d = g_hash_table_lookup(definitions, paths->pdata[i]);
        if (d->type == DEFINES_TOPIC)
            topic_definition_append(topics, dialect, path_name(d->path), &d->counts, d->config);
        else
            add_access_file(files, d);
    }
    g_hash_table_insert(files, g_strdup(TOPICS_FILE), g_string_free(g_string_append(topics, TOPICS_END), FALSE));
    g_hash_table_insert(files, g_strdup(ACCESS_DIRECTORY "/" KEEP_FILE), g_strdup(""));
    return files;
}

/* Adds the files of the quotas and ACLs that are gone or ignored, with NULL for their text. */
static void add_removals(struct mirror *tree, const struct repository *r, GHashTable *files, struct complaints *c)
{
    for (guint i = 0; i < r->files->len; i++) {
        const char *file = r->files->pdata[i], *why;
        if (g_hash_table_contains(files, file))
            continue;
        g_autofree char *path = definition_path_of(tree, file, &why), *name = repository_name(r, file);
        if (path || definition_file_is_shortened(file) || strcmp(path_name(file), TEMPORARY_FILE) == 0)
            g_hash_table_insert(files, g_strdup(file), NULL);
        else
            complaints_warn(c, name, "--diff will refuse it: %s", why);
    }
}

static bool is_unchanged(const struct repository *r, const char *file, const char *text)
{
    __attribute__((cleanup(complaints_clear))) struct complaints ignored = {0};
    g_autoptr(Bytes) old = text ? repository_read(r, file, &ignored) : NULL;
    if (old && g_str_has_suffix(file, "/" KEEP_FILE)) /* The content of .gitkeep does not matter. */
        return true;
    return old && old->len == strlen(text) && strcmp(old->data, text) == 0;
}

/* These sets have absolute paths without links. */
struct changed_paths {
    GHashTable *files;       /* The save writes or removes these. */
    GHashTable *directories; /* These have such a file below them. */
};

/* Follows `path` from `directory` as the kernel does, and returns where it leads, which need not exist. Returns NULL if
 * the save changes a file on the way, or may remove a directory that the path enters and leaves again. */
static char *follow_path(const struct changed_paths *changed, const char *directory, const char *path, int *links_left)
{
    g_auto(GStrv) names = g_strsplit(path, "/", -1);
    char *reached = g_strdup(g_path_is_absolute(path) ? "/" : directory);
    bool has_entered = false;
    for (char **name = names; reached && *name; name++) {
        g_autofree char *parent = g_steal_pointer(&reached), *next = g_canonicalize_filename(*name, parent);
        g_autofree char *target = g_file_read_link(next, NULL);
        bool leaves = strcmp(*name, "..") == 0;
        if (g_hash_table_contains(changed->files, next) ||
                (leaves && has_entered && g_hash_table_contains(changed->directories, parent)))
            break;
        has_entered |= !leaves && strcmp(next, parent) != 0;
        reached = target && (*links_left)-- > 0 ? follow_path(changed, parent, target, links_left) : g_strdup(next);
    }
    return reached;
}

/* Adds the links whose content would change with the files in `changes`, so that they are replaced by their text in
 * `files`. Complains of such a link if it has no text, as with a link to a directory. */
static void add_affected_links(const struct repository *r, GHashTable *files, GHashTable *changes, struct complaints *c)
{
    g_autoptr(GHashTable) changed_files = text_set_new(), directories = text_set_new();
    g_autoptr(GPtrArray) names = text_sorted_keys(changes), links = text_sorted_keys(r->links);
    g_autofree char *top = realpath(r->directory, NULL);
    for (guint i = 0; top && i < names->len; i++) {
        g_autofree char *path = g_build_filename(top, names->pdata[i], NULL);
        g_hash_table_add(changed_files, g_strdup(path));
        for (char *slash; (slash = strrchr(path, '/')) > path + strlen(top); *slash = '\0')
            g_hash_table_add(directories, g_strndup(path, (size_t)(slash - path)));
    }
    for (guint i = 0; top && i < links->len; i++) {
        const char *link = links->pdata[i];
        int links_left = MAX_LINKS;
        g_autofree char *name = repository_name(r, link);
        g_autofree char *end = follow_path(&(struct changed_paths){changed_files, directories}, top, link, &links_left);
        if (end && !g_hash_table_contains(directories, end))
            continue;
        if (g_hash_table_contains(files, link))
            g_hash_table_insert(changes, g_strdup(link), g_hash_table_lookup(files, link));
        else
            complain(c, name, "--save would change what this link leads to. Replace the link with a copy");
    }
}

/* Complains of anything in the path of `file` that would stop the save halfway. A file in the place of a parent
 * directory is no obstacle if it is in `files`, because the save removes it first. */
static void check_path_is_usable(const struct repository *r, GHashTable *files, const char *file, struct complaints *c)
{
    for (const char *start = file, *end; *start; start = end + (*end == '/')) {
        end = strchrnul(start, '/');
        g_autofree char *part = g_strndup(file, (size_t)(end - file)), *name = repository_name(r, part);
        bool is_parent = *end == '/';
        struct stat st;
        if (end - start > NAME_MAX_BYTES)
            complain(c, name, "the name is too long for a file: list it in " IGNORE_FILE);
        if (lstat(name, &st) != 0 || (is_parent && g_hash_table_contains(files, part)))
            continue;
        if (is_parent && !S_ISDIR(st.st_mode))
            complain(c, NULL, "%s is %s, so the files below it cannot be saved", name,
                    S_ISLNK(st.st_mode) ? "a link" : "not a directory");
        else if (!is_parent && S_ISDIR(st.st_mode))
            complain(c, name, "a directory is in the way of this file");
    }
}

/* Returns a descriptor of the file's directory, or -errno. It creates what is missing, and follows no link. */
static int open_parent(const struct repository *r, const char *file)
{
    g_auto(GStrv) names = g_strsplit(file, "/", -1);
    int fd = open(r->directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int err = errno;
    for (char **name = names; fd >= 0 && name[1]; name++) {
        int parent = fd;
        bool exists = mkdirat(parent, *name, 0777) == 0 || errno == EEXIST;
        fd = exists ? openat(parent, *name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1;
        err = errno;
        close(parent);
    }
    return fd >= 0 ? fd : -err;
}

/* Replaces the file atomically, and returns 0 or an errno. A link is replaced too, and its target is left alone. */
static int replace_file(int parent, const char *name, const char *text)
{
    struct stat old;
    unlinkat(parent, TEMPORARY_FILE, 0);
    int fd = openat(parent, TEMPORARY_FILE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (fd < 0)
        return errno;
    if (fstatat(parent, name, &old, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(old.st_mode))
        fchmod(fd, old.st_mode & 0777);
    int err = dprintf(fd, "%s", text) < 0 ? errno : 0;
    if (close(fd) != 0 && err == 0)
        err = errno;
    if (err == 0 && renameat(parent, TEMPORARY_FILE, parent, name) != 0)
        err = errno;
    if (err != 0)
        unlinkat(parent, TEMPORARY_FILE, 0);
    return err;
}

/* Writes the file, or removes it if `text` is NULL. Returns 0 or an errno. */
static int change_file(const struct repository *r, const char *file, const char *text, int unlink_flags)
{
    g_autofree char *name = g_path_get_basename(file);
    int parent = open_parent(r, file), err = 0;
    if (parent < 0)
        return -parent;
    if (text)
        err = replace_file(parent, name, text);
    else if (unlinkat(parent, name, unlink_flags) != 0 && errno != ENOENT)
        err = errno;
    close(parent);
    return err;
}

/* Removes the directories that have become empty, so that equal clusters always give equal repositories. */
static void remove_empty_parents(const struct repository *r, const char *file)
{
    g_autofree char *parent = g_path_get_dirname(file);
    if (strcmp(parent, ACCESS_DIRECTORY) != 0 && change_file(r, parent, NULL, AT_REMOVEDIR) == 0)
        remove_empty_parents(r, parent);
}

static void change_files(const struct repository *r, GHashTable *files, struct complaints *c)
{
    g_autoptr(GPtrArray) sorted = text_sorted_keys(files);
    for (guint i = 0; i < sorted->len; i++)
        check_path_is_usable(r, files, sorted->pdata[i], c);
    if (c->errors == 0 && g_mkdir_with_parents(r->directory, 0777) != 0)
        complain(c, r->directory, "%s", g_strerror(errno));
    for (guint i = 0; c->errors == 0 && i < sorted->len; i++) {
        const char *file = sorted->pdata[i], *text = g_hash_table_lookup(files, file);
        g_autofree char *name = repository_name(r, file);
        if (text && g_file_test(name, G_FILE_TEST_IS_SYMLINK))
            complaints_warn(c, name, "the link is replaced by a file, because its target differs from the cluster");
        int err = change_file(r, file, text, 0);
        if (err != 0)
            complain(c, name, "%s%s", g_strerror(err), i > 0 ? ". Only a part of the cluster was saved" : "");
        else if (!text)
            remove_empty_parents(r, file);
    }
}

/* Drops the overrides that Kafka lists without a value, as Kafka 4 does with the keys that it has removed. No cluster
 * would accept their placeholder. */
static void drop_hidden_overrides(GHashTable *definitions, struct complaints *c)
{
    g_autoptr(GPtrArray) paths = text_sorted_keys(definitions);
    for (guint i = 0; i < paths->len; i++) {
        const struct definition *d = g_hash_table_lookup(definitions, paths->pdata[i]);
        g_autoptr(GPtrArray) keys = d->type == DEFINES_TOPIC ? text_sorted_keys(d->config) : NULL;
        for (guint k = 0; keys && k < keys->len; k++) {
            if (strcmp(g_hash_table_lookup(d->config, keys->pdata[k]), HIDDEN_VALUE) != 0)
                continue;
            complaints_warn(c, d->label,
                    "Kafka lists %s without a value, so it is left out. --diff will offer to remove it",
                    text_clip(keys->pdata[k]));
            g_hash_table_remove(d->config, keys->pdata[k]);
        }
    }
}

void repository_save(const struct admin *a, const struct repository *r, struct complaints *c)
{
    __attribute__((cleanup(complaints_clear))) struct complaints of_old_file = {0};
    g_autoptr(GHashTable) named = repository_parse_topics(r, &of_old_file);
    const struct comparison_scope scope = {.admin = a, .repository = r, .wanted = named, .saves = true};
    g_autoptr(GHashTable) current = current_read(&scope, c);
    if (c->errors == 0 && current_warn_of_hidden(&scope, c) && of_old_file.errors > 0) {
        g_autoptr(GPtrArray) lines = complaints_take(&of_old_file);
        complain(c, NULL, "%s. It may name hidden topics, so repair or remove it", (char *)lines->pdata[0]);
    }
    if (c->errors > 0)
        return;
    drop_hidden_overrides(current, c);
    g_autoptr(GHashTable) files = render_files(&a->dialect, current);
    add_removals(a->mirror, r, files, c);
    g_autoptr(GHashTable) changes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    GHashTableIter it;
    gpointer file, text;
    g_hash_table_iter_init(&it, files);
    while (g_hash_table_iter_next(&it, &file, &text))
        if (!is_unchanged(r, file, text))
            g_hash_table_insert(changes, g_strdup(file), text);
    add_affected_links(r, files, changes, c);
    change_files(r, changes, c);
}
