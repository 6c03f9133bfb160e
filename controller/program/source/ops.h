#pragma once
/* What each source implements. To add one, define this struct beside its code and list it in `sources` in source.c. */
#include "controller/program/source/chroot.h"
#include "controller/program/source/source.h"

struct source_ops {
    struct cluster_kind kind;
    /* The source's name (to be freed) if the options name such a source, else NULL. */
    char *(*probe)(const struct source_options *o);
    /* Refuses options that do not apply. A source without `load` must reject SOURCE_LOAD here or in `probe`. */
    int (*check)(const struct source *s, char **ret_why);
    /* Sets `s->store`, `s->executor` or `s->poller` if it is live, and `s->state` if it needs one. */
    int (*open)(struct source *s, const struct source_mount *mount, const struct store_config *config, char **ret_why);
    int (*read)(const struct source *s, const struct source_reader *reader, char **ret_why);
    char *(*status)(const struct source *s);

    /* The rest is optional. */
    /* Adds to `s->name` what the options say, before `check`. */
    int (*complete)(struct source *s, char **ret_why);
    struct source_health (*health)(const struct source *s); /* default: up and current */
    /* Default: store_load(), narrowed to the cluster's chroot. */
    int (*load_mirror)(struct source *s, const struct source_mount *mount, char **ret_why);
    /* Revises the verdict of chroot_filter_finish() with what lies beside the tree. */
    enum chroot_result (*judge)(const struct source *s, enum chroot_result result, char **text);
    gen_t (*feed)(void *state, const struct commit *commit);
    void (*connection)(void *state, enum store_state now, const char *why);
    void (*stop)(void *state); /* ends its threads, before the store is closed */
    void (*free)(void *state);
    /* Visits the whole tree, with all chroots. The default is `read`. Neither gets a `fault` for a dump. */
    int (*dump)(const struct source *s, const struct source_reader *reader, char **ret_why);
    int (*load)(const struct source *s, char **ret_why);
};
