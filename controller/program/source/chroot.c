#include "controller/program/source/chroot.h"

#include <glib.h>
#include <string.h>
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define IDS "/brokers/ids"
enum { MAX_NAMED = 10 };

struct held_node {
    char *path;
    struct bytes *data;
    struct zstat stat;
};

struct chroot_filter {
    node_visitor *visit;
    void *arg;
    bool asked;          /* the caller named the root */
    const char *root;    /* NULL: not known yet */
    GArray *held;        /* struct held_node, until it is */
    GPtrArray *clusters; /* char *: each path with brokers/ids, and "/" if /brokers exists */
    GPtrArray *top;      /* char *: children of `root` or "/" */
    bool exists, has_brokers;
    bool in_use; /* it has a broker or a topic: a tool that was run without the chroot leaves an empty /brokers */
};

static void clear_held(void *p)
{
    struct held_node *n = p;
    g_free(n->path);
    bytes_unref(n->data);
}

struct chroot_filter *chroot_filter_new(const char *chroot, node_visitor *visit, void *arg)
{
    struct chroot_filter *f = g_new(struct chroot_filter, 1);
    *f = (struct chroot_filter){.visit = visit,
            .arg = arg,
            .asked = chroot && *chroot,
            .root = chroot && !*chroot ? "/" : chroot,
            .held = g_array_new(FALSE, FALSE, sizeof(struct held_node)),
            .clusters = g_ptr_array_new_with_free_func(g_free),
            .top = g_ptr_array_new_with_free_func(g_free)};
    g_array_set_clear_func(f->held, clear_held);
    return f;
}

void chroot_filter_free(struct chroot_filter *f)
{
    g_array_unref(f->held);
    g_ptr_array_unref(f->clusters);
    g_ptr_array_unref(f->top);
    g_free(f);
}

static void pass_on(struct chroot_filter *f, const char *path, struct bytes *data, const struct zstat *stat)
{
    if (!path_is_under(path, f->root))
        return;
    path += f->root[1] ? strlen(f->root) : 0;
    f->exists = true;
    f->has_brokers |= strcmp(path, "/brokers") == 0;
    f->in_use = f->in_use || path_child_of(path, IDS) || path_child_of(path, "/brokers/topics");
    if (!f->has_brokers && *path && path_depth(path) == 1 && strcmp(path, "/zookeeper") != 0)
        g_ptr_array_add(f->top, g_strdup(path));
    f->visit(f->arg, *path ? path : "/", data, stat);
}

static void choose(struct chroot_filter *f, const char *root)
{
    f->root = root;
    for (guint i = 0; i < f->held->len; i++) {
        const struct held_node *n = &g_array_index(f->held, struct held_node, i);
        pass_on(f, n->path, n->data, &n->stat);
    }
    g_array_set_size(f->held, 0);
}

void chroot_filter_add(void *filter, const char *path, struct bytes *data, const struct zstat *stat)
{
    struct chroot_filter *f = filter;
    if (strcmp(path, "/brokers") == 0) {
        g_ptr_array_add(f->clusters, g_strdup("/"));
        if (!f->root)
            choose(f, "/");
    } else if (g_str_has_suffix(path, IDS) && strcmp(path, IDS) != 0 &&
               !g_str_has_suffix(path, "/consumers" IDS) /* a consumer group named brokers */) {
        g_ptr_array_add(f->clusters, g_strndup(path, strlen(path) - strlen(IDS)));
    }
    if (f->root) {
        pass_on(f, path, data, stat);
    } else {
        struct held_node n = {g_strdup(path), bytes_ref(data), *stat};
        g_array_append_val(f->held, n);
    }
}

static char *list_paths(GPtrArray *paths)
{
    GString *out = g_string_new(NULL);
    g_ptr_array_sort(paths, text_compare);
    for (guint i = 0; i < MIN(paths->len, MAX_NAMED); i++) {
        g_autofree char *word = text_shell_word(paths->pdata[i]);
        g_string_append_printf(out, "%s%s", i > 0 ? " " : "", word);
    }
    if (paths->len > MAX_NAMED)
        g_string_append_printf(out, " and %u more", paths->len - MAX_NAMED);
    return g_string_free(out, FALSE);
}

static enum chroot_result explain_missing(struct chroot_filter *f, const char *clusters, char **ret_text)
{
    g_autofree char *top = list_paths(f->top);
    if (!f->exists) {
        *ret_text = g_strdup_printf(
                "the chroot %s does not exist%s%s", f->root, *clusters ? "; Kafka's nodes are below " : "", clusters);
        return CHROOT_ABSENT;
    }
    *ret_text = g_strdup_printf("found no Kafka cluster%s%s: there is no /brokers, %s%s%s%s", f->root[1] ? " at " : "",
            f->root[1] ? f->root : "", *top ? "only " : "and no other data", top,
            *clusters ? "; Kafka's nodes are below " : "", clusters);
    return *clusters ? CHROOT_OTHER : *top ? CHROOT_FOREIGN : CHROOT_EMPTY;
}

enum chroot_result chroot_filter_finish(struct chroot_filter *f, char **ret_text)
{
    if (!f->root)
        choose(f, f->clusters->len == 1 ? f->clusters->pdata[0] : "/");
    g_autofree char *clusters = list_paths(f->clusters);
    bool several = !f->asked && f->clusters->len > 1;
    *ret_text = NULL;
    if (several && !f->in_use) {
        *ret_text = g_strdup_printf("found several Kafka clusters (%s): select one with --chroot=PATH", clusters);
        return CHROOT_OTHER;
    }
    if (!f->has_brokers)
        return explain_missing(f, clusters, ret_text);
    if (several)
        *ret_text = g_strdup_printf(
                "found several Kafka clusters (%s): using the one at /; --chroot=PATH selects another", clusters);
    else if (!f->asked && f->root[1])
        *ret_text = g_strdup_printf("Kafka's nodes are below %s, which is shown as the root", f->root);
    return f->in_use ? CHROOT_CLUSTER : CHROOT_UNUSED;
}
