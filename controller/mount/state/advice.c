#include "controller/mount/state/advice.h"

#include <string.h>
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define DELETE_GROUP "To delete the group: rmdir .state/groups/{}"
#define SET_OFFSET "To set an offset: echo TOPIC PARTITION POSITION >> .state/groups/{}/offsets"
#define MOVE "To move replicas, write admin/reassign_partitions"

/* The first row that matches, and has a text, counts. A pattern also matches all that is below it. {} stands for the
 * topic, group or broker in the path. */
static const struct advice {
    const char *pattern;
    const char *to_remove, *to_change;
} advice[] = {
        {"/.state/admin/throttle", "To lift the throttle: echo none > .state/admin/throttle",
                "To set the throttle: echo 50M > .state/admin/throttle"},
        {"/.state/admin/max_moves", "To lift the limit: echo none > .state/admin/max_moves",
                "To set the limit: echo 2 > .state/admin/max_moves"},
        {"/.state/admin/topics", "To apply a file, use cp: cp FILE .state/admin/topics",
                "To apply a file, mount with -i or -o write: cp FILE .state/admin/topics"},
        {"/.state/groups/*",
                "To delete an offset: echo TOPIC PARTITION none >> .state/groups/{}/offsets. " DELETE_GROUP, NULL},
        {"/.state/groups/*/*", NULL, SET_OFFSET},
        {"/.state/groups", "To delete a group: rmdir .state/groups/NAME",
                "To create a group: mkdir .state/groups/NAME"},
        {"/.state/topics/*/*/assignment", NULL, MOVE},
        {"/.state/topics/*/*/replicas", NULL, MOVE},
        {"/.state/topics/*/offsets", "To delete messages, write .state/admin/delete_records", NULL},
        {"/.state/topics/*/*", MOVE ". Whole topics are deleted in admin/delete_topics", NULL},
        {"/.state/topics/*", "To delete the topic with its data: mkdir admin/delete_topics/{}", NULL},
        {"/.state/topics", NULL, "Topics are created in brokers/topics, and configured in config/topics"},
        {"/.state/brokers/*/config", "To remove a setting, edit its file in config/",
                "To change a setting, edit its file in config/"},
        {"/.state/brokers/*",
                "To unregister a fenced broker, use a kafka:// mount of its KRaft cluster: rmdir .state/brokers/{}",
                NULL},
        {"/.state/plans", NULL, "To edit a plan, copy it out of the mount"},
        {"/.state/held", "To discard a held write: rm .state/held/ID",
                "To apply a held write: echo ID > .state/confirm"},
        {"/.state/faults", "To remove all faults: echo none > .state/faults", NULL},
        {"/.state/requests", "The log drops its oldest lines by itself", "The log drops its oldest lines by itself"},
        {"/.state/errors", "The log drops its oldest lines by itself", "The log drops its oldest lines by itself"},
        {"/.state/events", "The log drops its oldest lines by itself", "The log drops its oldest lines by itself"},
};

static bool is_at_or_below(const char *path, const char *pattern)
{
    g_autofree char *top = g_strdup(path);
    for (size_t depth = path_depth(path); depth > path_depth(pattern); depth--)
        *strrchr(top, '/') = '\0';
    return path_matches(top, pattern);
}

static const char *find_advice(const char *path, bool removes)
{
    for (const struct advice *a = advice; a < advice + G_N_ELEMENTS(advice); a++) {
        const char *text = removes ? a->to_remove : a->to_change;
        if (text && is_at_or_below(path, a->pattern))
            return text;
    }
    return "See .state/README for the files that can be written";
}

static const char *cause(enum request_type type)
{
    switch (type) {
    case REQ_UNLINK:
    case REQ_RMDIR:
        return "this is a view of the cluster, and cannot be removed";
    case REQ_RENAME:
        return "nothing in .state can be renamed or replaced: write with > or >>";
    case REQ_MKDIR:
        return "no directory can be created here";
    case REQ_CREATE:
        return "there is no such file, and none can be created in .state, not even the temporary one of sed -i";
    default:
        return "this file is read-only";
    }
}

char *state_why_fixed(const char *path, enum request_type type)
{
    g_autofree char *name = path_component(path, 2), *word = text_shell_word(name ? name : "NAME");
    g_auto(GStrv) pieces = g_strsplit(find_advice(path, type == REQ_UNLINK || type == REQ_RMDIR), "{}", -1);
    g_autofree char *instead = g_strjoinv(word, pieces);
    return g_strconcat(cause(type), ". ", instead, NULL);
}
