#pragma once
/*
 * When each config, quota and ACL file was last read from the cluster. A time is that of the request, as
 * monotonic_ms(), so the cluster had the value then or later. Any thread may call these functions.
 */
#include <glib.h>
#include <stdint.h>
#include "fs/base/clock.h"

#define NEVER_READ INT64_MIN

struct ages;

struct ages *ages_new(void);
void ages_free(struct ages *a);

/* The directories of all configs, quotas and ACLs. NULL ends the list. */
extern const char *const settings_directories[];
/* Returns the directory of the settings that holds this file, such as /config/users or /kafka-acl. Returns NULL for a
 * path that is no config, quota or ACL file. */
const char *settings_directory_of(const char *path);

/* `path` is one file, or a directory of settings_directory_of(), which stands for all its files. */
void ages_note(struct ages *a, const char *path, int64_t read_ms);
void ages_forget(struct ages *a, const char *path);
/* Returns when the file was last read, alone or with its directory, or NEVER_READ. */
int64_t ages_read_ms(struct ages *a, const char *path);
/* Returns the earliest of all times, and at most `now_ms`. It looks at every topic. */
int64_t ages_oldest_ms(struct ages *a, int64_t now_ms);
