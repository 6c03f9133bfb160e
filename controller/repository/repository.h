#pragma once
/* The directory of --save, --diff and --apply: which files it has, and reading them. Links are followed. */
#include "controller/repository/definitions.h"
#include "controller/repository/ignored_paths.h"

struct repository {
    const char *directory;
    bool has_topics, has_access;
    GPtrArray *ignored; /* These are the patterns of ignored_paths.h. */
    GPtrArray *files;   /* These are the sorted names (char *) below access/, relative to the directory. */
};

/* Lists the files, and reads the patterns. A directory that does not exist has none. */
void repository_open(struct repository *r, const char *directory, struct complaints *c);
void repository_clear(struct repository *r);
/* Returns the content of a regular file, or NULL after complaining. */
struct bytes *repository_read(const struct repository *r, const char *file, struct complaints *c);
/* Returns the name under which the user knows a file. The caller frees it. */
char *repository_name(const struct repository *r, const char *file);
