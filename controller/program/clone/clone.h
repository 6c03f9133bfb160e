#pragma once
/*
 * A new cluster for rehearsals, from a copy of another one's tree: its own tree, a properties file for each broker, and
 * words on what is not as in the original. Pure; one thread. The mirror must outlive the clone, and not change.
 */
#include "controller/program/clone/contents.h"
#include "controller/kafka/properties.h"
#include "fs/tree/mirror.h"

struct clone;

struct clone_broker {
    int32_t id;
    bool dead;        /* it was not registered */
    char *rack;       /* NULL: none, or not known */
    char *properties; /* the text of its file */
};

/* `files`: what is known of static settings (struct broker_config, borrowed), since a tree has none; may be empty.
 * `starting` (int32_t; may be NULL): brokers that count as alive although they are not registered yet.
 * `contents` is borrowed; NULL: the clone keeps the staged values and groups of the tree. */
struct clone *clone_new(struct mirror *original, const char *cluster_id, const GPtrArray *files, const GArray *starting,
        const struct contents *contents);
void clone_free(struct clone *c);
/* Of struct clone_broker, in the order of their ids. */
const GArray *clone_brokers(const struct clone *c);
/* Hands each node of the new tree to `add(arg, ...)`, parents first. 0, or -EINVAL with the node that was refused. */
int clone_tree(struct clone *c, node_taker *add, void *arg, char **ret_why);
/* What was assumed and what was left out, some lines of text. After clone_tree(). */
char *clone_report(const struct clone *c);
