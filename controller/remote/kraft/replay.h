#pragma once
/*
 * Reads a metadata log into an image: the newest snapshot, then the log from there on, and what is appended later. One
 * thread; no file is written or locked.
 */
#include "controller/remote/kraft/image.h"

struct replay;

struct replay_config {
    const char *source; /* absolute: the directory of the log, or one snapshot */
    int64_t limit;      /* as for replay_set_limit() */
    void *ctx;
    /* Something cannot be read, or not be used; the rest is. One line. */
    void (*warn)(void *ctx, const char *text);
    /* The image has taken a batch, which ends there. While the log is followed; may be NULL. */
    void (*batch)(void *ctx, struct stamp end);
};

/* Is it the name of a metadata log or of a snapshot? Looks at the disk. */
bool replay_is_source(const char *path);

/* Reads all that there is. 0; -EACCES, -ENOENT, -EUCLEAN, ... with one line; -EAGAIN: it was made anew meanwhile. */
int replay_open(const struct replay_config *config, struct replay **ret, char **ret_why);
void replay_close(struct replay *r);

/* What begins at this offset or later in the log is not read yet. INT64_MAX: all is. */
void replay_set_limit(struct replay *r, int64_t offset);

enum replay_state {
    REPLAY_END,        /* there is no more for now */
    REPLAY_HELD,       /* there is more behind the limit */
    REPLAY_INCOMPLETE, /* the last batch is being written, or was cut */
    REPLAY_STUCK,      /* what follows cannot be read; a later snapshot may help */
    REPLAY_CHANGED,    /* what was read is no longer what the disk says: open it again */
};
/* Reads what has been added. `*ret_why` (to be freed) for all but the first two: one line. */
enum replay_state replay_read(struct replay *r, char **ret_why);

/* Is there a log behind the snapshot? */
bool replay_has_log(const struct replay *r);
struct image *replay_image(struct replay *r);
/* The last record that was read. */
struct stamp replay_end(const struct replay *r);
/* Has the quorum confirmed all that was read? So it is with a single voter, and in a snapshot; else the log does not
 * say. */
bool replay_is_confirmed(const struct replay *r);
