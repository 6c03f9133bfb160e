/* `.state/lost_writes`: the writes that had no effect, although their commands may have succeeded. */
#include <errno.h>
#include <string.h>
#include "controller/admin/topics/bare_topics.h"
#include "controller/state/files.h"

void state_note_lost_write(struct state *s, const char *path, const char *why)
{
    journal_line(s->lost_writes, "%s: %s", path, why);
}

void state_list_lost_writes(struct state *s, GString *out)
{
    char buffer[4096];
    uint64_t position = s->cleared;
    for (size_t n; (n = journal_read(s->lost_writes, &position, buffer, sizeof buffer)) > 0;)
        g_string_append_len(out, buffer, (gssize)n);
    if (s->config.admin->bare_topics)
        bare_topics_list(s->config.admin->bare_topics, out);
}

void read_lost_writes(struct state_file *f)
{
    state_list_lost_writes(f->state, f->text);
}

void write_lost_writes(struct state_file *f)
{
    g_autofree char *text = g_strstrip(g_strdup(f->question->value->data));
    if (strcmp(text, "none") != 0) {
        query_fail(f->query, EINVAL, "this file takes only the word none, which clears it");
        return;
    }
    f->state->cleared = journal_end(f->state->lost_writes);
    bare_topics_unlist(f->state->config.admin->bare_topics, NULL);
}
