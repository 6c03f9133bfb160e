#include "controller/brokers/faults/fault_line.h"

#include <fnmatch.h>
#include <string.h>
#include "controller/config/nearest.h"
#include "controller/kafka/json.h"
#include "controller/kafka/znodes.h"
#include "controller/kafka/fields.h"
#include "fs/base/text.h"

enum { MAX_LINE_BYTES = 1000, MAX_DELAY_S = 86400 };

/* The effects come first, in the order of enum fault_effect. */
enum word { APPLIED = FAULT_HOLD + 1, BROKER, TOPIC, GROUP, CLIENT, AFTER, COUNT, N_WORDS };
static const char *const words[N_WORDS] = {
        "error=", "drop", "delay=", "hold", "applied", "broker=", "topic=", "group=", "client=", "after=", "count="};
#define EFFECTS "error=NAME, drop, delay=DURATION or hold"

static void line_clear(void *item)
{
    FaultLine *line = item;
    g_free(line->text);
    g_free(line->request);
    g_free(line->topic);
    g_free(line->group);
    g_free(line->client);
}

FaultLine *fault_line_ref(FaultLine *line)
{
    return g_atomic_rc_box_acquire(line);
}

void fault_line_unref(FaultLine *line)
{
    g_atomic_rc_box_release_full(line, line_clear);
}

bool fault_pattern_matches(const char *pattern, const char *name)
{
    return !pattern || fnmatch(pattern, *name ? name : "-", 0) == 0;
}

/* ---- parsing ---- */

/* Returns the index of the name, or -1 with a reason. That has the nearest name, or else `advice`. */
static int find_name(
        const char *const *names, int n, const char *name, const char *what, const char *advice, char **ret_why)
{
    g_autoptr(GPtrArray) all = g_ptr_array_new();
    for (int i = 0; i < n; i++) {
        if (strcmp(names[i], name) == 0)
            return i;
        g_ptr_array_add(all, (char *)names[i]);
    }
    const char *nearest = config_nearest_name(all, name);
    json_fail(ret_why, "unknown %s \"%s\": %s%s%s", what, text_clip(name), nearest ? "did you mean " : "",
            nearest ?: advice, nearest ? "?" : "");
    return -1;
}

static bool parse_number(const char *text, enum word word, int64_t min, int64_t *ret, char **ret_why)
{
    return json_decimal(text, strlen(text), min, INT32_MAX, ret) ||
           json_fail(ret_why, "%s takes a number from %d to %d", words[word], (int)min, INT32_MAX);
}

static bool parse_delay(const char *text, int64_t *ret_ms, char **ret_why)
{
    size_t digits = strspn(text, "0123456789");
    int64_t unit_ms = strcmp(text + digits, "s") == 0 ? 1000 : strcmp(text + digits, "ms") == 0;
    if (unit_ms == 0 || !json_decimal(text, digits, 1, MAX_DELAY_S * 1000L / unit_ms, ret_ms))
        return json_fail(ret_why, "delay= takes a whole number with the unit ms or s, from 1ms to %ds", MAX_DELAY_S);
    *ret_ms *= unit_ms;
    return true;
}

static bool parse_error(const char *text, enum kafka_error *ret, char **ret_why)
{
    int i = find_name(kafka_error_names, N_ERRORS, text, "error", "use Kafka's name, such as NOT_CONTROLLER", ret_why);
    *ret = FIRST_ERROR + i;
    return i >= 0 && (*ret != KERR_NONE || json_fail(ret_why, "NONE is not an error"));
}

/* Builds a name with one character for each element of the pattern, and returns whether a topic can have it. */
static bool can_match_topic(const char *pattern)
{
    /* The matches are a bracket expression, an escaped character, or any other character. */
    g_auto(GStrv) elements = g_regex_split_simple(
            "(\\[[!^]?+\\]?+(?:\\[:\\w+:\\]|\\\\.|[^]])*+\\]|\\\\?.)", pattern, G_REGEX_RAW | G_REGEX_DOTALL, 0);
    g_autoptr(GString) name = g_string_new(NULL);
    bool has_star = false;
    for (char **element = elements; *element; element++) {
        const char *c = G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "_-.";
        while (**element && *c && fnmatch(*element, (char[]){*c, '\0'}, 0) != 0)
            c++;
        has_star |= **element == '*';
        if (**element && **element != '*')
            g_string_append_c(name, *c ?: '/');
    }
    return !topic_name_why_bad(name->str) || (has_star && !topic_name_why_bad(g_string_append_c(name, 'a')->str));
}

