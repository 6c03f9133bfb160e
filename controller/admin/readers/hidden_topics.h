#pragma once
/*
 * Finds out whether ACLs hide topics from this user. Metadata omits such topics without an error. These functions
 * block.
 *
 * A running broker lists all its logs, whatever the topics' ACLs say. For a broker that is down, the user must be
 * allowed to describe every topic instead. One made-up name does not prove that: with allow.everyone.if.no.acl.found,
 * or beside a Deny, only the names that an ACL matches are hidden. So each name and prefix in the topics' ACLs is tried
 * too.
 */
#include "controller/admin/readers/inventory.h"

enum topic_access {
    TOPICS_ALL_SHOWN,     /* the cluster has no authorizer */
    TOPICS_NONE_DENIED,   /* no name was denied, but an authorizer can have rules that this user cannot read */
    TOPICS_MAY_BE_HIDDEN, /* the query has failed, with the reason */
};

/* Tries the made-up name and the names in the ACLs. */
enum topic_access check_topic_access(struct query *q);
/* Also searches the log dirs of the running brokers. Call it before saying that a broker which is down has no
 * replica. */
enum topic_access check_none_hidden(struct query *q);
/* Returns the words that must follow "no replica". They are empty if no topic can be hidden. */
const char *topic_access_words(enum topic_access access);
/* Tries only the made-up name, and returns whether it was denied. It fails the query only if no broker responds. */
bool live_hides_topics(struct query *q);
/* Fails the query unless it can show that no topic is missing. Call it after `logs`. */
void live_check_complete(struct query *q, const struct inventory *v);
