#include "controller/admin/topics/usage_preview.h"

#include <inttypes.h>
#include <string.h>
#include "controller/admin/write.h"
#include "controller/kafka/lookup.h"
#include "controller/kafka/fields.h"
#include "fs/base/clock.h"
#include "fs/base/units.h"

int64_t usage_sum(int64_t a, int64_t b)
{
    return a < 0 || b < 0 || a > INT64_MAX - b ? -1 : a + b;
}

char *usage_messages(bool uncounted, int64_t n, bool at_least)
{
    if (n < 0)
        return g_strdup(
                uncounted ? "any messages (a hosted cluster does not count them)" : "an unknown number of messages");
    if (at_least)
        return g_strdup_printf("at least %" PRId64 " message%s", n, n == 1 ? "" : "s");
    return n == 0 ? g_strdup("0 messages") : g_strdup_printf("up to %" PRId64 " message%s", n, n == 1 ? "" : "s");
}

char *usage_readers(const GPtrArray *groups)
{
    GString *text = g_string_new(!groups ? "groups unknown" : groups->len == 0 ? "read by no group" : "read by ");
    for (guint i = 0; groups && i < groups->len; i++)
        g_string_append_printf(text, "%s%s", i > 0 ? ", " : "", (char *)groups->pdata[i]);
    return g_string_free(text, FALSE);
}

char *usage_users(const struct topic_usage *t)
{
    const char *dependents = lookup_dependents(t->name);
    if (dependents)
        return g_strdup_printf("%s is an internal topic, in which %s", t->name, dependents);
    g_autofree char *readers = usage_readers(t->groups);
    return g_strconcat(readers, t->holds_state ? "; Kafka Streams keeps its state in this topic" : "", NULL);
}

const char *usage_tiering(const struct topic_usage *t)
{
    if (t->empty || t->tiering == TIERING_OFF)
        return "";
    return t->tiering == TIERING_ON ? "; it also has data in Tiered Storage, which no size includes"
                                    : "; its config is unknown, so it may also have data in Tiered Storage";
}

void review_internal_topic(struct review *r, const char *topic)
{
    if (!lookup_is_internal(topic))
        return;
    g_autofree char *clause = usage_users(&(struct topic_usage){.name = (char *)topic});
    r->always_asks = true;
    if (!strstr(r->text->str, clause))
        review_result(r, "%s", clause);
}

void review_bind_groups(struct review *r, const struct topic_usage *t)
{
    g_autofree char *term = g_strdup_printf("whether groups use topic %s", t->name);
    if (!t->groups || t->groups->len > 0)
        review_bind(r, term, "yes");
}

enum { HOUR_MS = 3600 * 1000, DAY_MS = 24 * HOUR_MS };

bool usage_is_idle(const struct topic_usage *t)
{
    return t->last_write_ms >= 0 && wall_time_ms() - t->last_write_ms > HOUR_MS;
}

char *usage_last_write(const struct topic_usage *t)
{
    if (t->last_write_ms < 0)
        return g_strdup("unknown");
    GString *text = g_string_new(NULL);
    int64_t age_ms = wall_time_ms() - t->last_write_ms;
    append_time(text, t->last_write_ms, "");
    if (usage_is_idle(t)) {
        g_autofree char *age = units_duration(age_ms - age_ms % (age_ms < DAY_MS ? HOUR_MS : DAY_MS));
        g_string_append_printf(text, " (%s ago)", age);
    }
    return g_string_free(text, FALSE);
}

void usage_explain(const struct usage *u, struct review *r)
{
    if (!u->unknown)
        return;
    review_change(r, "not everything is known: %s", u->unknown);
    review_doubt(r, u->unknown);
}

void usage_expect(const struct admin *a, const struct usage *u)
{
    struct expected_usage *e = &a->write->usage;
    if (!e->indexes) {
        e->indexes = g_hash_table_new(g_str_hash, g_str_equal);
        usage_init(&e->all, USAGE_MESSAGES);
    }
    for (guint i = 0; i < u->topics->len; i++) {
        const struct topic_usage *wanted = &g_array_index(u->topics, struct topic_usage, i);
        e->all.detail = MAX(e->all.detail, u->detail);
        e->all.ahead_ms = MAX(e->all.ahead_ms, u->ahead_ms);
        if (g_hash_table_contains(e->indexes, wanted->name))
            continue;
        struct topic_usage *t = usage_add(&e->all, wanted->name);
        t->retention_ms = wanted->retention_ms;
        t->retention_bytes = wanted->retention_bytes;
        g_hash_table_insert(e->indexes, t->name, GUINT_TO_POINTER(e->all.topics->len - 1));
    }
}

/* Returns the entry in `e` for the only topic of `u`, or NULL if there is none or `u` has other retention limits. */
static const struct topic_usage *find_expected(const struct expected_usage *e, const struct usage *u)
{
    gpointer index;
    if (!e->indexes || u->topics->len != 1)
        return NULL;
    const struct topic_usage *wanted = &g_array_index(u->topics, struct topic_usage, 0);
    if (!g_hash_table_lookup_extended(e->indexes, wanted->name, NULL, &index))
        return NULL;
    const struct topic_usage *t = &g_array_index(e->all.topics, struct topic_usage, GPOINTER_TO_UINT(index));
    bool has_no_limit = wanted->retention_ms < 0 && wanted->retention_bytes < 0;
    bool has_same = wanted->retention_ms == t->retention_ms && wanted->retention_bytes == t->retention_bytes;
    return has_no_limit || has_same ? t : NULL;
}

void usage_read_for_review(const struct admin *a, struct usage *u)
{
    struct expected_usage *e = &a->write->usage;
    const struct topic_usage *found = find_expected(e, u);
    if (!found) {
        usage_read(a->write->query, u);
        return;
    }
    if (!e->is_read)
        usage_read(a->write->query, &e->all);
    e->is_read = true;
    struct topic_usage *t = &g_array_index(u->topics, struct topic_usage, 0);
    char *name = t->name;
    *t = *found;
    t->name = name;
    t->groups = found->groups ? g_ptr_array_ref(found->groups) : NULL;
    u->uncounted = found->uncounted;
    u->unknown = g_strdup(e->all.unknown);
}

bool topic_may_have_messages(const struct admin *a, const char *topic)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", topic, NULL);
    g_autoptr(Bytes) data = NULL;
    g_autoptr(TopicAssignment) t = NULL;
    if (mirror_get(a->mirror, path, &data, NULL) != ZOK)
        return false;
    return !admin_kind(a).remote_brokers ||
           (data && (!topic_assignment_decode(data, &t, NULL) || t->partitions->len > 0));
}

/* Before Kafka 2.8 a topic has no id. The czxid of its znode then distinguishes it from a later topic of that name. */
void review_bind_topic(const struct admin *a, const char *topic)
{
    struct zstat stat = {0};
    g_autoptr(TopicAssignment) t = topic_assignment_read(a->mirror, topic, &stat);
    g_autofree char *name = g_strconcat("the id of topic ", topic, NULL);
    if (t && t->topic_id[0])
        review_bind(a->write->review, name, "%s", t->topic_id);
    else
        review_bind(a->write->review, name, "%" PRId64, stat.czxid);
}
