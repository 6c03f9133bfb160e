#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <string.h>
#include "controller/config/throttle.h"
#include "controller/config/java_text.h"
#include "controller/config/value.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"

/* Sets the reason as Kafka's ConfigException words it. */
static int invalid(const struct config_def *def, const char *text, char **ret_why, const char *fmt, ...)
        __attribute__((format(printf, 4, 5)));
static int invalid(const struct config_def *def, const char *text, char **ret_why, const char *fmt, ...)
{
    if (!ret_why)
        return -EINVAL;
    va_list ap;
    va_start(ap, fmt);
    g_autofree char *what = g_strdup_vprintf(fmt, ap);
    va_end(ap);
    return explain(-EINVAL, ret_why, "Invalid value %s for configuration %s: %s",
            config_def_is_secret(def) ? "[hidden]" : text_clip(text), def->name, what);
}

static const char *type_name(enum config_type type)
{
    static const char *const names[] = {
            "BOOLEAN", "STRING", "SHORT", "INT", "LONG", "DOUBLE", "LIST", "CLASS", "PASSWORD"};
    return names[type];
}

static bool word_allowed(const struct config_def *def, const char *word)
{
    for (size_t i = 0; def->words[i]; i++)
        if (def->rule == RULE_ONE_OF_FOLD ? g_ascii_strcasecmp(def->words[i], word) == 0
                                          : strcmp(def->words[i], word) == 0)
            return true;
    return false;
}

static int check_word(const struct config_def *def, const char *text, const char *word, char **ret_why)
{
    if (word_allowed(def, word))
        return 0;
    g_autofree char *all = g_strjoinv(", ", (char **)def->words);
    return invalid(def, text, ret_why, "String must be one of: %s", all);
}

int config_version_order(const char *text)
{
    int order = -1;
    const char *end = text;
    for (int parts = g_str_has_prefix(text, "0.") ? 3 : 2; parts > 0 && end; parts--) {
        end = strchr(end, '.');
        if (end && parts > 1)
            end++;
    }
    g_autofree char *key = end ? g_strndup(text, (size_t)(end - text)) : g_strdup(text);
    for (int i = 0; config_metadata_versions[i]; i++) {
        const char *known = config_metadata_versions[i], *iv = strstr(known, "-IV");
        if (strcmp(known, key) == 0 || (iv && i < config_finished_versions && strlen(key) == (size_t)(iv - known) &&
                                               g_str_has_prefix(known, key)))
            order = i;
    }
    return order;
}

static bool base64_valid(const char *text)
{
    size_t len = strlen(text), body = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
    return len > 0 && len % 4 == 0 && len - body <= 2 && strspn(text + body, "=") == len - body;
}

static const char *const scram_fields[] = {"salt=", "stored_key=", "server_key=", "iterations=", NULL};

/* ScramCredentialUtils: four fields, each once, in any order. */
static bool scram_valid(const char *text)
{
    g_auto(GStrv) parts = g_strsplit(text, ",", 5);
    unsigned seen = 0;
    if (g_strv_length(parts) != 4)
        return false;
    for (size_t i = 0; parts[i]; i++)
        for (size_t f = 0; scram_fields[f]; f++) {
            if (!g_str_has_prefix(parts[i], scram_fields[f]))
                continue;
            const char *value = parts[i] + strlen(scram_fields[f]);
            int64_t n;
            bool good = f == 3 ? java_parse_long(value, &n) && n > 0 && n <= INT32_MAX : base64_valid(value);
            seen |= good ? 1U << f : 0;
        }
    return seen == 15;
}

static int parse_number(const struct config_def *def, const char *text, char **ret, char **ret_why)
{
    int64_t low = def->type == TYPE_SHORT ? INT16_MIN : def->type == TYPE_INT ? INT32_MIN : INT64_MIN;
    int64_t high = def->type == TYPE_SHORT ? INT16_MAX : def->type == TYPE_INT ? INT32_MAX : INT64_MAX, n;
    if (!java_parse_long(text, &n) || n < low || n > high)
        return invalid(def, text, ret_why, "Not a number of type %s", type_name(def->type));
    if (def->rule == RULE_RANGE && !(def->has_also && n == def->also)) {
        if (n < def->min)
            return invalid(def, text, ret_why, "Value must be at least %" G_GINT64_FORMAT, def->min);
        if (n > def->max)
            return invalid(def, text, ret_why, "Value must be no more than %" G_GINT64_FORMAT, def->max);
    }
    *ret = g_strdup_printf("%" G_GINT64_FORMAT, n);
    return 0;
}

double config_value_round_quota(double rate)
{
    const double epsilon = 1e-6, whole = trunc(rate + epsilon);
    return whole > 0 && fabs(whole - rate) <= epsilon ? whole : rate;
}

static int parse_real(const struct config_def *def, const char *text, char **ret, char **ret_why)
{
    double d;
    if (!java_parse_double(text, &d))
        return invalid(def, text, ret_why, "Not a number of type DOUBLE");
    if (def->rule == RULE_RANGE && (d < def->min_double || d > def->max_double)) {
        g_autofree char *limit = java_print_double(d < def->min_double ? def->min_double : def->max_double);
        return invalid(
                def, text, ret_why, "Value must be %s %s", d < def->min_double ? "at least" : "no more than", limit);
    }
    *ret = java_print_double(d);
    return 0;
}

