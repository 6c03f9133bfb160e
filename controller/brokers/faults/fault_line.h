#pragma once
/* One line of `.state/faults`: REQUEST EFFECT [applied] [CONDITION...]. Pure. */
#include <glib.h>
#include "controller/kafka/requests.h"

#define ANY_REQUEST "*"
#define STOP_REPLICA "StopReplica"

/* A request that hosted brokers serve to clients, and the conditions that can match it. */
struct served_request {
    const char *name;
    bool names_topics, names_groups;
};

enum fault_effect { FAULT_ERROR, FAULT_DROP, FAULT_DELAY, FAULT_HOLD };

/* It does not change after it has been parsed, so any thread may keep a reference. */
typedef struct fault_line {
    char *text; /* Its words, with one space between them and without a comment. */
    char *request;
    enum fault_effect effect;
    enum kafka_error error;
    int64_t delay_ms;
    bool is_applied;              /* The effect comes after the request has been carried out. */
    int32_t broker;               /* -1 matches every broker. */
    char *topic, *group, *client; /* Each is a shell pattern, or NULL. */
    uint64_t after, count;        /* `count` is 0 if the line is never used up. */
} FaultLine;

/* Returns the line, or NULL with a reason. `served` holds struct served_request. */
FaultLine *fault_line_parse(const char *text, const GArray *served, char **ret_why);
FaultLine *fault_line_ref(FaultLine *line);
void fault_line_unref(FaultLine *line);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(FaultLine, fault_line_unref)

/* Returns whether one of a line's patterns matches the name. A NULL pattern matches every name. An empty
 * name counts as `-`, as it does in `.state/requests`. */
bool fault_pattern_matches(const char *pattern, const char *name);