static bool parse_pattern(const char *text, enum word word, char **ret, char **ret_why)
{
    if (g_regex_match_simple("\"|'|\u2018|\u2019|\u201C|\u201D", text, G_REGEX_RAW, 0))
        return json_fail(ret_why, "%s takes a shell pattern without quotes, with %%20 for a space", words[word]);
    *ret = decode_percent(text);
    if (!*ret || !**ret || strchr(text, '#'))
        return json_fail(
                ret_why, "%s takes a shell pattern, with %%20 for a space, %%23 for # and %%25 for %%", words[word]);
    return word != TOPIC || can_match_topic(*ret) ||
           json_fail(ret_why, "no topic's name can match. For a list, write a line for each pattern");
}

/* Adds the word to the line, and its bit to `*seen`. */
static bool parse_word(FaultLine *line, const char *text, unsigned *seen, char **ret_why)
{
    const char *value = strchr(text, '=') ? strchr(text, '=') + 1 : text + strlen(text);
    g_autofree char *key = g_strndup(text, (size_t)(value - text));
    int word = find_name(words, N_WORDS, key, "effect or condition",
            "use " EFFECTS ", and then applied, broker=, topic=, group=, client=, after= or count=", ret_why);
    if (word < 0)
        return false;
    unsigned bit = word < APPLIED ? 1 : 1U << word;
    if (*seen & bit)
        return json_fail(ret_why, "a line can have only one %s", word < APPLIED ? "effect" : key);
    *seen |= bit;
    if (word < APPLIED)
        line->effect = word;
    line->is_applied |= word == APPLIED;
    int64_t number = 0;
    if ((word == BROKER || word == AFTER || word == COUNT) &&
            !parse_number(value, word, word == COUNT, &number, ret_why))
        return false;
    if (word == BROKER)
        line->broker = (int32_t)number;
    else if (word == AFTER || word == COUNT)
        *(word == AFTER ? &line->after : &line->count) = (uint64_t)number;
    else if (word == TOPIC || word == GROUP || word == CLIENT)
        return parse_pattern(value, word,
                word == TOPIC   ? &line->topic
                : word == GROUP ? &line->group
                                : &line->client,
                ret_why);
    else if (word == FAULT_DELAY)
        return parse_delay(value, &line->delay_ms, ret_why);
    return word != FAULT_ERROR || parse_error(value, &line->error, ret_why);
}

/* Returns whether any request could match the line. */
static bool can_act(const FaultLine *line, const GArray *served, char **ret_why)
{
    if (strcmp(line->request, STOP_REPLICA) == 0)
        return (line->effect == FAULT_ERROR && !line->is_applied && !line->group &&
                       fault_pattern_matches(line->client, "controller")) ||
               json_fail(ret_why,
                       "StopReplica comes from the client controller, and takes only error=NAME, with broker=, "
                       "topic=, after= or count=");
    for (guint i = 0; i < served->len; i++) {
        const struct served_request *r = &g_array_index(served, struct served_request, i);
        bool lacks_topics = line->topic && !r->names_topics,
             has_names = !lacks_topics && (!line->group || r->names_groups);
        if (strcmp(line->request, r->name) == 0)
            return has_names || json_fail(ret_why, "%s names no %s", r->name, lacks_topics ? "topic" : "group");
    }
    return strcmp(line->request, ANY_REQUEST) == 0 || json_fail(ret_why,
                                                              "hosted brokers do not serve %s to clients, and of the "
                                                              "controller's requests only StopReplica can fail",
                                                              line->request);
}

static bool fits(size_t len, char **ret_why)
{
    return len <= MAX_LINE_BYTES || json_fail(ret_why, "a line may have at most %d bytes", MAX_LINE_BYTES);
}

FaultLine *fault_line_parse(const char *text, const GArray *served, char **ret_why)
{
    g_autoptr(FaultLine) line = g_atomic_rc_box_new0(FaultLine);
    g_autofree char *copy = g_strstrip(g_strdup(text));
    g_autoptr(GString) joined = g_string_new(NULL);
    char *rest = copy;
    unsigned seen = 0;
    bool is_good = fits(strlen(copy), ret_why);
    line->broker = -1;
    line->request = g_strdup(strsep(&rest, " \t"));
    if (is_good && strcmp(line->request, ANY_REQUEST) != 0)
        is_good = find_name(kafka_api_names, N_API_KEYS, line->request, "request",
                          "begin with Kafka's name, such as DeleteTopics, or with *, which needs quotes in a shell",
                          ret_why) >= 0;
    for (const char *word; is_good && (word = strsep(&rest, " \t"));)
        if (*word) {
            append_encoded(g_string_append_c(joined, ' '), word, "");
            is_good = fits(strlen(line->request) + joined->len, ret_why) && parse_word(line, word, &seen, ret_why);
        }
    line->text = g_strconcat(line->request, joined->str, NULL);
    is_good = is_good && ((seen & 1) || json_fail(ret_why, "the line has no effect: add " EFFECTS));
    return is_good && can_act(line, served, ret_why) ? g_steal_pointer(&line) : NULL;
}
