#include "fs/base/json_reader.h"

#include <glib.h>
#include <math.h>
#include <stdbool.h>
#include <string.h>
#include <yajl/yajl_parse.h>
#include "fs/base/text.h"

enum { KAFKA_MAX_DEPTH = 1000, EXACT_DIGITS = 15, ESCAPE_LEN = sizeof "\\uD800" - 1, LONG_TOKEN = 1024 };

/* cJSON_Delete() frees this like one of its own items. */
struct item {
    cJSON json;
    size_t offset;
};

struct json_reader {
    yajl_handle yajl;
    unsigned flags;
    bool keeps_tree;
    const char *text;
    size_t len;
    char *patched;   /* This copy of the text replaces it after an unpaired surrogate. */
    size_t valid;    /* The text is UTF-8 up to here. */
    bool in_string;  /* `screened` is inside a string. */
    size_t screened; /* screen() has looked at the text up to here. */
    size_t fed;      /* yajl has got the text up to here. */
    size_t next;     /* yajl has reported the tokens up to here. */
    char separator;  /* This colon or comma may follow at `next`. */
    bool is_muted;   /* yajl is reading tokens that the text does not have. */
    GPtrArray *open; /* These are the containers that have not ended, with the innermost last. */
    unsigned n_values;
    cJSON *root;
    cJSON *member; /* This has its key, and waits for its value. */
    bool is_complete;
    char *why;
    size_t fault_offset;
};

size_t json_offset(const cJSON *item)
{
    return ((const struct item *)item)->offset;
}

char *json_position(const char *text, size_t offset)
{
    size_t line = 1, column = 1;
    for (const char *c = text; c < text + offset; c++) {
        line += *c == '\n';
        column = *c == '\n' ? 1 : column + ((*c & 0xC0) != 0x80);
    }
    return g_strdup_printf("line %zu, column %zu", line, column);
}

/* ---- faults ---- */

/* Keeps the first fault. It returns false, with which a callback stops yajl. */
G_GNUC_PRINTF(3, 4) static bool fail(struct json_reader *r, size_t offset, const char *format, ...)
{
    if (r->why || (r->is_complete && r->flags & JSON_AS_KAFKA))
        return false;
    va_list args;
    va_start(args, format);
    g_autofree char *position = json_position(r->text, offset), *what = g_strdup_vprintf(format, args);
    va_end(args);
    r->why = g_strdup_printf("%s: %s", position, what);
    r->fault_offset = offset;
    return false;
}

static cJSON *innermost(const struct json_reader *r)
{
    return r->open->len > 0 ? r->open->pdata[r->open->len - 1] : NULL;
}

/* Returns where the next token begins. yajl reports only where one ends. */
static size_t next_token(struct json_reader *r)
{
    for (; r->next < r->len; r->next++) {
        char c = r->text[r->next];
        if (r->separator && c == r->separator)
            r->separator = '\0';
        else if (c != ' ' && c != '\n' && c != '\t' && c != '\r')
            break;
    }
    return r->next;
}

static const char *expected_token(const struct json_reader *r)
{
    bool in_object = cJSON_IsObject(innermost(r));
    if (r->separator)
        return r->separator == ':' ? "':'" : in_object ? "',' or '}'" : "',' or ']'";
    return in_object && !r->member ? "a key in quotes" : "a value";
}

static bool is_number_start(char c)
{
    return c == '-' || g_ascii_isdigit(c);
}

static bool fail_at_token(struct json_reader *r)
{
    size_t at = next_token(r);
    guchar c = (guchar)r->text[at];
    if (r->is_complete)
        return fail(r, at, "unexpected text after the value");
    if (!g_ascii_isgraph(c))
        return fail(r, at, "expected %s, not byte 0x%02X", expected_token(r), c);
    if (!r->separator && c == '"')
        return fail(r, at, "this string has no closing quote, a control character or a wrong escape");
    if (!r->separator && is_number_start((char)c) && (r->member || !cJSON_IsObject(innermost(r))))
        return fail(r, at, "this number lacks a digit");
    return fail(r, at, "expected %s, not '%c'", expected_token(r), c);
}

/* ---- yajl's callbacks ---- */

/* Passes the token that yajl reports. It fails after a vertical tab or a form feed, which yajl takes for spaces. */
static bool pass_token(struct json_reader *r, size_t *ret_offset)
{
    *ret_offset = next_token(r);
    if (r->text[r->next] == '\v' || r->text[r->next] == '\f')
        return fail_at_token(r);
    r->next = r->fed + yajl_get_bytes_consumed(r->yajl);
    r->separator = '\0';
    return true;
}

