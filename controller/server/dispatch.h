#pragma once
/* Takes a decoded request through its fault, its handler and its line in `.state/requests`. It also implements
 * call_answer(), call_part_done() and call_drop(). Network thread. */
#include "controller/server/call.h"

void dispatch_begin(struct call *call);
/* Lets the calls go on whose delay has passed, or whose line has been removed. Returns the ms until it must be called
 * again, or -1. */
int dispatch_tick(struct server *s);
