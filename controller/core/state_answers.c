/* The controller's part of `.state`: controller/{broker,epoch,queue}, topics/..., partitions/..., metrics.
 * Answered from memory, between two events. */
#include "controller/core/deletion.h"
#include "controller/core/nodes.h"
#include "controller/core/state_answers.h"
#include "fs/tree/path.h"
#include "fs/tree/state_question.h"

/* What a virtual path names. */
struct place {
    enum {
        NOWHERE,
        CONTROLLER,
        BROKER,
        EPOCH,
        QUEUE,
        METRICS,
        TOPICS,
        TOPIC,
        DELETION,
        PARTITION,
        STATE,
        ASSIGNMENT,
        ADDING,
        REMOVING,
        REPLICAS,
        REPLICA,
        LISTS,
        LIST,
    } what;
    const char *name;      /* topic; it may be one that is only queued for deletion */
    const struct topic *t; /* NULL then */
    const struct partition *p;
    int32_t broker;
    int list; /* in partition_lists */
};

static int find_name(const char *const *names, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++) {
        if (strcmp(names[i], name) == 0) {
            return (int)i;
        }
    }
    return -1;
}

static const char *const controller_files[] = {"broker", "epoch", "queue"};
static const char *const partition_files[] = {"state", "assignment", "adding", "removing", "replicas"};

static void find_in_partition(char **parts, guint n, struct place *at)
{
    at->what = PARTITION;
    if (n > 0) {
        int i = find_name(partition_files, G_N_ELEMENTS(partition_files), parts[0]);
        at->what = i < 0 ? NOWHERE : STATE + (unsigned)i;
    }
    if (n > 1) {
        bool found = at->what == REPLICAS && n == 2 && path_number(parts[1], &at->broker) &&
                     replica_get_state(at->p, at->broker) != REPLICA_NON_EXISTENT;
        at->what = found ? REPLICA : NOWHERE;
    }
}

/* `parts`: what follows "topics". */
static void find_in_topics(const struct controller *c, char **parts, guint n, struct place *at)
{
    int32_t id;
    at->what = TOPICS;
    if (n == 0) {
        return;
    }
    at->name = parts[0];
    at->t = context_topic(&c->ctx, parts[0]);
    if (!at->t && !g_hash_table_contains(c->ctx.deletions, parts[0])) {
        at->what = NOWHERE;
    } else if (n == 1) {
        at->what = TOPIC;
    } else if (strcmp(parts[1], "deletion") == 0) {
        at->what = n == 2 ? DELETION : NOWHERE;
    } else if (at->t && path_number(parts[1], &id) && (at->p = topic_partition(at->t, id))) {
        find_in_partition(parts + 2, n - 2, at);
    } else {
        at->what = NOWHERE;
    }
}

/* `parts`: of the path, without "" and ".state". */
static struct place find_place(const struct controller *c, char **parts, guint n)
{
    struct place at = {.what = NOWHERE};
    if (n == 0) {
        return at;
    }
    if (strcmp(parts[0], "topics") == 0) {
        find_in_topics(c, parts + 1, n - 1, &at);
    } else if (strcmp(parts[0], "metrics") == 0 && n == 1) {
        at.what = METRICS;
    } else if (strcmp(parts[0], "partitions") == 0 && n == 1) {
        at.what = LISTS;
    } else if (strcmp(parts[0], "partitions") == 0 && n == 2) {
        at.list = find_name(partition_lists, g_strv_length((char **)(uintptr_t)partition_lists), parts[1]);
        at.what = at.list < 0 ? NOWHERE : LIST;
    } else if (strcmp(parts[0], "controller") == 0 && n == 1) {
        at.what = CONTROLLER;
    } else if (strcmp(parts[0], "controller") == 0 && n == 2) {
        int i = find_name(controller_files, G_N_ELEMENTS(controller_files), parts[1]);
        at.what = i < 0 ? NOWHERE : BROKER + (unsigned)i;
    }
    return at;
}

/* ---- answers ---- */

static bool is_directory(const struct place *at)
{
    return at->what == CONTROLLER || at->what == TOPICS || at->what == TOPIC || at->what == PARTITION ||
           at->what == REPLICAS || at->what == LISTS;
}

/* Entries under construction; names are kept alive by `owned`. */
struct listing {
    GArray *entries;
    GPtrArray *owned;
};

static void add_entry(struct listing *l, const char *name, enum state_kind kind)
{
    struct state_entry e = {name, kind};
    g_array_append_val(l->entries, e);
}

static void add_number(struct listing *l, int32_t number, enum state_kind kind)
{
    char *name = g_strdup_printf("%d", number);
    g_ptr_array_add(l->owned, name);
    add_entry(l, name, kind);
}

static void list_topics(const struct controller *c, struct listing *l)
{
    GHashTableIter it;
    gpointer name;
    g_hash_table_iter_init(&it, c->ctx.topics);
    while (g_hash_table_iter_next(&it, &name, NULL)) {
        add_entry(l, name, STATE_DIRECTORY);
    }
    g_hash_table_iter_init(&it, c->ctx.deletions);
    while (g_hash_table_iter_next(&it, &name, NULL)) {
        if (!context_topic(&c->ctx, name)) {
            add_entry(l, name, STATE_DIRECTORY);
        }
    }
}

