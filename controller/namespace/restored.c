#include "controller/namespace/restored.h"

#include <errno.h>
#include "controller/admin/reread.h"
#include "controller/kafka/lookup.h"
#include "controller/namespace/plain_edit.h"
#include "fs/tree/path.h"

bool restored_refuse_overwrite(const struct admin *a, const struct request *r, struct plan *ret)
{
    if (!admin_reread(a, r->path, ret))
        return true;
    g_autoptr(Bytes) data = lookup_data(a->mirror, r->path);
    bool is_written = data != NULL;
    /* A broker describes an empty config for each topic. */
    if (data && admin_facts(a).polled && path_is_under(r->path, "/config")) {
        g_autoptr(GHashTable) pairs = config_pairs(data);
        is_written = g_hash_table_size(pairs) > 0;
    }
    if (is_written)
        plan_refuse(ret, EEXIST, "the file has been written since its removal");
    return is_written;
}

void restored_keep_invalid(const struct admin *a, const struct request *r, struct plan *ret)
{
    if (ret->type != PLAN_REFUSE || admin_facts(a).polled || (ret->err != EINVAL && ret->err != EPERM))
        return;
    plan_clear(ret);
    plan_default(a->mirror, r, ret);
    plain_edit_review(a, /* raw= */ true, ret);
}
