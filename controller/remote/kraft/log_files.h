#pragma once
/* The files of a metadata log: `OFFSET.log`, and snapshots `OFFSET-EPOCH.checkpoint`. */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

struct snapshot_id {
    int64_t offset; /* the snapshot holds everything below it */
    int32_t epoch;
};

struct log_files {
    GArray *segments;  /* int64_t, their first offsets, in order */
    GArray *snapshots; /* struct snapshot_id, the newest first */
};

/* Is it a snapshot's name? */
bool snapshot_id_parse(const char *name, struct snapshot_id *ret);
/* Looks into the directory. 0 or -errno with one line. Free with log_files_clear() when it is 0. */
int log_files_list(const char *dir, struct log_files *ret, char **ret_why);
void log_files_clear(struct log_files *f);
/* The segment that `offset` is in, or would be; -1: none reaches back to it. */
int64_t log_files_segment_of(const struct log_files *f, int64_t offset);
/* Reads a small file beside the log, such as quorum-state. 0, or -errno with one line. */
int log_files_read_text(const char *dir, const char *name, char **ret, char **ret_why);
/* To be freed. */
char *segment_path(const char *dir, int64_t offset);
char *snapshot_path(const char *dir, struct snapshot_id id);
