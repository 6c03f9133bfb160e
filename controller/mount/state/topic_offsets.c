/* `topics/T/offsets`. */
#include "controller/admin/readers/inventory.h"
#include "controller/mount/state/files.h"

static void show_offsets(struct state_file *f, const struct topic_info *t)
{
    WIRE_FOREACH (p, t->partitions) {
        append_field(f->text, t->name, " ");
        append_number(f->text, p->id, " ");
        append_number(f->text, p->start, " ");
        append_number(f->text, p->end, " ");
        append_time(f->text, p->last_write_ms, "\n");
    }
}

void read_topic_offsets(struct state_file *f)
{
    struct query *q = f->query;
    struct inventory v;
    const struct topic_info *t = read_topic(q, f->topic, &v);
    if (!t)
        return;
    q->reader->offsets(q, &v, OFFSET_START | OFFSET_END | OFFSET_LAST_WRITE);
    query_tolerate(q, "offsets or times");
    show_offsets(f, t);
}

static bool is_complete(const struct topic_info *t)
{
    WIRE_FOREACH (p, t->partitions)
        if (p->start < 0 || p->end < 0 || (p->end > 0 && p->last_write_ms < 0))
            return false;
    return true;
}

/* A topic that a failure may concern is read singly, which gives its own warning. */
void sweep_topic_offsets(struct state_file *f)
{
    struct query *q = f->query;
    struct inventory v;
    if (!q->reader->topics(q, &v, NULL))
        return;
    q->reader->offsets(q, &v, OFFSET_START | OFFSET_END | OFFSET_LAST_WRITE);
    bool has_failed = query_take_failure(q).err != 0;
    WIRE_FOREACH (t, v.topics) {
        if (t->unknown.err != 0 || (has_failed && !is_complete(t)))
            continue;
        show_offsets(f, t);
        keep_swept(f, t->name);
    }
}
