#pragma once
/*
 * What a cluster looks like to somebody who has only its tree: where no controller is active in this process, because
 * the mount is read-only, no broker runs, or the cluster is not ours. It reads what a new controller reads, by the same
 * code, into the same context, and answers the same questions; it decides, writes and sends nothing. What only the
 * memory of the cluster's own controller has (how far the deletion of each replica is) is as that one would begin.
 *
 * Pure, as the controller is; every function is called on one thread.
 */
#include "controller/core/controller.h"

struct observer;

/* Of `env` it uses get, children, below and broker_fault. */
struct observer *observer_new(const struct controller_env *env);
void observer_free(struct observer *o);
/* The tree has changed (controller_event_of_change()). What this concerns is read again when somebody asks. */
void observer_note(struct observer *o, const struct controller_event *event);
/* Changes were missed: everything is read again when somebody asks. Costs nothing if nobody has asked. */
void observer_forget(struct observer *o);
/* For controller_show() of this view: the tree as it is, but for changes that are still to be noted. Valid until
 * the next call. */
struct controller *observer_look(struct observer *o, enum controller_view view);
