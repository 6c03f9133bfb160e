#pragma once
/* File operations on configurations, ACLs and the controller's request files, as admin operations. For actions.c. */
#include "controller/namespace/actions.h"

/* A write or `>>` line for a FORMAT_CONFIG node. */
void plan_config_write(const struct actions *a, const struct request *r, struct plan *ret);
/* Lines and documents that are appended to an ACL file. */
void plan_acl_append(
        const struct admin *a, const struct request *r, const struct acl_resource *resource, struct plan *ret);
/* A valid JSON value, `stored`, parsed in `doc`. False: it is stored as it is; `ret` may have got a warning. */
bool plan_admin_document(const struct actions *a, const struct request *r, const cJSON *doc, const struct bytes *stored,
        struct plan *ret);
/* rm, rmdir, or rm of `.data`. False: it is a plain removal. */
bool plan_admin_removal(const struct actions *a, const struct request *r, struct plan *ret);
/* Removes all ACLs of a resource, or all keys of a config entity. False: the path is neither. */
bool plan_entity_removal(const struct admin *a, const struct request *r, struct plan *ret);
