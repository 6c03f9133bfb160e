#pragma once
/*
 * The listener of /config/changes (ZkNodeChangeNotificationListener): each notification is processed once, in the order
 * of its number, whatever becomes of it; old ones are purged. Single-threaded, over config_manager_env.
 */
#include "controller/config/entity.h"
#include "controller/config/manager.h"

struct notification_listener;

/* `changed(arg, entity)`: its configuration is to be read again. `broker_id` is named in what is written to
 * `.state/errors`. */
struct notification_listener *notification_listener_new(const struct config_manager_env *env, int32_t broker_id,
        int64_t expiry_ms, void (*changed)(void *arg, const struct config_entity *entity), void *arg);
void notification_listener_free(struct notification_listener *l);
/* The broker starts, and reads all entities after this. So the notifications that are there are only counted and
 * checked, and expired ones purged without a word. */
void notification_listener_start(struct notification_listener *l);
/* The feed made the child `name`: processed without listing the others, since the feed has no gaps. */
void notification_listener_created(struct notification_listener *l, const char *name);
/* Returns the highest number that it has processed, or -1. */
int64_t notification_listener_last(const struct notification_listener *l);

/* Returns the number that follows the length of the prefix, whatever the prefix is, or -1 if there is none. */
int64_t notification_number(const char *name);
