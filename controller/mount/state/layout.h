#pragma once
/* Lays out the files for people: aligned columns, wrapped text and progress bars, all in plain ASCII. Pure. */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

enum { SCREEN_COLUMNS = 80 };
#define UNKNOWN_WORD "unknown"

/* Percent-encodes each byte that is not printable ASCII, so that no name can forge a line or drive a terminal. */
void append_ascii(GString *out, const char *text);
/* Appends `label` and then the text, in lines that fit the screen and are indented by `indent` after the first. If it
 * needs more than `max_lines`, the last one ends with "...". 0 means no limit. */
void append_wrapped(GString *out, const char *label, const char *text, unsigned indent, unsigned max_lines);
/* Appends a bar such as "[####------]". It is full only when `done` has reached `total`. */
void append_bar(GString *out, int64_t done, int64_t total, unsigned width);
/* Returns `part` as a percentage of `total`, rounded down, from 0 to 100. `total` must be positive. */
int percent_of(int64_t part, int64_t total);

struct sheet;

/* `headers` has the columns' titles, separated by commas. One that begins with `>` is aligned to the right. */
struct sheet *sheet_new(const char *headers);
void sheet_free(struct sheet *s);
typedef struct sheet Sheet;
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Sheet, sheet_free)

/* Each adds the next cell. A row ends when it has a cell for each column. A negative number is unknown. */
void sheet_text(struct sheet *s, const char *text);
void sheet_id(struct sheet *s, int64_t id);
void sheet_count(struct sheet *s, int64_t count);
void sheet_size(struct sheet *s, int64_t bytes);
void sheet_time(struct sheet *s, int64_t time_ms, int64_t now_ms);

void sheet_append(const struct sheet *s, GString *out);
