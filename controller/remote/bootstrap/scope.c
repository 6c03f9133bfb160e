#include "controller/remote/bootstrap/scope.h"

#include <string.h>
#include "controller/remote/bootstrap/reader.h"
#include "controller/kafka/znodes.h"
#include "fs/tree/path.h"

/* Each single topic costs two requests, so beyond this number all topics are read together. */
enum { MAX_SINGLE_TOPICS = 50 };

/* The first that matches counts. Any other path needs everything. */
static const struct {
    const char *top;
    unsigned parts;
} subtrees[] = {
        {"/admin", SCOPE_TOPICS},
        {"/brokers", SCOPE_TOPICS},
        {"/cluster", SCOPE_TOPICS},
        {"/controller", SCOPE_TOPICS},
        {"/controller_epoch", SCOPE_TOPICS},
        {"/feature", SCOPE_TOPICS},
        {"/kraft", SCOPE_TOPICS},
        {PART_TOPIC_CONFIGS, SCOPE_TOPICS | SCOPE_TOPIC_CONFIGS},
        {"/config/brokers", SCOPE_TOPICS | SCOPE_BROKER_CONFIGS},
        {"/config/groups", SCOPE_LISTED_CONFIGS},
        {"/config/client-metrics", SCOPE_LISTED_CONFIGS},
        {"/config/users", SCOPE_QUOTAS},
        {"/config/clients", SCOPE_QUOTAS},
        {"/config/ips", SCOPE_QUOTAS},
        {"/kafka-acl", SCOPE_ACLS},
        {"/kafka-acl-extended", SCOPE_ACLS},
};

/* False: all topics must be read. A name with a leading dot may be one of the mount's own, such as `.data`. */
static bool add_single(struct scope *s, const char *parent, const char *name)
{
    if (!name || *name == '.' || topic_name_why_bad(name))
        return false;
    g_autofree char *path = path_join(parent, name);
    if (!s->topics)
        s->topics = g_ptr_array_new_with_free_func(g_free);
    if (g_ptr_array_find_with_equal_func(s->topics, path, g_str_equal, NULL))
        return true;
    if (s->topics->len == MAX_SINGLE_TOPICS)
        return false;
    g_ptr_array_add(s->topics, g_steal_pointer(&path));
    return true;
}

void scope_add_topic(struct scope *s, const char *name)
{
    if (!add_single(s, PART_TOPICS, name))
        s->parts |= SCOPE_TOPICS;
}

void scope_add_path(struct scope *s, const char *path)
{
    g_autofree char *name = path_component(path, 2);
    if (strcmp(path, PART_TOPICS) == 0) {
        s->parts |= SCOPE_TOPIC_NAMES;
        return;
    }
    if (path_is_under(path, PART_TOPICS) && add_single(s, PART_TOPICS, name))
        return;
    if (path_is_under(path, PART_TOPIC_CONFIGS) && add_single(s, PART_TOPIC_CONFIGS, name))
        return;
    for (size_t i = 0; i < G_N_ELEMENTS(subtrees); i++) {
        if (path_is_under(path, subtrees[i].top)) {
            s->parts |= subtrees[i].parts;
            return;
        }
    }
    s->parts = SCOPE_ALL;
}

void scope_clear(struct scope *s)
{
    g_clear_pointer(&s->topics, g_ptr_array_unref);
}
