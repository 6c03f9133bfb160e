#include "fs/tree/state_content.h"

#include <errno.h>
#include <string.h>

GPtrArray *state_names_new(void)
{
    return g_ptr_array_new_with_free_func(g_free);
}

bool state_directory(struct state_content *c, GPtrArray *names, enum state_kind entry_kind)
{
    c->kind = STATE_DIRECTORY;
    c->names = names ? names : state_names_new();
    c->entry_kind = entry_kind;
    return true;
}

bool state_file(struct state_content *c, char *text)
{
    c->kind = STATE_FILE;
    c->text = text;
    return text != NULL;
}

static void list(struct state_question *q, const struct state_content *c)
{
    size_t n_writable = c->writable ? g_strv_length((char **)c->writable) : 0;
    g_autofree struct state_entry *entries = g_new0(struct state_entry, c->names->len + n_writable + 1);
    size_t n = 0;
    for (guint i = 0; i < c->names->len; i++) {
        char *name = g_ptr_array_index(c->names, i);
        size_t len = strlen(name);
        bool below = len > 0 && name[len - 1] == '/';
        if (below)
            name[len - 1] = '\0';
        entries[n++] = (struct state_entry){.name = name, .kind = below ? STATE_DIRECTORY : c->entry_kind};
    }
    for (size_t i = 0; i < n_writable; i++)
        entries[n++] = (struct state_entry){.name = c->writable[i], .kind = STATE_WRITABLE_FILE};
    state_answer_list(q, entries, n);
}

void state_content_answer(struct state_question *q, bool found, struct state_content *c)
{
    if (!found) {
        state_answer_error(q, ENOENT);
    } else if (state_wants_content(q, c->kind)) {
        if (c->kind == STATE_DIRECTORY)
            list(q, c);
        else
            state_answer_bytes(q, c->text, strlen(c->text));
    }
    if (c->names)
        g_ptr_array_unref(c->names);
    g_free(c->text);
    *c = (struct state_content){0};
}
