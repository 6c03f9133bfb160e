#include "controller/kafka/wire/codec.h"

#include <assert.h>
#include <string.h>
#include "fs/base/text.h"

/* How many bytes a value of this type takes, here and on the wire. */
static const uint8_t width[] = {
        [WIRE_BOOL] = 1,
        [WIRE_INT8] = 1,
        [WIRE_INT16] = 2,
        [WIRE_UINT16] = 2,
        [WIRE_INT32] = 4,
        [WIRE_INT64] = 8,
        [WIRE_FLOAT64] = 8,
        [WIRE_UUID] = 16,
};

/* What every array of a message looks like. */
typedef WIRE_ARRAY(void) any_array;

const struct wire_message *wire_find(const struct wire_table *table, int64_t number)
{
    return number >= 0 && number < (int64_t)table->n ? table->messages[number] : NULL;
}

static void *new_struct(struct arena *memory, const struct wire_struct *s)
{
    return memcpy(arena_alloc(memory, s->size), s->defaults, s->size);
}

void *wire_new(struct arena *memory, const struct wire_message *message)
{
    return new_struct(memory, message->body);
}

void *wire_array_add(struct arena *memory, void *array, size_t item_size)
{
    any_array *a = array;
    size_t n = (size_t)MAX(a->n, 0);
    if ((n & (n - 1)) == 0) { /* 0, 1, 2, 4, ...: it is full */
        char *items = arena_alloc(memory, item_size * MAX(2 * n, 1));
        if (n > 0)
            memcpy(items, a->items, item_size * n);
        a->items = items;
    }
    a->n = (int32_t)n + 1;
    char *item = (char *)a->items + item_size * n;
    return a->of ? memcpy(item, a->of->defaults, item_size) : item;
}

size_t wire_item_size(const struct wire_field *f)
{
    return f->type == WIRE_STRUCT ? f->of->size : f->type == WIRE_STRING ? sizeof(char *) : width[f->type];
}

/* ---- reading ---- */

struct decoder {
    struct wire_reader *in;
    struct arena *memory;
    int version;
    bool flexible;
};

static void read_struct(struct decoder *d, const struct wire_struct *s, void *ret);

/* Of a string or an array; -1: null. No more than there are bytes left. */
static int32_t read_length(struct decoder *d, unsigned size, bool nullable)
{
    int64_t len = d->flexible ? (int64_t)wire_read_uvarint(d->in) - 1 : wire_read_int(d->in, size);
    if (len < (nullable ? -1 : 0))
        wire_fail(d->in, "a required field is null");
    else if (len > (int64_t)wire_left(d->in))
        wire_fail(d->in, "it is truncated");
    return d->in->why ? 0 : (int32_t)len;
}

/* How many bytes Java replaces by one U+FFFD: the longest start of a valid character, or an encoded surrogate. */
static size_t count_malformed(const uint8_t *text, size_t len)
{
    uint8_t first = text[0];
    if (first < 0xE0 || first > 0xF4 || len < 2)
        return 1;
    bool is_overlong = (first == 0xE0 && text[1] < 0xA0) || (first == 0xF0 && text[1] < 0x90);
    if (is_overlong || (first == 0xF4 && text[1] > 0x8F))
        return 1;
    size_t n = 1;
    while (n < 3 && n < len && (text[n] & 0xC0) == 0x80)
        n++;
    return n;
}

/* For a string that is not plain UTF-8: it is valid if only NULs are in the way. */
static const char *copy_with_nuls(struct decoder *d, const char *text, size_t len)
{
    g_autoptr(GString) copy = g_string_sized_new(len + 1);
    const char *end = text + len, *stop;
    while (!g_utf8_validate_len(text, (size_t)(end - text), &stop)) {
        g_string_append_len(copy, text, stop - text);
        if (*stop == '\0') {
            g_string_append(copy, TEXT_NUL);
            d->in->has_nul = true;
        } else if (d->in->repairs_text) {
            g_string_append(copy, "\uFFFD");
        } else {
            wire_fail(d->in, "a string is not valid UTF-8");
            return "";
        }
        text = stop + count_malformed((const uint8_t *)stop, (size_t)(end - stop));
    }
    g_string_append_len(copy, text, end - text);
    return arena_text(d->memory, copy->str, copy->len);
}