static int parse_list(const struct config_def *def, const char *text, char **ret, char **ret_why)
{
    g_auto(GStrv) items = *text ? g_strsplit(text, ",", -1) : g_new0(char *, 1);
    for (size_t i = 0; items[i]; i++) {
        g_strstrip(items[i]);
        int r = def->rule == RULE_ONE_OF ? check_word(def, text, items[i], ret_why) : 0;
        if (r < 0)
            return r;
    }
    if (def->rule == RULE_THROTTLED_REPLICAS && !throttle_list_valid(text))
        return invalid(def, text, ret_why,
                "Must be the literal '*' or a list of replicas in the following format: "
                "[partitionId]:[brokerId],[partitionId]:[brokerId],...");
    *ret = g_strjoinv(",", items);
    return 0;
}

static int parse_string(const struct config_def *def, const char *text, char **ret, char **ret_why)
{
    int r = 0;
    switch (def->rule) {
    case RULE_ONE_OF:
    case RULE_ONE_OF_FOLD:
        r = check_word(def, text, text, ret_why);
        break;
    case RULE_NON_EMPTY:
        r = *text ? 0 : invalid(def, text, ret_why, "String must be non-empty");
        break;
    case RULE_METADATA_VERSION:
        r = config_version_order(text) >= 0 ? 0 : invalid(def, text, ret_why, "Version is not a valid version");
        break;
    case RULE_SCRAM:
        r = scram_valid(text) ? 0
                              : invalid(def, text, ret_why,
                                        "Must be salt=..,stored_key=..,server_key=..,iterations=N, the first three in "
                                        "base64");
        break;
    default:
        break;
    }
    if (r == 0)
        *ret = g_strdup(text);
    return r;
}

int config_value_parse(const struct config_def *def, const char *text, char **ret, char **ret_why)
{
    g_autofree char *t = java_trim(text), *value = NULL;
    int r;
    switch (def->type) {
    case TYPE_BOOLEAN:
        if (g_ascii_strcasecmp(t, "true") != 0 && g_ascii_strcasecmp(t, "false") != 0)
            return invalid(def, t, ret_why, "Expected value to be either true or false");
        value = g_ascii_strdown(t, -1);
        r = 0;
        break;
    case TYPE_SHORT:
    case TYPE_INT:
    case TYPE_LONG:
        r = parse_number(def, t, &value, ret_why);
        break;
    case TYPE_DOUBLE:
        r = parse_real(def, t, &value, ret_why);
        break;
    case TYPE_LIST:
        r = parse_list(def, t, &value, ret_why);
        break;
    default:
        r = parse_string(def, t, &value, ret_why);
        break;
    }
    if (r == 0 && ret)
        *ret = g_steal_pointer(&value);
    return r;
}

/* ---- the beginning of a value ---- */

static bool has_prefix_fold(const char *word, const char *prefix)
{
    return g_ascii_strncasecmp(word, prefix, strlen(prefix)) == 0;
}

static bool begins_word(const char *const *words, const char *text)
{
    for (size_t i = 0; words[i]; i++)
        if (has_prefix_fold(words[i], text))
            return true;
    return false;
}

/* Digits that follow take a number further from zero. */
static bool begins_number(const struct config_def *def, const char *text)
{
    int64_t n;
    if (strcmp(text, "-") == 0 || strcmp(text, "+") == 0)
        return true;
    return java_parse_long(text, &n) && n >= 0 && def->rule == RULE_RANGE && n < def->min;
}

static bool begins_list(const struct config_def *def, const char *text)
{
    const char *comma = strrchr(text, ',');
    g_autofree char *last = java_trim(comma ? comma + 1 : text),
                    *others = g_strndup(text, comma ? (size_t)(comma - text) : 0);
    if (def->rule == RULE_THROTTLED_REPLICAS)
        return strspn(text, "0123456789:, *") == strlen(text);
    return def->rule != RULE_ONE_OF ||
           (begins_word(def->words, last) && (!comma || config_value_parse(def, others, NULL, NULL) == 0));
}

static bool begins_string(const struct config_def *def, const char *text)
{
    const char *comma = strrchr(text, ','), *field = comma ? comma + 1 : text;
    switch (def->rule) {
    case RULE_ONE_OF:
    case RULE_ONE_OF_FOLD:
        return begins_word(def->words, text);
    case RULE_METADATA_VERSION:
        return begins_word(config_metadata_versions, text);
    case RULE_SCRAM:
        for (size_t i = 0; scram_fields[i]; i++)
            if (strncmp(field, scram_fields[i], MIN(strlen(field), strlen(scram_fields[i]))) == 0)
                return true;
        return false;
    default:
        return true;
    }
}

bool config_value_may_begin(const struct config_def *def, const char *text)
{
    static const char *const booleans[] = {"true", "false", NULL};
    g_autofree char *t = java_trim(text);
    if (*t == '\0' || config_value_parse(def, t, NULL, NULL) == 0)
        return true;
    switch (def->type) {
    case TYPE_BOOLEAN:
        return begins_word(booleans, t);
    case TYPE_SHORT:
    case TYPE_INT:
    case TYPE_LONG:
        return begins_number(def, t);
    case TYPE_DOUBLE:
        return strspn(t, "+-.0123456789eEdDfF") == strlen(t);
    case TYPE_LIST:
        return begins_list(def, t);
    default:
        return begins_string(def, t);
    }
}
