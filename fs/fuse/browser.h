#pragma once
/* Reads a mount that has no kernel (mount_open_local()). It sends the requests that the kernel would send for cat and
 * ls, so the same code answers them. One thread; it blocks. */
#include <glib.h>

struct browser;

/* Borrows the socket. The mount must be serving. */
struct browser *browser_new(int socket);
void browser_free(struct browser *b);
/* Appends a file's content, a link's target, or a directory's names in sorted lines. `path` is absolute, and has no
 * `.` or `..`. 0, or an errno; then `out` may have a part of it. */
int browser_read(struct browser *b, const char *path, GString *out);