/* Returns the item that the token belongs to, or NULL after a fault. */
static cJSON *item_of_token(struct json_reader *r)
{
    size_t offset;
    if (!pass_token(r, &offset))
        return NULL;
    if (r->member)
        return g_steal_pointer(&r->member);
    if (++r->n_values > JSON_MAX_VALUES) {
        fail(r, offset, "a document may have at most %d values", JSON_MAX_VALUES);
        return NULL;
    }
    struct item *item = cJSON_malloc(sizeof *item);
    *item = (struct item){.offset = offset};
    if (r->root)
        cJSON_AddItemToArray(innermost(r), &item->json);
    else
        r->root = &item->json;
    return &item->json;
}

static bool end_value(struct json_reader *r)
{
    r->is_complete = r->open->len == 0;
    r->separator = r->is_complete ? '\0' : ',';
    if (!r->keeps_tree && !r->is_complete)
        cJSON_Delete(g_steal_pointer(&innermost(r)->child));
    return true;
}

static bool set_value(struct json_reader *r, cJSON *item, int type)
{
    if (!item)
        return false;
    item->type = type;
    return end_value(r);
}

static bool copy_text(struct json_reader *r, const cJSON *item, const char *text, size_t len, char **ret)
{
    size_t nuls = 0;
    for (size_t i = 0; i < len; i++)
        nuls += text[i] == '\0';
    if (nuls > 0 && !(r->flags & JSON_NUL))
        return fail(r, json_offset(item), "the character U+0000 is not allowed");
    char *out = *ret = cJSON_malloc(len + nuls + 1);
    for (size_t i = 0; i < len; i++) {
        if (text[i] == '\0')
            out = stpcpy(out, TEXT_NUL);
        else
            *out++ = text[i];
    }
    *out = '\0';
    return true;
}

static int on_null(void *r)
{
    return set_value(r, item_of_token(r), cJSON_NULL);
}

static int on_boolean(void *r, int value)
{
    return set_value(r, item_of_token(r), value ? cJSON_True : cJSON_False);
}

static int on_number(void *arg, const char *text, size_t len)
{
    struct json_reader *r = arg;
    size_t at = next_token(r), sign = *text == '-', end = sign;
    cJSON *item = item_of_token(r);
    int64_t integer = 0;
    if (!item)
        return false;
    if (r->next < r->len && g_ascii_isdigit(r->text[r->next]))
        return fail(r, at, "a number with a leading zero");
    for (; end < MIN(len, sign + EXACT_DIGITS) && g_ascii_isdigit(text[end]); end++)
        integer = integer * 10 + (text[end] - '0');
    if (end < len)
        copy_text(r, item, text, len, &item->valuestring);
    double value = end < len ? g_ascii_strtod(item->valuestring, NULL) : (double)(sign ? -integer : integer);
    if (!isfinite(value) && !(r->flags & JSON_AS_KAFKA))
        return fail(r, at, "a number that is too large");
    cJSON_SetNumberHelper(item, value);
    return set_value(r, item, cJSON_Number);
}

static int on_string(void *arg, const unsigned char *text, size_t len)
{
    struct json_reader *r = arg;
    if (r->is_muted)
        return true;
    cJSON *item = item_of_token(r);
    return item && copy_text(r, item, (const char *)text, len, &item->valuestring) && set_value(r, item, cJSON_String);
}

static int on_key(void *arg, const unsigned char *text, size_t len)
{
    struct json_reader *r = arg;
    if (r->is_muted)
        return true;
    r->member = item_of_token(r);
    r->separator = ':';
    return r->member && copy_text(r, r->member, (const char *)text, len, &r->member->string);
}

static bool begin_container(struct json_reader *r, int type)
{
    unsigned max_depth = r->flags & JSON_AS_KAFKA ? KAFKA_MAX_DEPTH : JSON_MAX_DEPTH;
    if (r->open->len == max_depth)
        return fail(r, next_token(r), "nested deeper than %u levels", max_depth);
    cJSON *item = item_of_token(r);
    if (!item)
        return false;
    item->type = type;
    g_ptr_array_add(r->open, item);
    return true;
}

static int on_object(void *r)
{
    return begin_container(r, cJSON_Object);
}

static int on_array(void *r)
{
    return begin_container(r, cJSON_Array);
}

static int compare_keys(const void *a, const void *b)
{
    return strcmp((*(cJSON *const *)a)->string, (*(cJSON *const *)b)->string);
}

