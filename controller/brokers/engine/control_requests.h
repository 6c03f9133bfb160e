#pragma once
/* The controller's requests meet the lines of `.state/faults`, and get their lines in `.state/requests`. */
#include "controller/brokers/faults/faults.h"
#include "fs/base/journal.h"

/* Implements broker_env.inject_faults. */
void control_requests_inject(
        struct faults *faults, int32_t broker, const struct control_request *r, struct control_response *response);
void control_requests_log(
        struct journal *log, int32_t broker, const struct control_request *r, const struct control_response *response);
