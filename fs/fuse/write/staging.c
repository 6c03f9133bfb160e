#include "fs/fuse/write/staging.h"

#include <errno.h>
#include <string.h>
#include "fs/base/encoding.h"

struct staging {
    struct staging_budget *budget;
    size_t max;
    GByteArray *content;
    size_t reserved;          /* what the budget has been charged */
    size_t write_end;         /* end of the last write */
    bool uncut;               /* a document ends there, and something follows */
    struct json_reader *json; /* It has read the content up to `json_end`. NULL: to be made anew. */
    size_t json_end;
    size_t blank_end; /* Only a byte order mark and white space come before this offset. */
    unsigned json_flags;
    /* to take the last change back */
    GByteArray *undo_bytes; /* what stood at undo_offset */
    size_t undo_offset, undo_len;
};

struct staging *staging_new(struct staging_budget *budget, size_t max)
{
    struct staging *s = g_new0(struct staging, 1);
    s->budget = budget;
    s->max = max;
    s->json_flags = JSON_NUL;
    s->content = g_byte_array_new();
    s->undo_bytes = g_byte_array_new();
    return s;
}

void staging_allow_last_comma(struct staging *s)
{
    s->json_flags |= JSON_OBJECT_COMMA;
}

void staging_free(struct staging *s)
{
    if (!s)
        return;
    atomic_fetch_sub(&s->budget->used, s->reserved);
    g_byte_array_unref(s->content);
    g_byte_array_unref(s->undo_bytes);
    json_reader_free(s->json);
    g_free(s);
}

/* Charges the budget for a content of `len` bytes. */
static int reserve(struct staging *s, size_t len)
{
    if (len > s->max)
        return -EFBIG;
    if (len <= s->reserved)
        return 0;
    size_t more = len - s->reserved;
    if (atomic_fetch_add(&s->budget->used, more) + more > s->budget->max) {
        atomic_fetch_sub(&s->budget->used, more);
        return -ENOSPC;
    }
    s->reserved = len;
    return 0;
}

/* The parser cannot go back: what it has been fed must not change. */
static void changed_from(struct staging *s, size_t offset)
{
    if (offset < s->blank_end)
        s->blank_end = 0;
    if (offset < s->json_end)
        g_clear_pointer(&s->json, json_reader_free);
}

static void remember(struct staging *s, size_t offset, size_t len)
{
    s->undo_len = s->content->len;
    s->undo_offset = MIN(offset, s->content->len);
    g_byte_array_set_size(s->undo_bytes, 0);
    size_t rest = s->content->len - s->undo_offset;
    if (rest > 0)
        g_byte_array_append(s->undo_bytes, s->content->data + s->undo_offset, (guint)MIN(len, rest));
}

static void resize(struct staging *s, size_t len)
{
    size_t old = s->content->len;
    g_byte_array_set_size(s->content, (guint)len);
    if (len > old)
        memset(s->content->data + old, 0, len - old);
}

int staging_set(struct staging *s, const void *data, size_t len)
{
    int rc = reserve(s, len);
    if (rc < 0)
        return rc;
    changed_from(s, 0);
    g_byte_array_set_size(s->content, 0);
    g_byte_array_append(s->content, data, (guint)len);
    s->write_end = len;
    remember(s, len, 0);
    return 0;
}

int staging_write(struct staging *s, size_t offset, const void *data, size_t len)
{
    if (offset > s->max || len > s->max - offset)
        return -EFBIG;
    int rc = reserve(s, MAX(offset + len, s->content->len));
    if (rc < 0)
        return rc;
    remember(s, offset, len);
    changed_from(s, s->undo_offset);
    if (offset + len > s->content->len)
        resize(s, offset + len);
    if (len > 0)
        memcpy(s->content->data + offset, data, len);
    s->write_end = offset + len;
    return 0;
}

int staging_truncate(struct staging *s, size_t len)
{
    int rc = reserve(s, len);
    if (rc < 0)
        return rc;
    remember(s, len, s->max);
    changed_from(s, s->undo_offset);
    resize(s, len);
    s->write_end = len;
    return 0;
}

void staging_undo(struct staging *s)
{
    changed_from(s, s->undo_offset);
    resize(s, s->undo_len);
    if (s->undo_bytes->len > 0)
        memcpy(s->content->data + s->undo_offset, s->undo_bytes->data, s->undo_bytes->len);
    g_byte_array_set_size(s->undo_bytes, 0);
    s->undo_offset = s->undo_len;
}

const char *staging_data(const struct staging *s)
{
    return s->content->data ? (const char *)s->content->data : "";
}

size_t staging_len(const struct staging *s)
{
    return s->content->len;
}

/* Where the value begins: after a byte order mark. While the mark is not complete, at the end. */
static size_t value_start(const struct staging *s)
{
    return encoding_mark_begun(staging_data(s), s->content->len);
}

/* Each write asks this, so the search goes on where the last one has ended. */
bool staging_is_blank(struct staging *s)
{
    s->blank_end = MAX(s->blank_end, encoding_mark(staging_data(s), s->content->len));
    while (s->blank_end < s->content->len && g_ascii_isspace(s->content->data[s->blank_end]))
        s->blank_end++;
    return s->blank_end == s->content->len;
}

bool staging_begins_object(struct staging *s)
{
    return !staging_is_blank(s) && s->content->data[s->blank_end] == '{';
}

enum verdict staging_check_json(struct staging *s, char **ret_why)
{
    g_autofree char *why = NULL;
    size_t start = value_start(s);
    s->uncut = false;
    if (start == s->content->len)
        return VERDICT_EMPTY;
    if (!s->json)
        s->json = json_reader_new(s->json_flags);
    s->json_end = s->content->len;
    enum verdict v = json_reader_check(s->json, staging_data(s) + start, s->content->len - start, &why);
    if (v == VERDICT_PREFIX && !staging_begins_object(s)) {
        *ret_why = g_strdup("expected a JSON object: {...}");
        return VERDICT_IMPOSSIBLE;
    }
    if (v != VERDICT_IMPOSSIBLE)
        return v;
    if (s->write_end < s->content->len) {
        struct json_reader *before = json_reader_new(s->json_flags);
        enum verdict going_on =
                json_reader_check(before, staging_data(s) + start, MAX(s->write_end, start) - start, NULL);
        json_reader_free(before);
        s->uncut = going_on == VERDICT_COMPLETE;
        if (going_on != VERDICT_IMPOSSIBLE)
            return VERDICT_PREFIX;
    }
    *ret_why = g_steal_pointer(&why);
    return v;
}

bool staging_uncut(const struct staging *s)
{
    return s->uncut;
}

enum verdict staging_check_number(const struct staging *s, char **ret_why)
{
    const char *start = staging_data(s) + value_start(s), *p = start, *end = staging_data(s) + s->content->len;
    if (p == end)
        return VERDICT_EMPTY;
    if (*p == '-')
        p++;
    const char *digits = p;
    while (p < end && g_ascii_isdigit(*p))
        p++;
    g_autofree char *number = g_strndup(start, (size_t)(p - start));
    errno = 0;
    g_ascii_strtoll(number, NULL, 10);
    if (errno == ERANGE) {
        *ret_why = g_strdup("the number does not fit in 64 bits");
        return VERDICT_IMPOSSIBLE;
    }
    p += p > digits && p < end && *p == '\r';
    if (p == end)
        return VERDICT_PREFIX;
    if (p > digits && *p == '\n' && p + 1 == end)
        return VERDICT_COMPLETE;
    *ret_why = g_strdup("expected a number: digits and an optional newline");
    return VERDICT_IMPOSSIBLE;
}
