#include "controller/diagnosis/check/node.h"

void look_at_node(struct check *c, const char *path, const struct rule *rules, size_t n)
{
    struct node node = {0};
    struct look l;
    node.exists = check_get(c, path, &node.data, &node.stat);
    if (!node.exists && (check_is_unreadable(c, path) || c->incomplete || !c->has_run))
        return;
    document_read(&node.doc, node.data);
    look_init(&l, c, path, &node);
    look_at(&l, rules, n);
    look_clear(&l);
    document_clear(&node.doc);
    bytes_unref(node.data);
}

int64_t node_number(const struct node *n, const char *key, int64_t fallback)
{
    int64_t value;
    return json_integer(document_get(&n->doc, key), INT64_MIN, INT64_MAX, &value) ? value : fallback;
}

bool node_is_missing(struct look *l)
{
    return !((const struct node *)l->thing)->exists;
}

bool node_is_null(struct look *l)
{
    return ((const struct node *)l->thing)->doc.shape == SHAPE_NULL;
}
