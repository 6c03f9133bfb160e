#pragma once
/*
 * The way out of stuck states. An election acts on the whole cluster, so no finding can own one. Rules add steps
 * instead, and the steps of all rules form one sequence, in the order of their kinds. Pure.
 */
#include "controller/diagnosis/check/check.h"

enum step_kind {
    STEP_BLOCKS_ELECTION, /* The text says what a person must do before any other step. */
    STEP_AWAITED,         /* A partition has no leader until this broker starts. That alone makes no sequence. */
    STEP_COPY,            /* The text is a path. The broker is -1 for a file of the mount. */
    STEP_WRITE,           /* The text is a command. */
    STEP_ELECT,
    STEP_BLOCKS_START, /* The text says what a person must do before this broker starts, or any if it is -1. */
    STEP_SET_ASIDE,    /* The text is a directory, which is moved while its broker is stopped. */
    STEP_START,
    STEP_RESTART,
    STEP_RESTORE, /* The text is a command that takes back a write. With a broker, it runs when that has stopped. */
};

struct step {
    enum step_kind kind;
    int32_t broker;
    char *text;   /* Paths are quoted for a shell. */
    char *unless; /* NULL, or a command that succeeds when a person has done what STEP_BLOCKS_ELECTION says */
};

/* Appends the text as one printable word of a POSIX shell. Only a text that ends in a newline needs bash. */
void append_quoted(GString *out, const char *text);

/* Returns an array that owns the texts of its struct step. */
GArray *steps_new(void);
/* Sorts the steps, and returns their lines (char*). Each is a comment, or a command that must succeed before the next
 * one runs. The brokers of a real cluster are left to a person, so their steps are comments. */
GPtrArray *steps_sequence(GArray *steps, const struct survey *survey);