/* Sorting is slower than hashing, but no choice of keys makes it quadratic. GLib's sort is stable. */
static bool check_duplicates(struct json_reader *r, cJSON *object)
{
    g_autoptr(GPtrArray) members = g_ptr_array_new();
    for (cJSON *member = object->child; member; member = member->next)
        g_ptr_array_add(members, member);
    g_ptr_array_sort(members, compare_keys);
    for (guint i = 1; i < members->len; i++) {
        cJSON *earlier = members->pdata[i - 1], *later = members->pdata[i];
        if (strcmp(earlier->string, later->string) != 0)
            continue;
        if (!(r->flags & JSON_AS_KAFKA))
            return fail(r, json_offset(later), "duplicate key \"%s\"", text_clip(later->string));
        cJSON_Delete(cJSON_DetachItemViaPointer(object, earlier));
    }
    return true;
}

static int on_end(void *arg)
{
    struct json_reader *r = arg;
    size_t offset;
    if (!pass_token(r, &offset))
        return false;
    cJSON *container = g_ptr_array_steal_index(r->open, r->open->len - 1);
    bool has_two_keys = cJSON_IsObject(container) && container->child && container->child->next;
    return (!has_two_keys || check_duplicates(r, container)) && end_value(r);
}

/* ---- what yajl is given ---- */

/* Gives yajl `bytes` in the place of the next `len` bytes of the text. */
static void feed_as(struct json_reader *r, const char *bytes, size_t len)
{
    if (!r->why && yajl_parse(r->yajl, (const guchar *)bytes, len) == yajl_status_error && next_token(r) < r->len)
        fail_at_token(r);
    r->fed += len;
}

static void feed_up_to(struct json_reader *r, size_t end)
{
    if (end > r->fed)
        feed_as(r, r->text + r->fed, end - r->fed);
}

/* yajl has no option for a last comma, so it gets the member that it expects before the bracket at `at`. */
static void pass_last_comma(struct json_reader *r, size_t at)
{
    bool is_object = r->text[at] == '}';
    feed_up_to(r, at);
    if (r->why || r->open->len != 2 || next_token(r) != at || r->separator || r->member)
        return;
    const char *member = is_object ? "\"\":\"\"" : "\"\"";
    r->is_muted = true;
    if (is_object == cJSON_IsObject(innermost(r)))
        yajl_parse(r->yajl, (const guchar *)member, strlen(member));
    r->is_muted = false;
}

/* Returns the UTF-16 unit of the escape \uXXXX at `at` without its last ten bits, or 0 if there is no such escape. */
static int surrogate_range(const struct json_reader *r, size_t at)
{
    int unit = 0;
    if (r->len - at < ESCAPE_LEN || memcmp(r->text + at, "\\u", 2) != 0)
        return 0;
    for (size_t i = at + 2; i < at + ESCAPE_LEN && unit >= 0; i++)
        unit = g_ascii_isxdigit(r->text[i]) ? unit * 16 + g_ascii_xdigit_value(r->text[i]) : -1;
    return unit & 0xFC00;
}

/* Returns how many bytes to skip at a backslash, or 0 if only more text can tell. yajl decodes a string at its closing
 * quote, and would garble it at an unpaired surrogate. */
static size_t screen_escape(struct json_reader *r, size_t at)
{
    size_t rest = r->len - at;
    if (rest < 2 || (rest < 2 * ESCAPE_LEN && !memchr(r->text + at + 2, '"', rest - 2)))
        return 0;
    int range = surrogate_range(r, at);
    if (range == 0xD800 && surrogate_range(r, at + ESCAPE_LEN) == 0xDC00)
        return 2 * ESCAPE_LEN;
    if (range != 0xD800 && range != 0xDC00)
        return 2;
    if (r->flags & JSON_AS_KAFKA) {
        r->text = r->patched = r->patched ?: g_memdup2(r->text, r->len);
        memcpy(r->patched + at, "\\uFFFD", ESCAPE_LEN);
    } else {
        feed_up_to(r, at + 1);
        fail(r, at, "unpaired UTF-16 surrogate");
    }
    return 2;
}

static bool is_cut_character(const char *text, size_t len)
{
    return g_utf8_get_char_validated(text, (gssize)len) == (gunichar)-2 && !memchr(text, '\0', len);
}

/* Feeds the new text to yajl, and handles on the way what yajl would get wrong. yajl reads an unfinished token again
 * from its start with each piece. To stay linear, it gets no piece of a long token before one that may end it. */
