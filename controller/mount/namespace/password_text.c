#include "controller/mount/namespace/password_text.h"

#include <errno.h>
#include <string.h>
#include "controller/config/config_edit.h"
#include "fs/base/explain.h"

#define BLANKS " \t"
#define MECHANISM "scram[-_ ]?sha[-_ ]?\\d{1,4}"

static bool matches(GRegex **compiled, const char *pattern, const char *text, size_t len)
{
    if (g_once_init_enter(compiled))
        g_once_init_leave(compiled, g_regex_new(pattern, G_REGEX_CASELESS | G_REGEX_RAW, 0, NULL));
    return g_regex_match_full(*compiled, text, (gssize)len, 0, 0, NULL, NULL);
}

/* Looks for text like `SCRAM-SHA-512=[` or `[password=`. It ignores a listener's `scram-sha-256.sasl.jaas.config`. */
bool password_is_in(const char *text, size_t len)
{
    static GRegex *compiled;
    return matches(&compiled,
            MECHANISM "[ \\t\"']*+[=:][ \\t\"']*+(\\[|[^\\n\"]{0,40}password)|\\[(iterations=\\d*+, ?)?password=", text,
            len);
}

bool password_key_begins(const char *text, size_t len)
{
    static GRegex *compiled;
    return matches(&compiled, "^[\"']?" MECHANISM "+(?!\\.)", text, len);
}

int password_refuse(char **ret_why)
{
    return explain(EINVAL, ret_why,
            "this looks like a password, which needs a line of its own in a user's file, with SCRAM-SHA-256 or "
            "SCRAM-SHA-512: mkdir -p config/users/NAME && "
            "echo \"SCRAM-SHA-512=[password=${PASSWORD:?}]\" >> config/users/NAME/.data");
}

/* Moves past the blanks and the word, if the word is there. */
static bool skip_word(const char **at, const char *word)
{
    const char *start = *at + strspn(*at, BLANKS);
    if (!g_str_has_prefix(start, word))
        return false;
    *at = start + strlen(word);
    return true;
}

/* Returns why this may not be the password that the user meant, or NULL. Storing it would make logins fail. */
static const char *why_ambiguous(const char *password)
{
    if (!*password)
        return "the password is empty";
    if (strchr(BLANKS, *password) || strchr(BLANKS, password[strlen(password) - 1]))
        return "the password begins or ends with a blank";
    if (g_regex_match_simple("[,; \\t]iterations[ \\t]*=", password, G_REGEX_CASELESS | G_REGEX_RAW, 0))
        return "iterations must come first: [iterations=N,password=PASSWORD]";
    if (g_regex_match_simple("\\][,; \\t].*\\[", password, G_REGEX_RAW, 0))
        return "more text follows the closing bracket; write one setting per line";
    return NULL;
}

int password_parse(const char *value, char **ret_password, int32_t *ret_iterations, char **ret_why)
{
    const char *at = value;
    guint64 iterations = MIN_ITERATIONS;
    bool good = skip_word(&at, "[");
    if (good && skip_word(&at, "iterations=")) {
        g_autofree char *digits = g_strndup(at, strspn(at, G_CSET_DIGITS));
        if (!g_ascii_string_to_unsigned(digits, 10, MIN_ITERATIONS, MAX_ITERATIONS, &iterations, NULL))
            return explain(EINVAL, ret_why, "iterations must be from %d to %d", MIN_ITERATIONS, MAX_ITERATIONS);
        at += strlen(digits);
        good = skip_word(&at, ",");
    }
    if (!good || !skip_word(&at, "password=") || !g_str_has_suffix(at, "]"))
        return explain(EINVAL, ret_why,
                "expected [password=PASSWORD] or [iterations=N,password=PASSWORD], and nothing else on the line");
    if (strlen(at) - 1 > MAX_PASSWORD_BYTES)
        return explain(EINVAL, ret_why, "a password can have at most %d bytes", MAX_PASSWORD_BYTES);
    g_autofree char *password = g_strndup(at, strlen(at) - 1);
    const char *ambiguous = why_ambiguous(password);
    if (ambiguous)
        return explain(EINVAL, ret_why, "%s", ambiguous);
    if (ret_password)
        *ret_password = g_steal_pointer(&password);
    if (ret_iterations)
        *ret_iterations = (int32_t)iterations;
    return 0;
}

int password_derive(GArray *edits, bool cut, char **ret_why)
{
    for (guint i = 0; i < edits->len; i++) {
        struct config_edit *edit = &g_array_index(edits, struct config_edit, i);
        int8_t mechanism = credential_mechanism(edit->key);
        g_autofree char *password = NULL;
        int32_t iterations = 0;
        if (mechanism == 0 || password_parse(edit->value, &password, &iterations, NULL) != 0)
            continue;
        if (cut)
            return explain(
                    EINVAL, ret_why, "nothing was applied, because the last line has no newline and may be cut short");
        struct credential *c = edit->credential = credential_derive(mechanism, password, iterations);
        if (!c)
            return explain(EIO, ret_why, "OpenSSL cannot derive the credential");
        g_free(edit->value);
        edit->value =
                credential_stored(mechanism, c->salt, sizeof c->salt, c->salted, (size_t)c->salted_len, iterations);
    }
    return 0;
}
