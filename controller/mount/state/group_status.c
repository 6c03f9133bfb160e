/* `groups/G/status`. */
#include <errno.h>
#include <string.h>
#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/unread_offsets.h"
#include "controller/mount/state/problems.h"
#include "fs/base/units.h"

enum { UUID_LENGTH = 36, SHOWN_OF_UUID = 8 };

/* A classic member's id is its client id and a UUID, whose start is enough to tell members apart. */
static const char *short_id(struct query *q, const struct group_member *m)
{
    size_t length = strlen(m->id);
    if (length <= UUID_LENGTH || !g_uuid_string_is_valid(m->id + length - UUID_LENGTH))
        return m->id;
    return query_format(q, "%.*s", (int)(length - UUID_LENGTH + SHOWN_OF_UUID), m->id);
}

/* The id of a member of the consumer protocol does not say which client it is. */
static const char *member_name(struct query *q, const struct group_member *m)
{
    const char *id = short_id(q, m);
    return g_str_has_prefix(id, m->client) ? id : query_format(q, "%s (%s)", id, m->client);
}

static int compare_members(const void *a, const void *b)
{
    return strcmp(((const struct group_member *)a)->id, ((const struct group_member *)b)->id);
}

static int64_t lag_of_member(const struct group *g, const struct group_member *m)
{
    int64_t sum = 0;
    WIRE_FOREACH (assigned, m->assigned) {
        const struct group_partition *p = group_find_offset(g, assigned->topic, assigned->partition);
        int64_t lag;
        if (!p || !group_partition_lag(p, &lag) || lag < 0)
            return UNKNOWN;
        sum = add_saturating(sum, lag);
    }
    return sum;
}

static void append_members(struct state_file *f, const struct group *g, bool shows_zero)
{
    g_autoptr(Sheet) sheet = sheet_new("MEMBER,HOST,>PARTITIONS,>LAG");
    WIRE_FOREACH (m, g->members) {
        bool is_known = !g->assignments_hidden && !g->other_protocol;
        sheet_text(sheet, member_name(f->query, m));
        sheet_text(sheet, m->host + (*m->host == '/'));
        sheet_count(sheet, is_known ? m->assigned.n : UNKNOWN);
        int64_t lag = is_known ? lag_of_member(g, m) : UNKNOWN;
        sheet_count(sheet, lag != 0 || shows_zero ? lag : UNKNOWN);
    }
    g_string_append_c(f->text, '\n');
    sheet_append(sheet, f->text);
}

/* Maps each of the group's offsets to the name of its owner. In a share group, a partition can have several. */
static GHashTable *find_owners(struct query *q, const struct group *g)
{
    GHashTable *owners = g_hash_table_new(NULL, NULL);
    WIRE_FOREACH (m, g->members) {
        const char *name = member_name(q, m);
        WIRE_FOREACH (assigned, m->assigned) {
            struct group_partition *p = group_find_offset(g, assigned->topic, assigned->partition);
            g_hash_table_replace(owners, p, (char *)(g_hash_table_contains(owners, p) ? "several members" : name));
        }
    }
    return owners;
}

static void append_partitions(struct state_file *f, const struct group *g, bool shows_zero)
{
    g_autoptr(GHashTable) owners = find_owners(f->query, g);
    g_autoptr(Sheet) sheet = sheet_new("TOPIC,>PARTITION,>COMMITTED,>END,>LAG,OWNER");
    WIRE_FOREACH (p, g->offsets) {
        int64_t lag;
        bool is_known = group_partition_lag(p, &lag);
        if (!is_known && first_unread(p) >= 0) { /* It has neither an owner nor a commit. */
            lag = p->end - first_unread(p);
            is_known = true;
        }
        g_autofree char *lag_text = is_known && (lag != 0 || shows_zero) ? units_count(lag) : NULL;
        const char *owner = g_hash_table_lookup(owners, p);
        if (!owner)
            owner = g->assignments_hidden ? UNKNOWN_WORD : "none";
        sheet_text(sheet, p->topic);
        sheet_id(sheet, p->partition);
        if (p->committed < 0)
            sheet_text(sheet, "none");
        else
            sheet_count(sheet, p->committed);
        sheet_count(sheet, p->end);
        sheet_text(sheet, lag_text ? lag_text : UNKNOWN_WORD);
        sheet_text(sheet, owner);
    }
    g_string_append_c(f->text, '\n');
    sheet_append(sheet, f->text);
}

