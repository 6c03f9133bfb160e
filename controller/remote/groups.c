/* `.state/groups` and `.state/topics/T/groups`: the stages that each file needs. */
#include <errno.h>
#include <string.h>
#include "controller/remote/group_query.h"
#include "fs/tree/path.h"

static const struct group_file {
    const char *name;
    bool needs_offsets;
    char *(*text)(const struct group *g);
} files[] = {
        {"lag", true, group_lag_text},
        {"members", false, group_members_text},
        {"offsets", true, group_offsets_text},
        {"state", false, group_state_text},
};

struct file_query {
    struct group_query base;       /* first */
    const char *name;              /* of the group's or the topic's directory */
    const struct group_file *file; /* NULL: the group's directory */
    bool recalled, retried;
};

/* Starts again, once, if the failure may come from a change since the groups were listed. */
static bool retry(struct file_query *f, query_step *listed)
{
    int err = f->base.query.error.err;
    if (f->retried || !(err == EBUSY || (err == ETIMEDOUT && f->recalled)))
        return false;
    f->retried = true;
    f->base.query.error = (struct query_error){0};
    groups_list(&f->base, listed);
    return true;
}

/* ---- .state/groups/G ---- */

static void select_group(struct query *q);

static void answer_file(struct query *q)
{
    struct file_query *f = (struct file_query *)q;
    struct state_content content = {0};
    if (retry(f, select_group))
        return;
    if (q->error.err == 0)
        state_file(&content, f->file->text(f->base.groups.items));
    query_finish(q, &content);
}

static void fetch_end_offsets(struct query *q)
{
    groups_fetch_end_offsets((struct group_query *)q, answer_file);
}

/* After the offsets, so that it shows that the group still existed then. */
static void describe_group(struct query *q)
{
    groups_describe((struct group_query *)q, fetch_end_offsets);
}

static void read_group(struct file_query *f)
{
    struct state_content content = {.kind = STATE_FILE};
    if (!f->file) {
        state_directory(&content, NULL, STATE_FILE);
        for (size_t k = 0; k < G_N_ELEMENTS(files); k++)
            g_ptr_array_add(content.names, g_strdup(files[k].name));
    }
    if (!f->file || f->base.query.asker->query != STATE_READ)
        query_finish(&f->base.query, &content);
    else if (f->file->needs_offsets)
        groups_fetch_offsets(&f->base, describe_group);
    else
        groups_describe(&f->base, answer_file);
}

/* An incomplete list can show that a group exists, but not that it is absent. */
static void select_group(struct query *q)
{
    struct file_query *f = (struct file_query *)q;
    WIRE_FOREACH (group, f->base.groups) {
        if (strcmp(group->name, f->name) == 0) {
            f->base.groups = (typeof(f->base.groups)){.items = group, .n = 1};
            q->error = (struct query_error){0};
            read_group(f);
            return;
        }
    }
    query_fail(q, ENOENT, "no such group");
    query_finish(q, NULL);
}

static void answer_names(struct query *q)
{
    struct state_content content = {0};
    state_directory(&content, NULL, STATE_DIRECTORY);
    WIRE_FOREACH (group, ((struct group_query *)q)->groups) {
        g_ptr_array_add(content.names, g_strdup(group->name));
    }
    query_finish(q, &content);
}

void groups_ask(struct remote *r, struct state_question *asker)
{
    g_autofree char *name = path_component(asker->path, 2);
    size_t depth = path_depth(asker->path);
    const struct group_file *file = NULL;
    for (size_t k = 0; depth == 4 && k < G_N_ELEMENTS(files); k++)
        if (strcmp(files[k].name, path_name(asker->path)) == 0)
            file = &files[k];
    if (depth > 3 && !file) {
        state_answer_error(asker, ENOENT);
    } else if (name) {
        struct file_query *f = query_new(r, asker, sizeof *f);
        f->name = query_format(&f->base.query, "%s", name);
        f->file = file;
        f->recalled = groups_recall(&f->base, name);
        if (f->recalled)
            read_group(f);
        else
            groups_list(&f->base, select_group);
    } else if (state_wants_content(asker, STATE_DIRECTORY)) {
        groups_list(query_new(r, asker, sizeof(struct group_query)), answer_names);
    }
}

/* ---- .state/topics/T/groups ---- */

static void fetch_all_offsets(struct query *q);

static void answer_users(struct query *q)
{
    struct file_query *f = (struct file_query *)q;
    if (retry(f, fetch_all_offsets))
        return;
    struct state_content content = {0};
    GString *text = g_string_new(NULL);
    WIRE_FOREACH (group, f->base.groups) {
        if (group_uses_topic(group, f->name))
            g_string_append_printf(text, "%s\n", group->name);
        else if (group->assignments_hidden && group->offsets.n == 0)
            query_fail(q, EBUSY,
                    "group %s is rebalancing and has no committed offsets, so its topics are unknown; try again",
                    group->name);
    }
    state_file(&content, g_string_free(text, FALSE));
    query_finish(q, &content);
}

static void describe_all(struct query *q)
{
    groups_describe((struct group_query *)q, answer_users);
}

static void fetch_all_offsets(struct query *q)
{
    groups_fetch_offsets((struct group_query *)q, describe_all);
}

/* The offsets of a topic that the user may not describe would be missing without an error. */
static void check_topic(struct query *q)
{
    if (query_topic(q))
        groups_list((struct group_query *)q, fetch_all_offsets);
    else
        query_finish(q, NULL);
}

void topic_groups_read(struct remote *r, struct state_question *asker, const char *topic)
{
    struct file_query *f = query_new(r, asker, sizeof *f);
    f->name = query_format(&f->base.query, "%s", topic);
    query_topic_metadata(&f->base.query, f->name, check_topic);
}
