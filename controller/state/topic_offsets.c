/* `topics/T/offsets`. */
#include "controller/state/files.h"
#include "controller/readers/inventory.h"

void read_topic_offsets(struct state_file *f)
{
    struct inventory v;
    const struct topic_info *t = read_topic(f->query, f->topic, &v);
    if (!t)
        return;
    f->query->reader->offsets(f->query, &v, OFFSET_START | OFFSET_END | OFFSET_LAST_WRITE);
    query_tolerate(f->query, "offsets or times");
    WIRE_FOREACH (p, t->partitions) {
        append_field(f->text, t->name, " ");
        append_number(f->text, p->id, " ");
        append_number(f->text, p->start, " ");
        append_number(f->text, p->end, " ");
        append_time(f->text, p->last_write_ms, "\n");
    }
}