static bool has_uncommitted(const struct group *g)
{
    WIRE_FOREACH (p, g->offsets)
        if (p->committed < 0 && p->lag < 0)
            return true;
    return false;
}

static void append_title(struct state_file *f, const struct group *g, int64_t lag)
{
    struct query *q = f->query;
    g_autofree char *lag_text = lag == UNKNOWN ? g_strdup(UNKNOWN_WORD) : units_count(lag);
    bool may_be_stale = g->view == VIEW_MAY_BE_STALE;
    const char *state = query_format(q, "%s, %s", g->state, counted(q, g->members.n, "member"));
    if (may_be_stale && g->members.n == 0)
        state = "state " UNKNOWN_WORD;
    const char *progress = query_format(q, "lag %s", lag_text);
    if (lag == 0 && !group_has_commit(g))
        progress = "no commits";
    append_wrapped(f->text, "", query_format(q, "%s: %s, %s", g->name, state, progress), 2, 0);
    if (g->members.n == 0 && lag > 0 && !may_be_stale)
        g_string_append(f->text, "No consumer is in the group, so the lag does not shrink.\n");
    if (g->assignments_hidden)
        g_string_append(f->text, "The group is rebalancing, so the owners of its partitions are unknown.\n");
    int64_t unowned = 0;
    WIRE_FOREACH (p, g->offsets)
        unowned += p->is_unowned;
    if (unowned > 0 && g->members.n > 0)
        g_string_append_printf(f->text, "Its topics have %s without an owner.\n", counted(q, unowned, "partition"));
    if (has_uncommitted(g))
        g_string_append(f->text, "A partition without a committed offset does not count towards the lag.\n");
}

static void append_problems(struct state_file *f, const struct health *h)
{
    if (h->problems.n > 0)
        g_string_append_c(f->text, '\n');
    WIRE_FOREACH (p, h->problems)
        append_problem(f, p);
    append_group_advice(f, h);
}

void read_group_status(struct state_file *f)
{
    struct query *q = f->query;
    if (!begin_file_for_people(f))
        return;
    struct snapshot snapshot = new_snapshot(f);
    struct group *g = read_group_with_ends(q, f->group);
    if (!g && q->failure.err == ENOENT)
        return;
    if (!g) {
        append_wrapped(f->text, "", f->group, 2, 0);
        append_doubts(f, "state, members and lag");
        return;
    }
    WIRE_SORT(g->members, compare_members);
    /* A coordinator that is behind would show an old lag of 0, and a group without commits has caught up nowhere. */
    bool shows_zero = group_has_commit(g) && (g->view != VIEW_MAY_BE_STALE || !group_looks_caught_up(g));
    const char *failure = take_doubt(q);
    snapshot_add_groups(q, &snapshot, (group_list){.items = g, .n = 1}, failure);
    if (failure || (!g->ends_known && snapshot.groups_failure))
        query_fail(q, EIO, "%s", snapshot.groups_failure);
    int64_t lag = q->failure.err == 0 ? group_lag(q, g) : UNKNOWN;
    append_title(f, g, q->failure.err == 0 ? lag : UNKNOWN);
    append_doubts(f, "the lag");
    const struct health h = judge_snapshot(q, snapshot, &f->state->config.health);
    append_problems(f, &h);
    if (g->members.n > 0)
        append_members(f, g, shows_zero);
    if (g->offsets.n > 0)
        append_partitions(f, g, shows_zero);
}
