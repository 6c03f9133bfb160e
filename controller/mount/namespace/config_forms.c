#include "controller/mount/namespace/config_forms.h"

#include <errno.h>
#include <math.h>
#include <string.h>
#include "controller/config/value.h"
#include "controller/kafka/lookup.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"

#define BLANKS " \t"
#define KEY_CHARACTERS G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS ".-_"

/* Returns whether the text begins with `key=` for a known key. With `any`, a plugin's or misspelled key counts too. */
static bool begins_setting(const struct config_entity *e, const char *text, bool any)
{
    size_t len = strspn(text, KEY_CHARACTERS);
    char next = text[len + strspn(text + len, BLANKS)];
    if (next != '=' && next != ':')
        return false;
    g_autofree char *key = g_strndup(text, len);
    const struct config_def *of_broker = config_def_broker(&e->dialect, key);
    bool secret = of_broker && config_def_is_secret(of_broker); /* a broker's error would quote the secret */
    if (secret || next == ':')
        return secret;
    return config_entity_def(e, key) || strcmp(key, "sensitive") == 0 /* from the output of --describe */ ||
           (any && g_ascii_islower(*key) && strchr(key, '.'));
}

/* Returns the name of the separator before a second setting in the value, or NULL. If that setting were stored as part
 * of the first value, a password in it would not be hidden. */
static const char *find_second_setting(const struct config_entity *e, const char *key, const char *value)
{
    const struct config_def *def = config_entity_def(e, key);
    bool jaas = g_str_has_suffix(key, "sasl.jaas.config"); /* Its options look like settings. */
    const char *separators = jaas ? "," : ",;" BLANKS;
    bool quoted = false;
    for (const char *at = value; *at; at++) {
        quoted ^= *at == '"';
        if (!strchr(separators, *at))
            continue;
        const char *separator = at;
        at += strspn(at + 1, BLANKS);
        if (begins_setting(e, at + 1, def && *separator == ',' && !quoted))
            return *separator == ',' ? "comma" : *separator == ';' ? "semicolon" : "blank";
    }
    return NULL;
}

/* Detects a backslash that is meant to continue the line. It ignores one right after a word, as in a password. */
static bool ends_with_continuation(const char *value, size_t len)
{
    return len > 0 && value[len - 1] == '\\' && (len == 1 || strchr("," BLANKS, value[len - 2]));
}

static bool is_json(const char *value, size_t len)
{
    g_autoptr(cJSON) doc = json_parse(value, len, NULL);
    return doc != NULL;
}

int config_forms_read(const struct config_entity *e, const char *key, char *value, char **ret_why)
{
    const struct config_def *def = config_entity_def(e, key);
    const char *separator = find_second_setting(e, key, value);
    size_t len = strlen(value);
    if (separator)
        return explain(EINVAL, ret_why, "%s: another setting follows a %s; write one setting per line", text_clip(key),
                separator);
    if (ends_with_continuation(value, len))
        return explain(EINVAL, ret_why, "%s: a backslash does not continue a line here; write the value on one line",
                text_clip(key));
    if (len < 2 || value[0] != '[' || value[len - 1] != ']' || (!def && is_json(value, len)))
        return 0;
    g_autofree char *inner = g_strstrip(g_strndup(value + 1, len - 2));
    if (!def || config_def_is_secret(def) || !*inner)
        return explain(EINVAL, ret_why,
                "%s: kafka-configs.sh would drop the [brackets]. Leave them out, or write the exact value as JSON",
                text_clip(key));
    g_strlcpy(value, inner, len);
    return 0;
}

static bool is_whole_quota(const struct config_entity *e, const char *key)
{
    const struct config_def *def =
            e->kind == ENTITY_TOPIC || e->kind == ENTITY_BROKER ? NULL : config_entity_def(e, key);
    return def && (def->type == TYPE_LONG || def->type == TYPE_INT);
}

void config_forms_read_rate(const struct config_entity *e, const char *key, char **value)
{
    /* Without an exponent, a fraction is .0 or has at least six digits, because 1.000 can mean a thousand. */
    static const char form[] = "^(\\d+\\.(0|\\d{6,})|\\d(\\.\\d+)?[eE]\\+?\\d\\d?)\\z";
    if (!is_whole_quota(e, key) || !g_regex_match_simple(form, *value, G_REGEX_RAW, 0))
        return;
    double rate = config_value_round_quota(g_ascii_strtod(*value, NULL));
    g_autofree char *digits = g_strdup_printf("%.0f", rate);
    if (rate != trunc(rate) || config_entity_parse_value(e, key, digits, NULL, NULL) != 0)
        return;
    g_free(*value);
    *value = g_steal_pointer(&digits);
}

bool config_forms_may_begin_rate(const struct config_entity *e, const char *key, const char *text)
{
    return is_whole_quota(e, key) &&
           g_regex_match_simple(
                   "^(\\d+\\.(0*|9*|0{5}\\d+|9{6}\\d+)|\\d(\\.\\d+)?([eE]\\+?\\d?)?)\\z", text, G_REGEX_RAW, 0);
}
