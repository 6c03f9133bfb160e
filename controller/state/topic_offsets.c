/* `topics/T/offsets`. */
#include "controller/state/files.h"
#include "controller/state/inventory.h"

void read_topic_offsets(struct query *q)
{
    struct inventory v;
    const struct topic_info *t = read_own_topic(q, &v);
    if (!t)
        return;
    q->state->reader->offsets(q, &v, OFFSET_START | OFFSET_END | OFFSET_LAST_WRITE);
    query_tolerate(q, "offsets or times");
    WIRE_FOREACH (p, t->partitions) {
        append_field(q->text, t->name, " ");
        append_number(q->text, p->id, " ");
        append_number(q->text, p->start, " ");
        append_number(q->text, p->end, " ");
        append_time(q->text, p->last_write_ms, "\n");
    }
}
