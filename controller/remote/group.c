#include "controller/remote/group.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include "controller/wire/messages.h"
#include "fs/tree/path.h"

/* ---- names ---- */

/* Percent-encodes the ASCII characters in `reserved`, and those that no name in a mount may have. */
static void append_encoded(GString *out, const char *text, const char *reserved)
{
    for (const char *c = text; *c; c = g_utf8_next_char(c)) {
        char character[8];
        g_utf8_strncpy(character, c, 1);
        if (!strchr(reserved, *c) && (g_ascii_isprint(*c) || path_valid_name(character)))
            g_string_append(out, character);
        else
            for (const char *byte = character; *byte; byte++)
                g_string_append_printf(out, "%%%02X", (unsigned char)*byte);
    }
}

char *group_file_name(const char *id)
{
    GString *name = g_string_new(*id ? "" : "%");
    append_encoded(name, id, strcmp(id, ".") == 0 || strcmp(id, "..") == 0 ? "." : "%/");
    if (name->len > NAME_MAX) {
        g_autofree char *hash = g_compute_checksum_for_string(G_CHECKSUM_SHA256, id, -1);
        g_string_truncate(name, (gsize)(g_utf8_prev_char(name->str + 201) - name->str));
        g_string_append_printf(name, "%%~%.32s", hash);
    }
    return g_string_free(name, FALSE);
}

/* ---- partitions ---- */

struct group_partition *group_partitions_add(
        struct arena *memory, group_partitions *list, const char *topic, int32_t partition)
{
    struct group_partition *p = wire_add(memory, *list);
    *p = (struct group_partition){topic, partition, -1, -1, -1};
    return p;
}

/* Later versions only add fields at the end. */
static const void *decode_embedded(
        struct arena *memory, const struct wire_message *message, const void *data, size_t len)
{
    struct wire_reader in = wire_reader_of(data, len);
    int64_t version = wire_read_int(&in, 2);
    return version < 0 || in.why ? NULL : wire_decode(message, 0, &in, memory);
}

bool group_parse_assignment(struct arena *memory, const void *data, size_t len, group_partitions *ret)
{
    const struct ConsumerProtocolAssignment *a =
            decode_embedded(memory, &ConsumerProtocolAssignment_message, data, len);
    if (!a)
        return len == 0;
    WIRE_FOREACH (t, a->AssignedPartitions) {
        WIRE_FOREACH (p, t->Partitions) {
            group_partitions_add(memory, ret, t->Topic, *p);
        }
    }
    return true;
}

void group_parse_subscription(struct arena *memory, const void *data, size_t len, struct group *g)
{
    const struct ConsumerProtocolSubscription *s =
            decode_embedded(memory, &ConsumerProtocolSubscription_message, data, len);
    for (int32_t k = 0; s && k < s->Topics.n; k++)
        *wire_add(memory, g->subscribed) = s->Topics.items[k];
}

static bool has_topic(const group_partitions *list, const char *topic)
{
    WIRE_FOREACH (p, *list) {
        if (strcmp(p->topic, topic) == 0)
            return true;
    }
    return false;
}

bool group_uses_topic(const struct group *g, const char *topic)
{
    WIRE_FOREACH (name, g->subscribed) {
        if (strcmp(*name, topic) == 0)
            return true;
    }
    WIRE_FOREACH (m, g->members) {
        if (has_topic(&m->assigned, topic))
            return true;
    }
    return has_topic(&g->offsets, topic);
}

static int compare_partitions(const void *a, const void *b)
{
    const struct group_partition *x = a, *y = b;
    int order = strcmp(x->topic, y->topic);
    return order != 0 ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

static void sort_partitions(const group_partitions *list)
{
    if (list->n > 1)
        qsort(list->items, (size_t)list->n, sizeof *list->items, compare_partitions);
}

void group_merge_assignments(struct arena *memory, struct group *g)
{
    WIRE_FOREACH (m, g->members) {
        WIRE_FOREACH (p, m->assigned) {
            group_partitions_add(memory, &g->offsets, p->topic, p->partition);
        }
    }
    sort_partitions(&g->offsets);
    int32_t kept = 0;
    WIRE_FOREACH (p, g->offsets) {
        if (kept == 0 || compare_partitions(&g->offsets.items[kept - 1], p) != 0)
            g->offsets.items[kept++] = *p;
        else if (p->committed >= 0)
            g->offsets.items[kept - 1] = *p;
    }
    g->offsets.n = kept;
}

struct group_partition *group_find_offset(const struct group *g, const char *topic, int32_t partition)
{
    const struct group_partition key = {.topic = topic, .partition = partition};
    return g->offsets.n > 0 ? bsearch(&key, g->offsets.items, (size_t)g->offsets.n, sizeof key, compare_partitions)
                            : NULL;
}

/* ---- files ---- */

/* Clients choose these texts, which must not shift columns or forge lines. */
static void append_field(GString *out, const char *text, const char *after)
{
    append_encoded(out, *text ? text : "-", "% ");
    g_string_append(out, after);
}

static void append_number(GString *out, int64_t number, const char *after)
{
    if (number < 0)
        append_field(out, "", after);
    else
        g_string_append_printf(out, "%" PRId64 "%s", number, after);
}

char *group_state_text(const struct group *g)
{
    GString *out = g_string_new(NULL);
    append_field(out, g->state, "\n");
    return g_string_free(out, FALSE);
}

static int compare_members(const void *a, const void *b)
{
    return strcmp(((const struct group_member *)a)->id, ((const struct group_member *)b)->id);
}

char *group_members_text(const struct group *g)
{
    GString *out = g_string_new(NULL);
    if (g->members.n > 1)
        qsort(g->members.items, (size_t)g->members.n, sizeof *g->members.items, compare_members);
    WIRE_FOREACH (m, g->members) {
        append_field(out, m->id, " ");
        append_field(out, m->client, " ");
        append_field(out, m->host, m->assigned.n > 0 ? " " : " -\n");
        sort_partitions(&m->assigned);
        for (int32_t k = 0; k < m->assigned.n; k++) {
            append_field(out, m->assigned.items[k].topic, "-");
            append_number(out, m->assigned.items[k].partition, k + 1 < m->assigned.n ? "," : "\n");
        }
    }
    return g_string_free(out, FALSE);
}

/* An offset beyond the end counts as 0, so that it hides no other partition's lag in the sum. */
static int64_t lag_of(const struct group_partition *p)
{
    return p->lag >= 0 || p->committed < 0 || p->end < 0 ? p->lag : MAX(p->end - p->committed, 0);
}

char *group_offsets_text(const struct group *g)
{
    GString *out = g_string_new(NULL);
    WIRE_FOREACH (p, g->offsets) {
        append_field(out, p->topic, " ");
        append_number(out, p->partition, " ");
        append_number(out, p->committed, " ");
        append_number(out, p->end, " ");
        append_number(out, lag_of(p), "\n");
    }
    return g_string_free(out, FALSE);
}

char *group_lag_text(const struct group *g)
{
    uint64_t sum = 0;
    WIRE_FOREACH (p, g->offsets) {
        sum += (uint64_t)MAX(lag_of(p), 0);
    }
    return g_strdup_printf("%" PRIu64 "\n", sum);
}