static void screen(struct json_reader *r, bool is_whole)
{
    const char *invalid = r->text + r->len;
    if (!(r->flags & JSON_ANY_BYTES))
        g_utf8_validate_len(r->text + r->valid, r->len - r->valid, &invalid);
    size_t end = r->valid = (size_t)(invalid - r->text);
    size_t at = r->screened;
    bool can_go_on = end == r->len || (!is_whole && is_cut_character(invalid, r->len - end));
    bool must_feed = is_whole || !can_go_on || r->fed < next_token(r) + LONG_TOKEN;
    if (is_whole && !(r->flags & (JSON_OBJECT_COMMA | JSON_ARRAY_COMMA)) && at < end && !memchr(r->text, '\\', end))
        at = end; /* Most texts have nothing to handle. */
    for (size_t step = 1; at < end && step > 0; at += step) {
        guchar c = (guchar)r->text[at];
        step = c == '\\' ? screen_escape(r, at) : 1;
        must_feed |= r->in_string ? c == '"' || c < ' ' : !g_ascii_isdigit(c);
        r->in_string ^= c == '"';
        if (!r->in_string && ((c == '}' && r->flags & JSON_OBJECT_COMMA) || (c == ']' && r->flags & JSON_ARRAY_COMMA)))
            pass_last_comma(r, at);
    }
    r->screened = at;
    if (must_feed)
        feed_up_to(r, end);
    /* yajl does not report a token after the value before that token has ended. */
    if (r->is_complete && next_token(r) < end)
        fail_at_token(r);
    if (end < r->len && (r->is_complete || !can_go_on))
        fail(r, end, r->text[end] == '\0' ? "a NUL byte" : "not UTF-8");
}

/* ---- the two ways to read ---- */

struct json_reader *json_reader_new(unsigned flags)
{
    static const yajl_callbacks callbacks = {.yajl_null = on_null,
            .yajl_boolean = on_boolean,
            .yajl_number = on_number,
            .yajl_string = on_string,
            .yajl_start_map = on_object,
            .yajl_map_key = on_key,
            .yajl_end_map = on_end,
            .yajl_start_array = on_array,
            .yajl_end_array = on_end};
    struct json_reader *r = g_new(struct json_reader, 1);
    *r = (struct json_reader){.yajl = yajl_alloc(&callbacks, NULL, r), .flags = flags, .open = g_ptr_array_new()};
    yajl_config(r->yajl, yajl_dont_validate_strings, 1);
    return r;
}

void json_reader_free(struct json_reader *r)
{
    if (!r)
        return;
    yajl_free(r->yajl);
    g_ptr_array_unref(r->open);
    cJSON_Delete(r->root);
    g_free(r->why);
    g_free(r->patched);
    g_free(r);
}

enum verdict json_reader_check(struct json_reader *r, const char *text, size_t len, char **ret_why)
{
    r->text = text;
    r->len = len;
    if (!r->why)
        screen(r, /* is_whole= */ false);
    if (r->why && ret_why)
        *ret_why = g_strdup(r->why);
    if (r->why)
        return VERDICT_IMPOSSIBLE;
    if (r->root)
        return r->is_complete ? VERDICT_COMPLETE : VERDICT_PREFIX;
    return next_token(r) == len ? VERDICT_EMPTY : is_number_start(text[r->next]) ? VERDICT_COMPLETE : VERDICT_PREFIX;
}

static struct json_reader *read_whole(const char *text, size_t len, unsigned flags)
{
    struct json_reader *r = json_reader_new(flags);
    r->keeps_tree = true;
    r->text = text;
    r->len = len;
    screen(r, /* is_whole= */ true);
    feed_as(r, " ", 1); /* Only the next byte ends a number. */
    if (!r->is_complete) {
        bool in_string = next_token(r) < len && text[r->next] == '"';
        fail(r, len, "unexpected end of input: expected %s", in_string ? "a closing quote" : expected_token(r));
    }
    return r;
}

cJSON *json_read(const char *text, size_t len, unsigned flags, char **ret_why)
{
    struct json_reader *r = read_whole(text, len, flags);
    cJSON *root = r->why ? NULL : g_steal_pointer(&r->root);
    if (!root && ret_why)
        *ret_why = g_steal_pointer(&r->why);
    json_reader_free(r);
    return root;
}

char *json_key_before_fault(const char *text, size_t len, unsigned flags)
{
    struct json_reader *r = read_whole(text, len, flags);
    const char *last = NULL;
    for (const cJSON *outer = r->root ? r->root->child : NULL; outer; outer = outer->next)
        for (const cJSON *inner = outer->child; inner && json_offset(inner) <= r->fault_offset; inner = inner->next)
            last = inner->string ? inner->string : last;
    char *key = g_strdup(last);
    json_reader_free(r);
    return key;
}
