#include "fs/saved/text.h"

#include "fs/store/tree_text.h"

static const char *add_node(void *tree, const char *path, struct bytes *data, const struct zstat *stat)
{
    return data_tree_add(tree, path, data, stat);
}

int saved_text_read_stream(FILE *in, struct data_tree *t, char **ret_why)
{
    return tree_text_salvage(in, add_node, t, ret_why);
}
