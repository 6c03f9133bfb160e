#include "fs/net/jaas.h"

#include <string.h>
#include "fs/net/java_options.h"

/* Besides these, each of ; = { } and the comma is a token. */
enum { TOKEN_END = 0, TOKEN_TEXT = 256 };

struct parser {
    const char *text, *at;
    const char *start; /* of the token */
    bool file;
    bool has_open_quote; /* The end of a line has closed a quote, which probably causes the next mistake. */
    int token;
    GString *word;            /* of TOKEN_TEXT */
    const char *wanted;       /* the section's name */
    bool inside, keeps;       /* a section is open; it is the wanted one */
    int words;                /* of the entry, before its options */
    struct jaas_entry *entry; /* NULL: none has begun, or it is not kept */
    struct jaas *result;
};

static void complain(struct parser *p, const char *what)
{
    if (p->result->mistake)
        return;
    if (p->has_open_quote)
        what = "a closing quote is missing";
    int line = 1;
    for (const char *c = p->text; c < p->start; c++)
        line += *c == '\n';
    p->result->mistake = p->file ? g_strdup_printf("line %d: %s", line, what) : g_strdup(what);
}

/* ---- tokens, as java.io.StreamTokenizer makes them ---- */

static bool is_space(char c)
{
    return c != '\0' && (unsigned char)c <= ' ';
}

static bool is_in(char c, const char *set)
{
    return c != '\0' && strchr(set, c);
}

/* In Java a single slash begins a comment too. A # does not, but the digest lines of --zk-auth-file can have such
 * comments, and their text must not count as a section. */
static void skip_blanks(struct parser *p)
{
    for (;;) {
        if (is_space(*p->at)) {
            p->at++;
        } else if (p->at[0] == '/' && p->at[1] == '*') {
            for (p->at += 2; *p->at && !(p->at[0] == '*' && p->at[1] == '/');)
                p->at++;
            p->at += *p->at ? 2 : 0;
        } else if (*p->at == '/' || (*p->at == '#' && p->file)) {
            p->start = p->at;
            if (*p->at == '#')
                complain(p, "unexpected #; begin a comment with //, and quote a value that has punctuation");
            p->at += p->at[0] == '/' && p->at[1] ? 2 : 0; /* Java drops what follows a slash, even a line break */
            p->at += strcspn(p->at, "\r\n");
        } else {
            return;
        }
    }
}

/* Behind the backslash. */
static void read_escape(struct parser *p)
{
    static const char letters[] = "abfnrtv", controls[] = "\a\b\f\n\r\t\v";
    if (!is_in(*p->at, "01234567")) {
        g_string_append_c(p->word, is_in(*p->at, letters) ? controls[strchr(letters, *p->at) - letters] : *p->at);
        p->at++;
        return;
    }
    gunichar c = 0;
    for (int digits = *p->at <= '3' ? 3 : 2; digits > 0 && is_in(*p->at, "01234567"); digits--)
        c = c * 8 + (gunichar)(*p->at++ - '0');
    g_string_append_unichar(p->word, c);
}

/* For Java, the end of the line closes a quote too. */
static void read_quoted(struct parser *p)
{
    char quote = *p->at++;
    while (*p->at && *p->at != quote && !is_in(*p->at, "\r\n")) {
        char c = *p->at++;
        if (c == '\\' && *p->at)
            read_escape(p);
        else
            g_string_append_c(p->word, c);
    }
    if (*p->at == quote)
        p->at++;
    else
        p->has_open_quote = true;
}

static void read_word(struct parser *p)
{
    while (*p->at && !is_space(*p->at) && !is_in(*p->at, ";=/\"',") && !(p->file && is_in(*p->at, "{}")))
        g_string_append_c(p->word, *p->at++);
}

static int next_token(struct parser *p)
{
    skip_blanks(p);
    p->start = p->at;
    g_string_truncate(p->word, 0);
    if (is_in(*p->at, "\"'")) {
        read_quoted(p);
        return p->token = TOKEN_TEXT;
    }
    read_word(p);
    return p->token = p->word->len > 0 ? TOKEN_TEXT : *p->at ? *p->at++ : TOKEN_END;
}

/* ---- entries ---- */

static int compare_keys(const void *a, const void *b, void *unused)
{
    return strcmp(a, b);
}

static void entry_free(void *arg)
{
    struct jaas_entry *e = arg;
    g_free(e->module);
    g_tree_unref(e->options);
    g_free(e);
}

static void begin_entry(struct parser *p, const char *module)
{
    if (p->file && !p->inside)
        complain(p, "expected NAME { to begin a section");
    if (!p->keeps)
        return;
    if (p->result->entries->len == JAAS_MAX_ENTRIES) {
        complain(p, "more than " G_STRINGIFY(JAAS_MAX_ENTRIES) " login modules");
        p->entry = NULL;
        return;
    }
    p->entry = g_new(struct jaas_entry, 1);
    *p->entry = (struct jaas_entry){g_strdup(module), g_tree_new_full(compare_keys, NULL, g_free, g_free)};
    g_ptr_array_add(p->result->entries, p->entry);
}

