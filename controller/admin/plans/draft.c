/* Creates a draft, and turns it into the JSON that the user reads. */
#include "controller/kafka/dialect.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/plans/plans.h"

struct draft draft_new(struct mirror *tree)
{
    return (struct draft){.tree = tree,
            .space = space_new(),
            .entries = reassignment_list_new(),
            .warnings = g_ptr_array_new_with_free_func(g_free)};
}

void draft_clear(struct draft *d)
{
    space_free(d->space);
    g_array_unref(d->entries);
    g_ptr_array_unref(d->warnings);
    g_free(d->why);
}

void draft_warn(struct draft *d, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_ptr_array_add(d->warnings, g_strdup_vprintf(fmt, args));
    va_end(args);
}

/* Returns how many of the first entries fit in a znode. An entry has exactly one closing brace, at its end. */
static guint count_fitting(const struct draft *d, const struct bytes *json)
{
    if (json->len < ZNODE_MAX_DATA)
        return d->entries->len;
    guint n = 0;
    for (size_t i = 0; i < ZNODE_MAX_DATA - sizeof("]}"); i++)
        n += json->data[i] == '}';
    return n;
}

char *draft_text(struct draft *d, bool election)
{
    g_autoptr(Bytes) json = election ? partition_list_encode(d->entries) : reassignment_encode(d->entries, NULL);
    guint fitting = count_fitting(d, json);
    if (mirror_exists(d->tree, DIALECT_KRAFT) && !d->is_paced)
        fitting = MIN(fitting, KRAFT_MAX_PARTITIONS);
    if (fitting < d->entries->len)
        draft_warn(d,
                "the plan has %u partitions, and one write takes only %u. Apply a part, wait until it has finished, "
                "and read the plan again. To cut a part: jq -c '.partitions |= .[:%u]'",
                d->entries->len, fitting, fitting);
    return g_strconcat(json->data, "\n", NULL);
}
