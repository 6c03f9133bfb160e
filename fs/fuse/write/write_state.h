#pragma once
/*
 * What has become of the value that is being written through one handle. In each state:
 *
 *                what is staged              a write, a truncation      a close               the last close
 *   NONE         nothing but white space     begins                     nothing [1]           nothing [1]
 *   BEGUN        has not been applied        goes on                    applies it [2]        drops it, and says so
 *   TAKEN        has been applied            begins the next one [3]    nothing               nothing
 *   REFUSED      what stood before the       goes on from there         nothing               nothing
 *                write that was refused
 *   SPOILED      a part of a value, whose    fails; a truncation        nothing               nothing
 *                rest was refused            begins anew
 *   ABANDONED    is a killed writer's        goes on                    nothing               drops it, and says so
 *
 *   [1] A new or truncated file may be meant to be empty: write_at_close.c, write_empty.c.
 *   [2] Not JSON, which is applied by the write that completes it.
 *   [3] White space after JSON, and the newline of a last line, belong to what has been applied.
 *
 * Every refusal leaves NONE, and white space does not leave REFUSED. So the reason stays the last line of
 * `.state/errors`.
 *
 * An open begins with NONE, or with TAKEN if it has made an empty node.
 */
enum write_state { WRITE_NONE, WRITE_BEGUN, WRITE_TAKEN, WRITE_REFUSED, WRITE_SPOILED, WRITE_ABANDONED };

/* The state after one of these has come about. A refused write is undone: what has been applied is staged as it was. */
static inline enum write_state write_state_after(enum write_state now, enum write_state next)
{
    return next == WRITE_REFUSED && now == WRITE_TAKEN ? WRITE_TAKEN : next;
}
