#pragma once
/* The requests that change the keys of one entity below /config. */
#include "controller/client/messages.h"
#include "controller/config/credential.h"
#include "controller/config/entity.h"

struct proposal {
    const struct config_entity *entity;
    const GPtrArray *changed; /* keys; one that `config` lacks is removed */
    GHashTable *config;
    bool apply; /* otherwise the broker only validates */
};

/* IncrementalAlterConfigs, or AlterClientQuotas. It borrows the keys and values. */
Request *proposal_request(const struct proposal *p);
/* AlterUserScramCredentials for one mechanism of a user. It borrows the credential; NULL removes it. */
Request *credential_request(const struct config_entity *user, int8_t mechanism, const struct credential *c);
/* The name in requests of a user, client or address of the tree; NULL for the default. */
const char *quota_entity_name(struct arena *memory, const char *in_tree);
