#pragma once
/* The topics, groups and other resources that a request names. They are found by the roles of its fields. */
#include "controller/kafka/wire/codec.h"

struct call;

#define KIND_TOPIC "topic"
#define KIND_GROUP "group"

struct subject {
    const char *kind;           /* A word such as KIND_TOPIC. */
    const char *name;           /* NULL for a filter of all names, a default entity, or an id that is not resolved. */
    const struct wire_uuid *id; /* Set if the request names a topic by its id. */
};

struct subjects {
    WIRE_ARRAY(struct subject) all;
    bool has_ids, is_validation;
};

/* Fills `call->subjects` from the request. */
void subjects_collect(struct call *call);
/* Gives the topics that have an id their names. `call->metadata` must have all topics, or be NULL. */
void subjects_resolve(struct call *call);
/* Returns whether a Metadata request asks for all topics. */
bool subjects_are_all_topics(const struct call *call);
/* Returns the names (char *, borrowed) of one kind. */
GPtrArray *subjects_names(const struct call *call, const char *kind);
/* Returns the kind of the names in a field of the call's request or response. */
const char *subjects_kind(const struct call *call, const struct wire_struct *s, const void *body, enum wire_role role);
/* Returns whether a message can have a name of KIND_TOPIC or KIND_GROUP in this version, or in any if that is -1. */
bool subjects_can_name(const struct wire_struct *s, int version, const char *kind);
