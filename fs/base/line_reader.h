#pragma once
/*
 * Reads text line by line, as editors save it: UTF-8 byte order marks are dropped, and LF, CRLF or CR ends a line.
 * Other bytes are passed on unchanged. Memory use depends on the longest line only.
 */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

struct text_line {
    char *text; /* without the line end, followed by a NUL; may be changed, and is valid until the next call */
    size_t len;
    size_t number; /* from 1 */
    bool ended;    /* false: the input ends within this line */
};

struct line_reader;

/* `in` is borrowed. The limits are in bytes, and multiples of 1 MiB. */
struct line_reader *line_reader_new(FILE *in, size_t max_line, uint64_t max_size);
void line_reader_free(struct line_reader *r);

/* 1: a line; 0: the end; or -errno with a reason: -EFBIG above a limit, -EINVAL for another encoding. */
int line_reader_next(struct line_reader *r, struct text_line *ret, char **ret_why);
