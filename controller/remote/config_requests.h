#pragma once
/* The requests that change the keys of one entity below /config. */
#include "controller/config/entity.h"
#include "controller/wire/arena.h"

/* ConfigResource.Type */
enum { RESOURCE_TOPIC = 2, RESOURCE_BROKER = 4, RESOURCE_CLIENT_METRICS = 16, RESOURCE_GROUP = 32 };

struct proposal {
    const struct config_entity *entity;
    const GPtrArray *changed; /* keys; one that `config` lacks is removed */
    GHashTable *config;
    bool apply; /* otherwise the broker only validates */
};

/* Fill in an IncrementalAlterConfigsRequest and an AlterClientQuotasRequest. */
void fill_alter_configs(void *request, struct arena *memory, const struct proposal *p);
void fill_alter_quotas(void *request, struct arena *memory, const struct proposal *p);
/* The name in requests of a user, client or address of the tree; NULL for the default. */
const char *quota_entity_name(struct arena *memory, const char *in_tree);
