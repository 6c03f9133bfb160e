/* Making sure that an operation is judged by the present state. */
#include <errno.h>
#include "controller/admin/executor.h"
#include "controller/admin/lookup.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

bool admin_reread(const struct admin *a, const char *path, struct plan *plan)
{
    g_autofree char *why = NULL;
    int err = a->executor->polled ? a->executor->polled->reread(a, path, &why) : 0;
    if (err != 0)
        plan_refuse(plan, err, "nothing was sent, because the current state is unknown: %s", why);
    return err == 0;
}

int admin_unreadable(struct mirror *m, const char *path, const char *what, char **ret_why)
{
    g_autoptr(Bytes) data = NULL;
    if (mirror_get(m, path, &data, NULL) != ZOK) {
        g_autofree char *parent = path_parent(path);
        return admin_unreadable(m, parent, what, ret_why);
    }
    int err = bytes_error(data);
    const char *cause = err == EACCES       ? "this user may not read"
                        : err == EOPNOTSUPP ? "the cluster does not describe"
                                            : "no broker is available to describe";
    return err == 0 ? 0 : explain(err, ret_why, "%s the current %s", cause, what);
}
