#pragma once
/* The operations of paths.c for `brokers/ids/B` and `controller`. Only a broker makes its registration, and only an
 * election makes a controller. */
#include "controller/mount/namespace/actions.h"

#define CONTROLLER_IS_ELECTED "the controller is elected and cannot be set by hand. To start an election: rm controller"

/* touch starts a hosted broker, and rm kills it. */
bool plan_registration(const struct actions *a, const struct request *r, struct plan *ret);
bool refuse_registration(const struct request *r, struct plan *ret);

bool plan_controller(const struct actions *a, const struct request *r, struct plan *ret);
bool refuse_controller(const struct request *r, struct plan *ret);
