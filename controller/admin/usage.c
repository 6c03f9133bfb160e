#include "controller/admin/usage.h"

#include <inttypes.h>
#include "controller/admin/executor.h"
#include "controller/kafka/lookup.h"

static void clear_topic(void *item)
{
    struct topic_usage *t = item;
    g_free(t->name);
    g_free(t->last_write);
    g_clear_pointer(&t->groups, g_ptr_array_unref);
}

void usage_init(struct usage *u, enum usage_detail detail)
{
    *u = (struct usage){.topics = g_array_new(FALSE, FALSE, sizeof(struct topic_usage)), .detail = detail};
    g_array_set_clear_func(u->topics, clear_topic);
}

void usage_clear(struct usage *u)
{
    g_array_unref(u->topics);
    g_free(u->unknown);
    g_free(u->hidden);
}

struct topic_usage *usage_add(struct usage *u, const char *topic)
{
    const struct topic_usage t = {.name = g_strdup(topic),
            .retention_ms = -1,
            .retention_bytes = -1,
            .messages = -1,
            .expiring = -1,
            .bytes = -1};
    g_array_append_val(u->topics, t);
    return &g_array_index(u->topics, struct topic_usage, u->topics->len - 1);
}

void usage_read(const struct admin *a, struct usage *u)
{
    if (a->executor->polled)
        u->deadline_ms = a->executor->polled->deadline_ms;
    if (u->topics->len > 0 || u->find_hidden)
        a->usage.read(a->usage.ctx, u);
}

char *usage_messages(const struct usage *u, int64_t n, bool at_least)
{
    if (n < 0)
        return g_strdup(
                u->hosted ? "any messages (a hosted cluster does not count them)" : "an unknown number of messages");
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

void usage_explain(const struct usage *u, struct review *r)
{
    if (!u->unknown)
        return;
    review_change(r, "not everything is known: %s", u->unknown);
    review_doubt(r, u->unknown);
}

bool topic_may_have_messages(const struct admin *a, const char *topic)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", topic, NULL);
    g_autoptr(Bytes) data = NULL;
    g_autoptr(TopicAssignment) t = NULL;
    if (mirror_get(a->mirror, path, &data, NULL) != ZOK)
        return false;
    return !a->executor->client || (data && (!topic_assignment_decode(data, &t, NULL) || t->partitions->len > 0));
}

/* Before Kafka 2.8 a topic has no id, and its znode tells it from a successor. */
void review_bind_topic(const struct admin *a, const char *topic)
{
    struct zstat stat = {0};
    g_autoptr(TopicAssignment) t = topic_assignment_read(a->mirror, topic, &stat);
    g_autofree char *name = g_strconcat("the id of topic ", topic, NULL);
    if (t && t->topic_id[0])
        review_bind(a->review, name, "%s", t->topic_id);
    else
        review_bind(a->review, name, "%" PRId64, stat.czxid);
}
