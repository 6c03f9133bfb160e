#pragma once
/* The line that a waiting read of `.state/settled` shows on its terminal. The policy supplies the text, as its answer
 * to a read of that path. Any thread may call these functions. */
#include "fs/base/requester.h"
#include "fs/fuse/terminal/notices.h"
#include "fs/tree/policy.h"

struct progress;
struct progress_reader;

struct progress *progress_new(const struct policy *policy, struct notices *notices);
/* Asks the policy nothing more. */
void progress_stop(struct progress *p);
/* Call it after the policy has answered all questions. */
void progress_free(struct progress *p);

/* Call it when the current requester begins to wait. Returns NULL if it has no terminal. */
struct progress_reader *progress_begin(struct progress *p);
/* Erases the line. It can be called more than once, and accepts NULL. */
void progress_end(struct progress_reader *r);
/* Ends the reader, and gives up the result of progress_begin(). Accepts NULL. */
void progress_release(struct progress_reader *r);
