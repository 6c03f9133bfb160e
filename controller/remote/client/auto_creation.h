#pragma once
/*
 * Some servers, such as KafScale, create every topic that a Metadata request names, whatever AllowAutoTopicCreation
 * says. They show themselves by having a topic with the name of the access probe. From then on no request names a
 * topic, not even a listed one, which may just have been deleted. All topics are requested instead, and the asker gets
 * its part.
 */
#include "controller/remote/client/peer_context.h"

/* Returns the body to send for this question, which lasts as long as the question's memory. */
const void *auto_creation_request(const struct peer_context *c, struct client_question *q);
/* Looks for the probe's name in a response, and returns the response for the asker. */
const void *auto_creation_response(struct peer_context *c, const struct client_question *q, const void *response);
