#pragma once
/* What has become of one process's removal of one file. The rules report events to history_note_removal(). Pure. */

enum removal_state {
    REMOVAL_NONE,            /* There is nothing to undo, for example because the file has been written since. */
    REMOVAL_DONE,            /* The file is gone, and the history has its old value. */
    REMOVAL_HELD,            /* The policy holds the removal for a confirmation, so the file is still there. */
    REMOVAL_PRETENDED,       /* The file stays, but the process was told that it is gone, and may create it as new. */
    REMOVAL_HELD_PRETENDED,  /* The removal is held, but the process was told that the file is gone. */
    REMOVAL_RESTORED,        /* The process has failed to replace the file, so the removal is undone. */
    REMOVAL_RESTORED_HIDDEN, /* The removal is undone, but the process may still create the file as a new one. */
    REMOVAL_KEPT,            /* The process has then tried to remove the restored file, and was told that it is gone. */
    REMOVAL_REOPENED,        /* The process has created the restored file again, for another attempt to replace it. */
};

enum removal_event {
    ON_REMOVED,       /* The process has removed the file, which had a value. */
    ON_HELD,          /* It has tried to remove the file, and the policy holds that request. */
    ON_OWN_CHANGE,    /* It has written the file, or has made a new attempt to remove it. */
    ON_ANY_CHANGE,    /* The same, but it may have been another process. */
    ON_PRETENDED,     /* The process is told that its unlink has succeeded, but the file stays. */
    ON_CREATED,       /* It opens the file as a new one. */
    ON_FAILED_WRITE,  /* It has failed to write a replacement. */
    ON_FAILED_CREATE, /* It has failed to create a replacement, such as a link, and may copy the file instead. */
};

// clang-format off
#define REMOVAL_ROW(from, a, b, c, d, e) [REMOVAL_##from] = \
        {REMOVAL_DONE, REMOVAL_HELD, REMOVAL_NONE, REMOVAL_##a, REMOVAL_##b, REMOVAL_##c, REMOVAL_##d, REMOVAL_##e}
/* The next state for each state and event. The first three events always lead to DONE, HELD and NONE. */
static const enum removal_state removal_next[][ON_FAILED_CREATE + 1] = {
    /*          state            ON_ANY_CHANGE    ON_PRETENDED    ON_CREATED  ON_FAILED_WRITE  ON_FAILED_CREATE */
    REMOVAL_ROW(NONE,            NONE,            PRETENDED,      NONE,       NONE,            NONE),
    REMOVAL_ROW(DONE,            NONE,            DONE,           DONE,       RESTORED,        RESTORED_HIDDEN),
    REMOVAL_ROW(HELD,            NONE,            HELD_PRETENDED, HELD,       RESTORED,        RESTORED),
    REMOVAL_ROW(PRETENDED,       NONE,            PRETENDED,      NONE,       PRETENDED,       PRETENDED),
    REMOVAL_ROW(HELD_PRETENDED,  NONE,            HELD_PRETENDED, HELD,       RESTORED_HIDDEN, RESTORED_HIDDEN),
    REMOVAL_ROW(RESTORED,        RESTORED,        KEPT,           RESTORED,   RESTORED,        RESTORED),
    REMOVAL_ROW(RESTORED_HIDDEN, RESTORED_HIDDEN, KEPT,           REOPENED,   RESTORED_HIDDEN, RESTORED_HIDDEN),
    REMOVAL_ROW(KEPT,            KEPT,            KEPT,           REOPENED,   KEPT,            KEPT),
    REMOVAL_ROW(REOPENED,        REOPENED,        REOPENED,       REOPENED,   RESTORED,        RESTORED),
};
