#pragma once
/* How much of a cluster the first reading takes. A mount needs all of it, and --cat only what its paths need. Pure. */
#include <glib.h>
#include <stdbool.h>

/* The brokers, the controller and the features come with any topic. */
enum scope_part {
    SCOPE_OFFSETS_TOPIC = 1 << 0,  /* the assignment of __consumer_offsets */
    SCOPE_TOPICS = 1 << 1,         /* all assignments, partition states and moves, and the fenced brokers */
    SCOPE_TOPIC_CONFIGS = 1 << 2,  /* of all topics; it needs SCOPE_TOPICS */
    SCOPE_BROKER_CONFIGS = 1 << 3, /* it needs SCOPE_TOPICS, which shows the brokers that are down */
    SCOPE_LISTED_CONFIGS = 1 << 4, /* of groups and client metrics */
    SCOPE_ACLS = 1 << 5,
    SCOPE_QUOTAS = 1 << 6,
    SCOPE_TOPIC_NAMES = 1 << 7, /* alone, it spares most of the work of SCOPE_TOPICS */
    SCOPE_ALL = (1 << 8) - 1,
};

/* A zeroed one needs nothing. */
struct scope {
    unsigned parts;
    GPtrArray *topics; /* paths of single topics or their configs; may be NULL */
};

/* Adds what it takes to show this path, which is absolute and not in `.state`. */
void scope_add_path(struct scope *s, const char *path);
/* Adds the assignment, the partition states and the moves of one topic. */
void scope_add_topic(struct scope *s, const char *name);
void scope_clear(struct scope *s);
