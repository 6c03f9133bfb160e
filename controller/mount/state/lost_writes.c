/* `.state/lost_writes`: the writes that had no effect, although their commands may have succeeded. */
#include <errno.h>
#include <string.h>
#include "controller/admin/topics/bare_topics.h"
#include "controller/mount/state/files.h"
#include "fs/base/text.h"

void state_note_lost_write(struct state *s, const char *path, const char *why)
{
    journal_line(s->lost_writes, "%s: %s", path, why);
}

void state_note_private_file(struct state *s, uint64_t ino, const char *path)
{
    pthread_mutex_lock(&s->lock);
    if (path)
        g_hash_table_insert(s->unsaved, g_memdup2(&ino, sizeof ino), g_strdup(path));
    else
        g_hash_table_remove(s->unsaved, &ino);
    pthread_mutex_unlock(&s->lock);
}

void state_list_lost_writes(struct state *s, GString *out)
{
    char buffer[4096];
    uint64_t position = s->cleared;
    for (size_t n; (n = journal_read(s->lost_writes, &position, buffer, sizeof buffer)) > 0;)
        g_string_append_len(out, buffer, (gssize)n);
    pthread_mutex_lock(&s->lock);
    g_autoptr(GList) paths = g_list_sort(g_hash_table_get_values(s->unsaved), (GCompareFunc)strcmp);
    for (const GList *l = paths; l; l = l->next) {
        text_append_printable(out, l->data, strlen(l->data));
        g_string_append(out, ": this temporary file was not renamed, so its content has not reached the cluster\n");
    }
    pthread_mutex_unlock(&s->lock);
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
    pthread_mutex_lock(&f->state->lock);
    g_hash_table_remove_all(f->state->unsaved);
    pthread_mutex_unlock(&f->state->lock);
    bare_topics_unlist(f->state->config.admin->bare_topics, NULL);
}
