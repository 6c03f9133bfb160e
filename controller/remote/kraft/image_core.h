#pragma once
/* What each type of record does to the image. NULL, or what is wrong with the record: then nothing has changed. */
#include "controller/remote/kraft/topics.h"

struct image {
    struct documents documents;
    struct topics topics;
    GHashTable *brokers;    /* id -> GByteArray: RegisterBrokerRecord as it is now */
    GHashTable *acls;       /* struct wire_uuid -> char*, the path of its entry */
    struct arena *memory;   /* for one record */
    GPtrArray *transaction; /* what waits for its end; NULL: none has begun */
    void (*warn)(void *ctx, const char *text);
    void *ctx;
    GHashTable *warned; /* the types of records that something was said about */
};

typedef const char *apply_record(struct image *i, const void *record, struct stamp at);
/* brokers.c */
apply_record apply_register_broker, apply_unregister_broker, apply_fence_broker, apply_unfence_broker,
        apply_broker_registration_change, apply_register_controller, apply_unregister_controller;
/* entities.c */
apply_record apply_config, apply_client_quota, apply_user_scram_credential, apply_remove_user_scram_credential,
        apply_feature_level, apply_producer_ids, apply_zk_migration_state;
/* The node of a ConfigResource, to be freed; NULL for an unknown type. */
char *config_resource_path(int8_t type, const char *name);
/* security.c */
apply_record apply_access_control_entry, apply_remove_access_control_entry, apply_delegation_token,
        apply_remove_delegation_token;