static const char *read_string(struct decoder *d, bool nullable)
{
    int32_t len = read_length(d, 2, nullable);
    if (len < 0)
        return NULL;
    const char *text = (const char *)wire_read_bytes(d->in, (size_t)len);
    if (text && !g_utf8_validate(text, len, NULL))
        return copy_with_nuls(d, text, (size_t)len);
    return arena_text(d->memory, text, (size_t)len);
}

static void read_number(struct decoder *d, enum wire_type type, void *ret)
{
    int64_t value = wire_read_int(d->in, width[type]);
    switch (type) {
    case WIRE_BOOL:
        *(bool *)ret = value != 0;
        break;
    case WIRE_INT8:
        *(int8_t *)ret = (int8_t)value;
        break;
    case WIRE_INT16:
    case WIRE_UINT16:
        *(int16_t *)ret = (int16_t)value;
        break;
    case WIRE_INT32:
        *(int32_t *)ret = (int32_t)value;
        break;
    default:
        *(int64_t *)ret = value;
    }
}

static void read_value(struct decoder *d, const struct wire_field *f, bool nullable, void *ret)
{
    if (f->type == WIRE_STRUCT) {
        read_struct(d, f->of, ret);
    } else if (f->type == WIRE_STRING) {
        *(const char **)ret = read_string(d, nullable);
    } else if (f->type == WIRE_UUID) {
        const uint8_t *bytes = wire_read_bytes(d->in, sizeof(struct wire_uuid));
        if (bytes)
            memcpy(ret, bytes, sizeof(struct wire_uuid));
    } else {
        read_number(d, f->type, ret);
    }
}

static void read_array(struct decoder *d, const struct wire_field *f, bool nullable, any_array *ret)
{
    int32_t n = read_length(d, 4, nullable);
    ret->n = MIN(n, 0);
    for (int32_t i = 0; i < n && !d->in->why; i++)
        read_value(d, f, false, wire_array_add(d->memory, ret, wire_item_size(f)));
}

static void read_field(struct decoder *d, const struct wire_field *f, void *ret)
{
    bool nullable = wire_has(f->nullable, d->version);
    if (f->array) {
        read_array(d, f, nullable, ret);
    } else if (f->pointer) {
        bool null = nullable && wire_read_int(d->in, 1) < 0;
        *(void **)ret = null ? NULL : new_struct(d->memory, f->of);
        if (!null)
            read_struct(d, f->of, *(void **)ret);
    } else {
        read_value(d, f, nullable, ret);
    }
}

/* One that this table does not know is skipped: it was added later, and means something only to who knows it. */
static void read_tagged(struct decoder *d, const struct wire_struct *s, char *ret)
{
    uint32_t tag = wire_read_uvarint(d->in), size = wire_read_uvarint(d->in);
    const uint8_t *bytes = wire_read_bytes(d->in, size);
    for (size_t i = 0; bytes && i < s->n_fields; i++) {
        const struct wire_field *f = &s->fields[i];
        if (f->tag < 0 || (uint32_t)f->tag != tag || !wire_has(f->versions, d->version))
            continue;
        struct wire_reader in = wire_reader_of(bytes, size);
        struct decoder inner = {&in, d->memory, d->version, d->flexible};
        read_field(&inner, f, ret + f->offset);
        d->in->has_nul |= in.has_nul;
        if (in.why || wire_left(&in) > 0)
            wire_fail(d->in, in.why ? in.why : "a field is longer than its value");
    }
}

static void read_struct(struct decoder *d, const struct wire_struct *s, void *ret)
{
    for (size_t i = 0; i < s->n_fields && !d->in->why; i++) {
        const struct wire_field *f = &s->fields[i];
        if (f->tag < 0 && wire_has(f->versions, d->version))
            read_field(d, f, (char *)ret + f->offset);
    }
    for (uint32_t n = d->flexible ? wire_read_uvarint(d->in) : 0; n > 0 && !d->in->why; n--)
        read_tagged(d, s, ret);
}

