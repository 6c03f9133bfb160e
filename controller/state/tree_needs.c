#include "controller/state/tree_needs.h"

#include <fnmatch.h>
#include "fs/tree/path.h"

#define WITH_CONFIGS (SCOPE_TOPICS | SCOPE_TOPIC_CONFIGS | SCOPE_BROKER_CONFIGS)

/* The first pattern that matches the path or a directory above it counts. Any other path needs everything.
 * tests/e2e/cat.bats compares each file with that of a mount. */
static const struct {
    const char *pattern;
    unsigned parts;
    bool needs_its_topic;
} needs[] = {
        {"/.state/README", .parts = SCOPE_OFFSETS_TOPIC},
        {"/.state/bootstrap", .parts = SCOPE_OFFSETS_TOPIC},
        {"/.state/groups", .parts = SCOPE_OFFSETS_TOPIC},
        {"/.state/topics/*/groups", .parts = SCOPE_OFFSETS_TOPIC, .needs_its_topic = true},
        {"/.state/topics/*", .needs_its_topic = true},
        {"/.state/topics", .parts = SCOPE_TOPICS},
        {"/.state/tables/acls", .parts = SCOPE_ACLS},
        {"/.state/tables", .parts = SCOPE_TOPICS},
        {"/.state/controller", .parts = SCOPE_TOPICS},
        {"/.state/partitions/*_min_isr", .parts = WITH_CONFIGS},
        {"/.state/partitions", .parts = SCOPE_TOPICS},
        {"/.state/plans", .parts = WITH_CONFIGS},
        {"/.state/brokers/*/safe_to_stop", .parts = WITH_CONFIGS},
        {"/.state/brokers/*/state", .parts = SCOPE_TOPICS},
        {"/.state/brokers/*/*log*", .parts = SCOPE_TOPICS},
        {"/.state/brokers/*/metadata", .parts = SCOPE_TOPICS},
        {"/.state/brokers/*/config*/topics", .parts = SCOPE_TOPICS},
};

void state_add_tree_needs(struct scope *scope, const char *path)
{
    for (size_t i = 0; i < G_N_ELEMENTS(needs); i++) {
        if (fnmatch(needs[i].pattern, path, FNM_PATHNAME | FNM_LEADING_DIR) != 0)
            continue;
        g_autofree char *topic = path_component(path, 2);
        scope->parts |= needs[i].parts;
        if (needs[i].needs_its_topic)
            scope_add_topic(scope, topic);
        return;
    }
    scope->parts = SCOPE_ALL;
}
