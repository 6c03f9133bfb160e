#pragma once
/*
 * Unless the mount forbids it, a broker creates the missing topics that a Metadata request names, as Kafka's
 * AutoTopicCreationManager does in ZooKeeper mode. The broker that was asked writes the topic itself, with its own
 * settings, and does not wait for the controller. The client gets LEADER_NOT_AVAILABLE and asks again.
 */
#include "controller/server/call.h"

/* Takes a Metadata call whose response is complete. If creation is allowed, it first creates the topics that the
 * response calls unknown, and replaces their error codes. It then sends the response. */
void auto_creation_answer(struct call *call);
