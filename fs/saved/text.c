#include "fs/saved/text.h"

#include <errno.h>
#include <glib.h>
#include "fs/store/tree_text.h"
#include "fs/base/explain.h"

static const char *add_node(void *tree, const char *path, struct bytes *data, const struct zstat *stat)
{
    return data_tree_add(tree, path, data, stat);
}

int saved_text_read_stream(FILE *in, struct data_tree *t, char **ret_why)
{
    return tree_text_salvage(in, add_node, t, ret_why);
}

int saved_text_read(char *text, size_t size, struct data_tree *t, char **ret_why)
{
    FILE *in = fmemopen(text, size, "r");
    if (!in)
        return explain(-ENOMEM, ret_why, "%s", g_strerror(ENOMEM));
    int rc = saved_text_read_stream(in, t, ret_why);
    fclose(in);
    return rc;
}
