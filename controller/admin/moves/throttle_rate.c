#include "controller/admin/moves/throttle_rate.h"

#include <errno.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/base/text.h"

#define FORM "write bytes a second as a whole number, alone or with K, M or G (powers of 1,000), or none"

/* Returns `base` to the power that K, M or G stands for, or 0 for any other letter. */
static int64_t factor_of(char letter, int64_t base)
{
    return letter == 'K' ? base : letter == 'M' ? base * base : letter == 'G' ? base * base * base : 0;
}

/* Tools disagree on what 50m and 50Mb mean, so other suffixes are refused and not guessed. */
static int refuse_suffix(const char *word, int64_t number, const char *suffix, char **ret_why)
{
    char letter = g_ascii_toupper(*suffix);
    int64_t binary = factor_of(letter, 1024), bytes;
    if (binary != 0 && suffix[1] == 'i' && !__builtin_mul_overflow(number, binary, &bytes))
        return explain(EINVAL, ret_why, "\"%s\" is not a rate: " FORM ". Did you mean %" G_GINT64_FORMAT "?",
                text_clip(word), bytes);
    if (binary != 0)
        return explain(EINVAL, ret_why, "\"%s\" is not a rate: " FORM ". Did you mean %" G_GINT64_FORMAT "%c?",
                text_clip(word), number, letter);
    return explain(EINVAL, ret_why, "\"%s\" is not a rate: " FORM, text_clip(word));
}

static int parse_bytes(const char *word, int64_t *ret, char **ret_why)
{
    const char *suffix = word;
    int64_t number = 0;
    bool overflows = false;
    for (; g_ascii_isdigit(*suffix); suffix++)
        overflows |=
                __builtin_mul_overflow(number, 10, &number) || __builtin_add_overflow(number, *suffix - '0', &number);
    int64_t factor = !*suffix ? 1 : suffix[1] ? 0 : factor_of(*suffix, 1000);
    if (suffix == word || factor == 0)
        return refuse_suffix(word, number, number > 0 && !overflows ? suffix : "", ret_why);
    if (overflows || __builtin_mul_overflow(number, factor, ret) || strlen(word) > THROTTLE_MAX_WORD)
        return explain(ERANGE, ret_why, "%s is too long for a rate. For no limit, write none", text_clip(word));
    if (*ret == 0) /* Kafka itself would accept 0. */
        return explain(EINVAL, ret_why, "a rate of 0 would stop the moves. For no limit, write none");
    return 0;
}

int throttle_rate_parse(const char *text, struct throttle_rate *ret, char **ret_why)
{
    if (strlen(text) > THROTTLE_MAX_TEXT)
        return explain(EFBIG, ret_why, "the text has more than %d bytes: " FORM, THROTTLE_MAX_TEXT);
    g_autofree char *word = g_strstrip(g_strdup(text));
    struct throttle_rate rate = {0};
    if (!*word || strpbrk(word, "\r\n"))
        return explain(EINVAL, ret_why, "the text has %s: " FORM, *word ? "more than one line" : "no rate");
    int err = strcmp(word, "none") == 0 ? 0 : parse_bytes(word, &rate.bytes, ret_why);
    if (err != 0)
        return err;
    g_strlcpy(rate.word, word, sizeof rate.word);
    *ret = rate;
    return 0;
}
