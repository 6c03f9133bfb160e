#pragma once
/* Builds the Kafka requests that change the keys of one entity below /config. */
#include "controller/remote/client/messages.h"
#include "controller/config/credential.h"
#include "controller/config/entity.h"

struct proposal {
    const struct config_entity *entity;
    const GPtrArray *changed; /* the keys to send; a key that `config` lacks is removed */
    GHashTable *config;
    bool apply; /* if false, the broker only validates the change */
};

/* Returns an IncrementalAlterConfigs or AlterClientQuotas request, which borrows the values. */
Request *proposal_request(const struct proposal *p);
/* Adds a topic or broker to an IncrementalAlterConfigs request, which borrows the values. */
void proposal_add_configs(Request *r, const struct proposal *p);
/* Adds a user, client or IP address to an AlterClientQuotas request. */
void proposal_add_quotas(Request *r, const struct proposal *p);
/* Returns an AlterUserScramCredentials request for one mechanism of a user. The request borrows `c`. If `c` is NULL,
 * the request deletes the credential. */
Request *credential_request(const struct config_entity *user, int8_t mechanism, const struct credential *c);
/* Converts the znode name of a user, client or IP address to its name in requests. Returns NULL for the default
 * entity. */
const char *quota_entity_name(struct arena *memory, const char *in_tree);
