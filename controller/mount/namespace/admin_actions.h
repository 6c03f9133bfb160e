#pragma once
/* Turns file operations on configs, ACLs and the controller's request files into admin operations. */
#include <cjson/cJSON.h>
#include "controller/mount/namespace/actions.h"

/* Plans a write to a config file, which is either its whole value or lines that are appended with `>>`. */
void plan_config_write(const struct actions *a, const struct request *r, struct plan *ret);
/* Plans the lines and documents that are appended to an ACL file. */
void plan_acl_append(
        const struct admin *a, const struct request *r, const struct acl_resource *resource, struct plan *ret);
/* Plans the removal of all entries of an ACL file, or of all keys of a config. Returns false if Kafka cannot parse the
 * node's name, because such a node configures nothing. */
bool plan_entity_removal(const struct admin *a, const struct request *r, struct plan *ret);

/* ---- operations of paths.c ---- */
bool plan_reassignment(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret);
bool plan_election(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret);
bool plan_acls(const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret);
bool plan_notification(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret);
bool plan_cancellation(const struct actions *a, const struct request *r, struct plan *ret);
bool plan_config_removal(const struct actions *a, const struct request *r, struct plan *ret);
bool plan_user_removal(const struct actions *a, const struct request *r, struct plan *ret);