static void list_place(const struct controller *c, const struct place *at, struct listing *l)
{
    if (at->what == CONTROLLER) {
        for (size_t i = 0; i < G_N_ELEMENTS(controller_files); i++) {
            add_entry(l, controller_files[i], STATE_FILE);
        }
    } else if (at->what == LISTS) {
        for (size_t i = 0; partition_lists[i]; i++) {
            add_entry(l, partition_lists[i], STATE_FILE);
        }
    } else if (at->what == TOPICS) {
        list_topics(c, l);
    } else if (at->what == TOPIC) {
        add_entry(l, "deletion", STATE_FILE);
        for (guint i = 0; at->t && i < at->t->partitions->len; i++) {
            add_number(l, ((const struct partition *)at->t->partitions->pdata[i])->id, STATE_DIRECTORY);
        }
    } else if (at->what == PARTITION) {
        for (size_t i = 0; i < G_N_ELEMENTS(partition_files); i++) {
            bool directory = strcmp(partition_files[i], "replicas") == 0;
            add_entry(l, partition_files[i], directory ? STATE_DIRECTORY : STATE_FILE);
        }
    } else {
        for (uint32_t i = 0; i < at->p->n_states; i++) {
            add_number(l, at->p->states[i].broker, STATE_FILE);
        }
    }
}

static void answer_list(const struct controller *c, const struct place *at, struct state_question *q)
{
    struct listing l = {
            .entries = g_array_new(FALSE, FALSE, sizeof(struct state_entry)),
            .owned = g_ptr_array_new_with_free_func(g_free),
    };
    list_place(c, at, &l);
    state_answer_list(q, (const struct state_entry *)(const void *)l.entries->data, l.entries->len);
    g_array_unref(l.entries);
    g_ptr_array_unref(l.owned);
}

static void append_lines(GString *out, const struct broker_ids *ids)
{
    for (uint32_t i = 0; i < ids->n; i++) {
        g_string_append_printf(out, "%d\n", ids->id[i]);
    }
}

/* 0 or an errno. */
static int append_content(struct controller *c, const struct place *at, GString *out)
{
    g_autofree char *text = NULL;
    switch (at->what) {
    case BROKER:
        g_string_append_printf(out, "%d\n", c->broker_id);
        break;
    case EPOCH:
        g_string_append_printf(out, "%d\n", c->epoch);
        break;
    case METRICS:
        metrics_append(c, out);
        break;
    case DELETION:
        text = deletion_text(c, at->name);
        g_string_append_printf(out, "%s\n", text);
        break;
    case STATE:
        g_string_append_printf(out, "%s\n", partition_status_name(at->p->status));
        break;
    case ASSIGNMENT:
        append_broker_ids(out, at->p->replicas);
        g_string_append_c(out, '\n');
        break;
    case ADDING:
        append_lines(out, at->p->adding);
        break;
    case REMOVING:
        append_lines(out, at->p->removing);
        break;
    case REPLICA:
        g_string_append_printf(out, "%s\n", replica_state_name(replica_get_state(at->p, at->broker)));
        break;
    case LIST:
        return partition_list_append(c, at->list, out);
    default: /* QUEUE: the thread knows what waits (controller_thread.c) */
        break;
    }
    return 0;
}

/* Would the answer rest on a node that an ACL hides? */
static bool is_denied(struct controller *c, const struct place *at)
{
    g_autofree char *topic = at->name && path_valid_name(at->name) ? topic_path(at->name) : NULL;
    g_autofree char *state = at->p ? partition_state_path(at->p) : NULL;
    switch (at->what) {
    case BROKER:
        return node_is_denied(c, "/controller");
    case EPOCH:
        return node_is_denied(c, "/controller") || node_is_denied(c, "/controller_epoch");
    case TOPICS:
        return node_is_denied(c, "/brokers/topics");
    case TOPIC:
    case NOWHERE:
        return topic && node_is_denied(c, topic);
    case DELETION:
        return node_is_denied(c, "/admin/delete_topics") ||
               (g_hash_table_contains(c->ctx.deletions, at->name) && brokers_are_denied(c));
    case STATE:
    case REPLICA:
        return node_is_denied(c, state) || brokers_are_denied(c);
    default:
        return false;
    }
}

void controller_state_ask(struct controller *c, struct state_question *q)
{
    g_auto(GStrv) parts = g_strsplit(q->path, "/", -1);
    guint n = g_strv_length(parts);
    struct place at = find_place(c, parts + MIN(n, 2u), n > 2 ? n - 2 : 0);
    if (!c->active && (at.what == NOWHERE || q->query != STATE_LOOKUP) && is_denied(c, &at)) {
        state_answer_error(q, EACCES);
    } else if (at.what == NOWHERE) {
        state_answer_error(q, ENOENT);
    } else if (state_wants_content(q, is_directory(&at) ? STATE_DIRECTORY : STATE_FILE)) {
        if (is_directory(&at)) {
            answer_list(c, &at, q);
        } else {
            g_autoptr(GString) out = g_string_new(NULL);
            int err = append_content(c, &at, out);
            if (err != 0) {
                state_answer_error(q, err);
            } else {
                state_answer_bytes(q, out->str, out->len);
            }
        }
    }
}
