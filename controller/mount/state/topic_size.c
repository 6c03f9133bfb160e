/* `topics/T/size`. */
#include "controller/admin/readers/inventory.h"
#include "controller/mount/state/files.h"

void read_topic_size(struct state_file *f)
{
    struct query *q = f->query;
    struct inventory v;
    const struct topic_info *t = read_topic(q, f->topic, &v); /* the tree may lack the newest partitions */
    if (!t)
        return;
    q->reader->logs(q, &v);
    append_number(f->text, topic_bytes(q, &v, t), "\n");
}

void sweep_topic_sizes(struct state_file *f)
{
    struct query *q = f->query;
    struct inventory v;
    if (!q->reader->topics(q, &v, NULL))
        return;
    q->reader->logs(q, &v);
    query_take_failure(q);
    WIRE_FOREACH (t, v.topics) {
        int64_t bytes = topic_bytes(q, &v, t);
        if (q->failure.err == EBUSY) { /* another attempt may not have it */
            query_take_failure(q);
            continue;
        }
        append_number(f->text, bytes, "\n");
        keep_swept(f, t->name);
    }
}
