#include "controller/remote/kraft/record_json.h"

#include <math.h>
#include <stdlib.h>
#include "controller/kafka/json.h"

static void append_struct(const struct wire_struct *s, int version, const char *body, GString *out);

void append_double(GString *out, double value)
{
    char text[G_ASCII_DTOSTR_BUF_SIZE];
    int digits = 15; /* as few as say the same number */
    do
        g_ascii_formatd(text, sizeof text, digits == 15 ? "%.15g" : digits == 16 ? "%.16g" : "%.17g", value);
    while (g_ascii_strtod(text, NULL) != value && ++digits <= 17);
    g_string_append(out, text);
    if (isfinite(value) && !strpbrk(text, ".e"))
        g_string_append(out, ".0");
}

void append_uuid(GString *out, const struct wire_uuid *id)
{
    char text[25] = "\"";
    uuid_to_text(id->bytes, text + 1);
    text[23] = '"';
    g_string_append_len(out, text, 24);
}

static void append_value(const struct wire_field *f, int version, const void *value, GString *out)
{
    const char *text;
    switch (f->type) {
    case WIRE_BOOL:
        g_string_append(out, *(const bool *)value ? "true" : "false");
        break;
    case WIRE_INT8:
        json_append_int(out, *(const int8_t *)value);
        break;
    case WIRE_INT16:
        json_append_int(out, *(const int16_t *)value);
        break;
    case WIRE_UINT16:
        json_append_int(out, *(const uint16_t *)value);
        break;
    case WIRE_INT32:
        json_append_int(out, *(const int32_t *)value);
        break;
    case WIRE_INT64:
        json_append_int(out, *(const int64_t *)value);
        break;
    case WIRE_FLOAT64:
        append_double(out, *(const double *)value);
        break;
    case WIRE_UUID:
        append_uuid(out, value);
        break;
    case WIRE_STRING:
        text = *(const char *const *)value;
        if (text)
            json_append_string(out, text);
        else
            g_string_append(out, "null");
        break;
    case WIRE_STRUCT:
        append_struct(f->of, version, value, out);
    }
}

static void append_array(const struct wire_field *f, int version, const void *value, GString *out)
{
    const WIRE_ARRAY(char) *a = value;
    if (a->n < 0) {
        g_string_append(out, "null");
    } else if (f->type == WIRE_INT8) { /* bytes */
        g_autofree char *text = g_base64_encode((const guchar *)a->items, (gsize)a->n);
        g_string_append_printf(out, "\"%s\"", text);
    } else {
        for (int32_t i = 0; i < a->n; i++) {
            g_string_append_c(out, i == 0 ? '[' : ',');
            append_value(f, version, a->items + (size_t)i * wire_item_size(f), out);
        }
        g_string_append(out, a->n == 0 ? "[]" : "]");
    }
}

static void append_struct(const struct wire_struct *s, int version, const char *body, GString *out)
{
    char separator = '{';
    for (size_t i = 0; i < s->n_fields; i++) {
        const struct wire_field *f = &s->fields[i];
        const char *value = body + f->offset;
        if (!wire_has(f->versions, version) || (f->tag >= 0 && !wire_is_set(s, f, body)))
            continue;
        g_string_append_printf(out, "%c\"%c%s\":", separator, g_ascii_tolower(f->name[0]), f->name + 1);
        separator = ',';
        if (f->array)
            append_array(f, version, value, out);
        else if (f->pointer && !*(const void *const *)value)
            g_string_append(out, "null");
        else
            append_value(f, version, f->pointer ? *(const void *const *)value : value, out);
    }
    g_string_append(out, separator == '{' ? "{}" : "}");
}

void record_json(const struct wire_message *message, int version, const void *body, GString *out)
{
    append_struct(message->body, version, body, out);
}