void *wire_decode(const struct wire_message *message, int version, struct wire_reader *in, struct arena *memory)
{
    assert(wire_has(message->versions, version));
    struct decoder d = {in, memory, version, wire_has(message->flexible, version)};
    void *body = wire_new(memory, message);
    read_struct(&d, message->body, body);
    return in->why ? NULL : body;
}

/* ---- writing ---- */

enum { USUAL_GROWTH = 400 };

struct encoder {
    GByteArray *out;
    guint len; /* The bytes in use. `out` is longer meanwhile, because a call of GLib for each field is slow. */
    int version;
    bool flexible;
    int16_t first_error;
};

static void write_struct(struct encoder *e, const struct wire_struct *s, const void *body);

void wire_write_int(GByteArray *out, int64_t value, unsigned size)
{
    uint64_t big = GUINT64_TO_BE((uint64_t)value);
    g_byte_array_append(out, (const uint8_t *)&big + sizeof big - size, size);
}

static inline void write_bytes(struct encoder *e, const void *data, size_t n)
{
    if (e->len + n > e->out->len)
        g_byte_array_set_size(e->out, (guint)(e->len + n + USUAL_GROWTH));
    memcpy(e->out->data + e->len, data, n);
    e->len += (guint)n;
}

static inline void write_int(struct encoder *e, int64_t value, unsigned size)
{
    uint64_t big = GUINT64_TO_BE((uint64_t)value);
    write_bytes(e, (const uint8_t *)&big + sizeof big - size, size);
}

static size_t put_uvarint(uint8_t *ret, uint32_t value)
{
    size_t n = 0;
    for (; value >= 0x80; value >>= 7)
        ret[n++] = (uint8_t)(value | 0x80);
    ret[n++] = (uint8_t)value;
    return n;
}

static void write_uvarint(struct encoder *e, uint32_t value)
{
    uint8_t bytes[5];
    write_bytes(e, bytes, put_uvarint(bytes, value));
}

/* -1: null, or empty if there is no null. */
static void write_length(struct encoder *e, int64_t len, unsigned size, bool nullable)
{
    len = MAX(len, nullable ? -1 : 0);
    if (e->flexible)
        write_uvarint(e, (uint32_t)(len + 1));
    else
        write_int(e, len, size);
}

static void write_string(struct encoder *e, const char *text, bool nullable)
{
    if (!text) {
        write_length(e, -1, 2, nullable);
        return;
    }
    size_t len = strlen(text);
    for (const char *nul = text; (nul = strstr(nul, TEXT_NUL)); nul += 2)
        len--;
    write_length(e, (int64_t)len, 2, nullable);
    for (const char *nul; (nul = strstr(text, TEXT_NUL)); text = nul + 2) {
        write_bytes(e, text, (size_t)(nul - text));
        write_int(e, 0, 1);
    }
    write_bytes(e, text, strlen(text));
}

static void write_value(struct encoder *e, const struct wire_field *f, bool nullable, const void *value)
{
    switch (f->type) {
    case WIRE_STRUCT:
        write_struct(e, f->of, value);
        break;
    case WIRE_STRING:
        write_string(e, *(const char *const *)value, nullable);
        break;
    case WIRE_UUID:
        write_bytes(e, value, sizeof(struct wire_uuid));
        break;
    case WIRE_INT16:
    case WIRE_UINT16:
        if (f->role == ROLE_ERROR && e->first_error == 0)
            e->first_error = *(const int16_t *)value;
        write_int(e, *(const int16_t *)value, 2);
        break;
    case WIRE_INT32:
        write_int(e, *(const int32_t *)value, 4);
        break;
    case WIRE_INT64:
    case WIRE_FLOAT64:
        write_int(e, *(const int64_t *)value, 8);
        break;
    default:
        write_int(e, *(const int8_t *)value, 1);
    }
}

