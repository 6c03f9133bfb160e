/* `.state/last`: the tree as it is known, as text, also while the store is out of reach. It holds all secrets. */
#include <stdio.h>
#include <stdlib.h>
#include "fs/base/clock.h"
#include "fs/fuse/state/virtual.h"
#include "fs/store/tree_text.h"
#include "fs/tree/path.h"
#include "fs/tree/zerr.h"

/* Node by node, so that the store never waits for more than that. */
static void add(struct mirror *m, const char *path, struct tree_text *text)
{
    struct bytes *data = NULL;
    struct zstat stat;
    if (mirror_get(m, path, &data, &stat) != ZOK || !tree_text_can_hold(data)) {
        bytes_unref(data);
        return;
    }
    tree_text_add(text, path, data, &stat);
    bytes_unref(data);
    g_autoptr(GPtrArray) names = mirror_children(m, path);
    for (guint i = 0; names && i < names->len; i++) {
        g_autofree char *child = path_join(path, names->pdata[i]);
        add(m, child, text);
    }
}

void last_answer(void *mount, GPtrArray *questions)
{
    struct mount *m = mount;
    g_autofree char *why = NULL;
    int err = store_read_unread(m->config.store, "/", monotonic_ms(), &why);
    if (err != 0) {
        if (atomic_load(&m->serving))
            journal_error(m->errors, err, STATE_ROOT "/last", "a part of the tree has never been read: %s", why);
        for (guint i = 0; i < questions->len; i++)
            state_answer_error(questions->pdata[i], err);
        return;
    }
    struct tree_text *text = tree_text_new();
    char *out = NULL;
    size_t len = 0;
    FILE *file = open_memstream(&out, &len);
    add(m->mirror, "/", text);
    tree_text_print(text, file);
    fclose(file);
    for (guint i = 0; i < questions->len; i++)
        state_answer_bytes(questions->pdata[i], out, len);
    free(out);
    tree_text_free(text);
}