static bool is_flag(const char *word)
{
    static const char *const flags[] = {"required", "requisite", "sufficient", "optional"};
    for (size_t i = 0; i < G_N_ELEMENTS(flags); i++)
        if (g_ascii_strcasecmp(word, flags[i]) == 0)
            return true;
    return false;
}

#define NO_FLAG "expected a login module and `required` before the options"

static void take_word(struct parser *p, const char *word)
{
    if (p->words == 0)
        begin_entry(p, word);
    else if (p->words == 1 && !is_flag(word))
        complain(p, NO_FLAG);
    else if (p->words > 1)
        complain(p, "expected KEY=VALUE; quote a value that has spaces or punctuation");
    p->words = MIN(p->words + 1, 2);
}

static void take_option(struct parser *p, const char *key)
{
    if (p->words == 0)
        begin_entry(p, "");
    if (p->words < 2)
        complain(p, NO_FLAG);
    p->words = 2;
    if (next_token(p) != TOKEN_TEXT) {
        complain(p, "an option has no value");
        return;
    }
    if (p->entry && strlen(p->word->str) < p->word->len)
        complain(p, "a value has a NUL character");
    if (p->entry)
        g_tree_replace(p->entry->options, g_strdup(key), p->file ? java_expand(p->word->str) : g_strdup(p->word->str));
    next_token(p);
}

static void end_entry(struct parser *p, bool semicolon)
{
    if (p->words == 1)
        complain(p, NO_FLAG);
    if (p->words > 0 && !semicolon)
        complain(p, "expected ; after the options; quote a value that has punctuation");
    p->words = 0;
    p->entry = NULL;
}

/* ---- sections ---- */

static void begin_section(struct parser *p, const char *name, bool first)
{
    if (p->inside)
        complain(p, "expected } before the next section");
    end_entry(p, false);
    p->inside = true;
    p->keeps = !p->result->found && strcmp(name, p->wanted) == 0;
    p->result->found |= p->keeps;
    p->result->sectioned |= first;
}

static void take_text(struct parser *p, bool first)
{
    g_autofree char *word = g_strdup(p->word->str);
    const char *start = p->start;
    if (next_token(p) == '=') {
        take_option(p, word);
    } else if (p->token == '{') {
        begin_section(p, word, first);
        next_token(p);
    } else {
        p->start = start;
        take_word(p, word);
    }
}

static void take_punctuation(struct parser *p)
{
    if (p->token == ';' || p->token == '}')
        end_entry(p, p->token == ';');
    else
        complain(p, p->token == ','
                            ? "unexpected comma; separate options with spaces, and quote a value that has punctuation"
                            : "expected a name before = or {; quote a value that has punctuation");
    if (p->token == '}')
        p->inside = p->keeps = false;
    next_token(p);
}

struct jaas *jaas_parse(const char *text, enum jaas_form form, const char *section)
{
    g_autoptr(GString) word = g_string_new(NULL);
    struct parser p = {.text = text, .at = text, .file = form == JAAS_FILE, .word = word, .wanted = section};
    p.result = g_new0(struct jaas, 1);
    p.result->entries = g_ptr_array_new_with_free_func(entry_free);
    p.result->found = p.keeps = !p.file;
    next_token(&p);
    for (bool first = true; p.token != TOKEN_END; first = false)
        p.token == TOKEN_TEXT ? take_text(&p, first) : take_punctuation(&p);
    end_entry(&p, false);
    if (p.inside)
        complain(&p, "the section is not closed: } is missing");
    return p.result;
}

void jaas_free(struct jaas *j)
{
    if (!j)
        return;
    g_ptr_array_unref(j->entries);
    g_free(j->mistake);
    g_free(j);
}

const char *jaas_option(const struct jaas_entry *e, const char *key)
{
    return g_tree_lookup(e->options, key);
}

static bool has_password(const struct jaas_entry *e)
{
    return jaas_option(e, "username") && jaas_option(e, "password");
}

bool jaas_is_kerberos(const struct jaas_entry *e)
{
    return !has_password(e) && g_str_has_suffix(e->module, "Krb5LoginModule");
}

/* Returns 0 for an entry without credentials, and more for a better one. */
static int rank(const struct jaas_entry *e, const char *mechanism)
{
    if (jaas_is_kerberos(e))
        return strcmp(mechanism, "GSSAPI") == 0 ? 4 : 1;
    const char *module = g_str_has_prefix(mechanism, "SCRAM") ? "ScramLoginModule"
                         : strcmp(mechanism, "PLAIN") == 0    ? "PlainLoginModule"
                                                              : "DigestLoginModule";
    return !has_password(e) ? 0 : g_str_has_suffix(e->module, module) ? 3 : 2;
}

const struct jaas_entry *jaas_credentials(const struct jaas *j, const char *mechanism)
{
    const struct jaas_entry *best = NULL;
    for (guint i = 0; i < j->entries->len; i++)
        if (rank(j->entries->pdata[i], mechanism) > (best ? rank(best, mechanism) : 0))
            best = j->entries->pdata[i];
    return best;
}