static void write_field(struct encoder *e, const struct wire_field *f, const void *value)
{
    bool nullable = wire_has(f->nullable, e->version);
    if (f->array) {
        const any_array *a = value;
        write_length(e, a->n, 4, nullable);
        for (int32_t i = 0; i < a->n; i++)
            write_value(e, f, false, (const char *)a->items + (size_t)i * wire_item_size(f));
    } else if (f->pointer) {
        const void *body = *(const void *const *)value;
        if (nullable)
            write_int(e, body ? 1 : -1, 1);
        if (body || !nullable)
            write_struct(e, f->of, body ? body : f->of->defaults);
    } else {
        write_value(e, f, nullable, value);
    }
}

static bool is_default(const struct wire_field *f, const void *value, const void *standard)
{
    if (f->array)
        return ((const any_array *)value)->n == ((const any_array *)standard)->n;
    if (f->pointer)
        return *(const void *const *)value == NULL;
    if (f->type == WIRE_STRING)
        return g_strcmp0(*(const char *const *)value, *(const char *const *)standard) == 0;
    if (f->type != WIRE_STRUCT)
        return memcmp(value, standard, width[f->type]) == 0;
    for (size_t i = 0; i < f->of->n_fields; i++) {
        size_t offset = f->of->fields[i].offset;
        if (!is_default(&f->of->fields[i], (const char *)value + offset, (const char *)standard + offset))
            return false;
    }
    return true;
}

bool wire_is_set(const struct wire_struct *s, const struct wire_field *f, const void *body)
{
    return !is_default(f, (const char *)body + f->offset, (const char *)s->defaults + f->offset);
}

static void write_tagged(struct encoder *e, const struct wire_field *f, const void *value)
{
    write_uvarint(e, (uint32_t)f->tag);
    guint start = e->len;
    write_field(e, f, value);
    uint8_t size[5]; /* it is known now, and belongs in front */
    guint len = e->len - start, n = (guint)put_uvarint(size, len);
    write_bytes(e, size, n);
    memmove(e->out->data + start + n, e->out->data + start, len);
    memcpy(e->out->data + start, size, n);
}

static void write_struct(struct encoder *e, const struct wire_struct *s, const void *body)
{
    const struct wire_field *f = s->fields, *end = f + s->n_fields, *tagged;
    for (; f < end && f->tag < 0; f++) {
        if (wire_has(f->versions, e->version))
            write_field(e, f, (const char *)body + f->offset);
    }
    if (!e->flexible)
        return;
    uint32_t n = 0;
    for (tagged = f; f < end; f++)
        n += wire_has(f->versions, e->version) && wire_is_set(s, f, body);
    write_uvarint(e, n);
    for (f = tagged; f < end; f++) {
        if (wire_has(f->versions, e->version) && wire_is_set(s, f, body))
            write_tagged(e, f, (const char *)body + f->offset);
    }
}

int16_t wire_encode(const struct wire_message *message, int version, const void *body, GByteArray *out)
{
    assert(wire_has(message->versions, version));
    struct encoder e = {out, out->len, version, wire_has(message->flexible, version), 0};
    write_struct(&e, message->body, body);
    g_byte_array_set_size(out, e.len);
    return e.first_error;
}

int32_t wire_values(const struct wire_field *f, int version, const void *body, char **ret_first)
{
    const any_array *a = (const void *)((const char *)body + f->offset);
    *ret_first = f->array ? a->items : (char *)body + f->offset;
    return !wire_has(f->versions, version) || f->pointer ? 0 : f->array ? MAX(a->n, 0) : 1;
}

bool wire_get(const struct wire_struct *s, const void *body, const char *name, enum wire_type type, void *ret)
{
    for (const struct wire_field *f = s->fields; f < s->fields + s->n_fields; f++)
        if (f->type == type && !f->array && strcmp(f->name, name) == 0) {
            memcpy(ret, (const char *)body + f->offset, wire_item_size(f));
            return true;
        }
    return false;
}
