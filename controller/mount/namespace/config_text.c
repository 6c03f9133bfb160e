#include "controller/mount/namespace/config_text.h"
#include <cjson/cJSON.h>
#include <errno.h>
#include <string.h>
#include "controller/admin/undo.h"
#include "controller/config/config_edit.h"
#include "controller/kafka/lookup.h"
#include "controller/config/log_level.h"
#include "controller/config/nearest.h"
#include "controller/config/saved_secret.h"
#include "controller/mount/namespace/config_forms.h"
#include "controller/mount/namespace/password_text.h"
#include "controller/mount/namespace/values.h"
#include "fs/base/encoding.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

static bool is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

/* Newly allocated, without the spaces around it. */
static char *trimmed(const char *text, const char *end)
{
    while (text < end && is_space(*text))
        text++;
    while (end > text && is_space(end[-1]))
        end--;
    return g_strndup(text, (size_t)(end - text));
}

/* ---- the entity that is written ---- */

struct target {
    struct config_entity entity;
    bool quote; /* may a reason quote the text? Of users and brokers it may be a secret */
    bool cluster_judges;
    const struct bytes *stored;
    GHashTable *old; /* the pairs of `stored`, once they have been asked for */
};

static void target_clear(struct target *t)
{
    config_entity_clear(&t->entity);
    if (t->old)
        g_hash_table_unref(t->old);
}

static int target_init(const struct dialect *d, struct target *t, const char *path, const struct bytes *stored,
        bool cluster_judges, char **ret_why)
{
    t->quote = !path_is_under(path, "/config/users") && !path_is_under(path, "/config/brokers");
    t->stored = stored;
    int err = -config_entity_parse(d, path + strlen("/config/"), &t->entity, ret_why);
    t->cluster_judges = cluster_judges && config_cluster_judges(&t->entity);
    return err;
}

static GHashTable *old_pairs(struct target *t)
{
    if (!t->old)
        t->old = config_pairs(t->stored);
    return t->old;
}

/* Kafka's tools allow no others. A broker would take a key with a quote or an invisible character for a plugin's. */
static int check_spelling(const struct target *t, const char *key, char **ret_why)
{
    const char *bad = key + strspn(key, G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "$.-_");
    if (!*bad || t->entity.kind != ENTITY_BROKER || config_entity_def(&t->entity, key))
        return 0;
    gunichar c = g_utf8_get_char(bad);
    return explain(
            EINVAL, ret_why, "a key cannot contain the character U+%04X (%c)", c, c < 0x7f && c > ' ' ? (char)c : '?');
}

/* As the value of another key, it would be stored in clear text, or quoted in a broker's refusal. */
static bool has_password(const char *key, const char *value)
{
    g_autofree char *line = g_strconcat(key, "=", value, NULL);
    return password_is_in(line, strlen(line));
}

/* Refuses a key in hours or minutes, such as log.retention.hours. The reason gives the factor, because the same number
 * under the right key would keep messages for only a few milliseconds. */
static int check_unit(const struct config_entity *e, const char *key, char **ret_why)
{
    const struct config_table *table = config_release(&e->dialect)->topic;
    for (const struct config_def *def = table->defs; config_cluster_judges(e) && def < table->defs + table->n; def++)
        for (const struct config_synonym *s = def->synonyms; s && s->key; s++)
            if (s->factor > 1 && strcmp(s->key, key) == 0)
                return explain(EINVAL, ret_why,
                        "%s works only in a broker's properties file. Set %s instead, in milliseconds: multiply the "
                        "value by %" G_GINT64_FORMAT,
                        key, e->kind == ENTITY_TOPIC ? def->name : def->synonyms[0].key, s->factor);
    return 0;
}

/* Refuses a key that only topics have. A broker would store it as a plugin's key, and no topic would get the value. */
static int check_topic_key(const struct config_entity *e, const char *key, char **ret_why)
{
    if (!config_def_find(config_release(&e->dialect)->topic, key) || config_is_broker_key_of_any_release(key))
        return 0;
    const char *meant = config_meant_broker_key(&e->dialect, key);
    return explain(EINVAL, ret_why, "%s is a key of topics, and has no effect in a broker's config. Set %s instead",
            key, meant ? meant : "it in config/topics");
}

/* Refuses what is meant for another file or tool, in a line and in a document. */
static int check_meaning(const struct target *t, const char *key, const char *value, char **ret_why)
{
    if (check_unit(&t->entity, key, ret_why) != 0)
        return EINVAL;
    if (t->entity.kind == ENTITY_BROKER) { /* any other key may be a plugin's, and counts as a secret */
        *ret_why = log_level_advice(&t->entity, key, value);
        return *ret_why ? EINVAL : check_topic_key(&t->entity, key, ret_why);
    }
    if (has_password(key, value) || (password_key_begins(key, strlen(key)) && !config_entity_def(&t->entity, key)))
        return password_refuse(ret_why);
    return 0;
}

/* May shorten `value`. */
static int check_set(struct target *t, const char *key, char *value, char **ret_why)
{
    if (saved_secret_is_placeholder(&t->entity, key, value) &&
            g_strcmp0(g_hash_table_lookup(old_pairs(t), key), value) != 0) {
        g_autofree char *advice = saved_secret_advice(&t->entity, key);
        return explain(EINVAL, ret_why, "%s", advice);
    }
    if (t->entity.kind == ENTITY_USER && credential_mechanism(key) != 0 && *value == '[') {
        int err = -config_entity_check_key(&t->entity, key, ret_why);
        return err != 0 ? err : password_parse(value, NULL, NULL, ret_why);
    }
    g_autofree char *written = g_strdup(value), *why = NULL;
    int err = check_meaning(t, key, value, &why);
    if (err == 0)
        err = check_spelling(t, key, &why);
    if (err == 0)
        err = config_forms_read(&t->entity, key, value, &why);
    if ((err != 0 || strcmp(written, value) != 0) && g_strcmp0(g_hash_table_lookup(old_pairs(t), key), written) == 0) {
        memcpy(value, written, strlen(written) + 1); /* it is stored like that already */
        return 0;
    }
    if (err != 0)
        return explain(err, ret_why, "%s", why);
    if (t->cluster_judges)
        return 0;
    if (config_entity_parse_value(&t->entity, key, value, NULL, NULL) == 0) /* without parsing what is stored */
        return 0;
    return config_check_pair(&t->entity, old_pairs(t), key, value, ret_why);
}

/* ---- one line ---- */

struct line {
    char *key;   /* NULL: blank or a comment */
    char *value; /* NULL: there is no `=` yet; empty after -KEY */
    bool has_minus;
};

static void line_clear(struct line *l)
{
    g_free(l->key);
    g_free(l->value);
}

static const char *quoted(const char *text, bool quote)
{
    return quote ? text_clip(text) : "[hidden]";
}

static bool is_key(const char *key)
{
    return *key && !strchr("{[", *key) && !strpbrk(key, " \t\"");
}

/* `ended`: nothing follows, so an `=` is there. */
static int split_line(const char *text, size_t len, bool ended, bool quote, struct line *ret, char **ret_why)
{
    size_t skip = ended ? encoding_mark(text, len) : encoding_mark_begun(text, len);
    while (skip < len && is_space(text[skip]))
        skip++;
    text += skip;
    len -= skip;
    while (len > 0 && is_space(text[len - 1]))
        len--;
    if (memchr(text, '\r', len))
        return explain(EINVAL, ret_why, "a line ends with CR alone. Convert the text: tr '\\r' '\\n'");
    if (len == 0 || *text == '#' || *text == '!')
        return 0;
    const char *bad, *end = text + len, *equals = memchr(text, '=', len);
    if (!g_utf8_validate_len(text, len, &bad)) {
        bool cut = !ended && *bad && g_utf8_get_char_validated(bad, end - bad) == (gunichar)-2;
        if (!cut)
            return explain(EINVAL, ret_why, "the line is not UTF-8 text");
        if (bad == text)
            return 0;
        end = bad;
    }
    ret->has_minus = *text == '-';
    g_autofree char *key = trimmed(text + ret->has_minus, equals ? equals : end);
    bool is_word = strspn(key, G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "-_.") == strlen(key);
    if (!is_word && password_key_begins(key, strlen(key))) /* the password may be in what looks like the key */
        return password_refuse(ret_why);
    if (ret->has_minus && (equals || (*key ? !is_key(key) || is_space(text[1]) : ended)))
        return explain(EINVAL, ret_why, "to remove a key, write - directly before it, and nothing after it: -KEY");
    if (!ret->has_minus && !equals && (ended || !is_key(key)))
        return explain(EINVAL, ret_why, "\"%s\" is neither JSON nor key=value", quoted(key, quote));
    if (!ret->has_minus && !is_key(key))
        return explain(EINVAL, ret_why, "\"%s\" is not a valid key", quoted(key, quote));
    ret->key = g_steal_pointer(&key);
    ret->value = equals ? trimmed(equals + 1, end) : ended ? g_strdup("") : NULL;
    return 0;
}

static int refuse_twice(char **ret_why, const char *key)
{
    return explain(EINVAL, ret_why, "duplicate key %s", text_clip(key));
}

static int refuse_empty_value(const struct config_entity *e, const char *key, char **ret_why)
{
    g_autofree char *name = name_encode_path(e->path), *line = g_strconcat("-", text_clip(key), "\n", NULL);
    g_autofree char *file = g_strconcat("config/", name, e->kind == ENTITY_USER ? "/.data" : "", NULL);
    g_autofree char *command = undo_write_command(line, strlen(line), ">>", file);
    return explain(EINVAL, ret_why,
            "the value is empty, as from an unset variable, and only JSON can store that. To remove the key: %s",
            command);
}

static int check_pair(struct target *t, struct line *l, char **ret_why)
{
    if (l->has_minus) /* The operation checks that the key is set, after it has read the config again. */
        return 0;
    if (!*l->value)
        return refuse_empty_value(&t->entity, l->key, ret_why);
    config_forms_read_rate(&t->entity, l->key, &l->value);
    return check_set(t, l->key, l->value, ret_why);
}

static bool begins_old_key(struct target *t, const char *text)
{
    GHashTableIter it;
    gpointer key;
    g_hash_table_iter_init(&it, old_pairs(t));
    while (g_hash_table_iter_next(&it, &key, NULL))
        if (g_str_has_prefix(key, text))
            return true;
    return false;
}

/* Can this be the beginning of a good line? */
static int check_begun(struct target *t, struct line *l, char **ret_why)
{
    const char *value = l->value && *l->value == '[' ? "" : l->value; /* a list is judged when it has ended */
    if (l->has_minus || config_entity_may_begin(&t->entity, l->key, value) || t->cluster_judges)
        return 0;
    if (!l->value)
        return begins_old_key(t, l->key)
                       ? 0
                       : explain(EINVAL, ret_why,
                                 "\"%s\" is not the start of JSON or of a key that is valid for this entity",
                                 quoted(l->key, t->quote));
    if (config_forms_may_begin_rate(&t->entity, l->key, l->value))
        return 0;
    const char *old = g_hash_table_lookup(old_pairs(t), l->key);
    return old && g_str_has_prefix(old, l->value) ? 0 : check_pair(t, l, ret_why);
}

int config_text_check_lines(const struct dialect *d, const char *path, const struct bytes *stored, bool cluster_judges,
        const char *text, size_t len, GHashTable *keys, bool ended, char **ret_why)
{
    __attribute__((cleanup(target_clear))) struct target t = {0};
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    const char *end = text + len, *at = text;
    int err = target_init(d, &t, path, stored, cluster_judges, ret_why);
    while (err == 0 && at < end) {
        __attribute__((cleanup(line_clear))) struct line l = {0};
        const char *newline = memchr(at, '\n', (size_t)(end - at)), *stop = newline ? newline : end;
        bool whole = newline || ended;
        err = split_line(at, (size_t)(stop - at), whole, t.quote, &l, ret_why);
        if (err == 0 && l.value && (g_hash_table_contains(seen, l.key) || g_hash_table_contains(keys, l.key)))
            err = refuse_twice(ret_why, l.key);
        if (err == 0 && l.value && newline)
            g_hash_table_add(seen, g_strdup(l.key));
        if (err == 0 && l.key)
            err = whole ? check_pair(&t, &l, ret_why) : check_begun(&t, &l, ret_why);
        at = newline ? newline + 1 : end;
    }
    GHashTableIter it;
    gpointer key;
    g_hash_table_iter_init(&it, seen);
    while (err == 0 && g_hash_table_iter_next(&it, &key, NULL)) {
        g_hash_table_iter_steal(&it);
        g_hash_table_add(keys, key);
    }
    return err;
}

/* ---- whole values ---- */

/* `was_set` is true if an earlier line of the same write has set the key. */
static void add_line(GArray *edits, const struct line *l, bool was_set)
{
    if (!l->key)
        return;
    config_edits_add(edits, l->has_minus ? CONFIG_DELETE : CONFIG_SET, l->key, l->value);
    g_array_index(edits, struct config_edit, edits->len - 1).must_exist = l->has_minus && !was_set;
}

static int parse_lines(struct target *t, const char *text, size_t len, GArray *edits, char **ret_why)
{
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    const char *end = text + len;
    for (unsigned number = 1; text < end; number++) {
        const char *newline = memchr(text, '\n', (size_t)(end - text)), *stop = newline ? newline : end;
        __attribute__((cleanup(line_clear))) struct line l = {0};
        g_autofree char *why = NULL;
        int err = split_line(text, (size_t)(stop - text), /* ended= */ true, t->quote, &l, &why);
        if (err == 0 && l.key && !g_hash_table_add(seen, g_strdup(l.key)))
            err = refuse_twice(&why, l.key);
        if (err == 0 && l.key)
            err = check_pair(t, &l, &why);
        if (err != 0)
            return explain(err, ret_why, "line %u: %s", number, why);
        add_line(edits, &l, /* was_set= */ false);
        text = newline ? newline + 1 : end;
    }
    return 0;
}

/* JSON of another kind than an object is refused as JSON, so that the reason speaks of it. */
static bool looks_like_json(const char *text, size_t len)
{
    while (len > 0 && (is_space(*text) || *text == '\n')) {
        text++;
        len--;
    }
    return len > 0 && strchr("{[\"", *text);
}

void config_text_object(const cJSON *doc, GArray *edits)
{
    const cJSON *config = cJSON_GetObjectItemCaseSensitive(doc, "config");
    for (const cJSON *item = config ? config->child : NULL; item; item = item->next)
        config_edits_add(edits, CONFIG_SET, item->string, item->valuestring);
}

/* Kafka accepts a document without `config`, and reads no configuration from it. Nobody means that. */
static int parse_document(struct target *t, const char *text, size_t len, GArray *edits, char **ret_why)
{
    g_autoptr(cJSON) doc = json_parse(text, len, ret_why);
    if (!doc || !check_config(doc, t->quote, ret_why))
        return EINVAL;
    if (!cJSON_GetObjectItemCaseSensitive(doc, "config"))
        return explain(EINVAL, ret_why, "config is missing; expected {\"version\":1,\"config\":{\"key\":\"value\"}}");
    config_text_object(doc, edits);
    for (guint i = 0; i < edits->len; i++) {
        const struct config_edit *edit = &g_array_index(edits, struct config_edit, i);
        bool is_stored = g_strcmp0(g_hash_table_lookup(old_pairs(t), edit->key), edit->value) == 0;
        if (!is_stored && check_meaning(t, edit->key, edit->value, ret_why) != 0)
            return EINVAL;
    }
    return 0;
}

static size_t without_newline(const struct bytes *text)
{
    return text->len - (text->len > 0 && text->data[text->len - 1] == '\n');
}

int config_text_whole(const struct dialect *d, const char *path, const struct bytes *stored, bool cluster_judges,
        const struct bytes *value, GArray *edits, struct bytes **ret_document, char **ret_why)
{
    __attribute__((cleanup(target_clear))) struct target t = {0};
    size_t len = without_newline(value);
    bool json = looks_like_json(value->data, len);
    int err = target_init(d, &t, path, stored, cluster_judges, ret_why);
    if (err == 0)
        err = (json ? parse_document : parse_lines)(&t, value->data, len, edits, ret_why);
    if (err == 0 && json)
        *ret_document = bytes_new(value->data, len);
    return err;
}

/* Removes the key's edit, and returns whether that edit has set the key. */
static bool remove_edit(GArray *edits, const char *key)
{
    guint i = edits->len - 1;
    while (strcmp(g_array_index(edits, struct config_edit, i).key, key) != 0)
        i--;
    bool was_set = g_array_index(edits, struct config_edit, i).op == CONFIG_SET;
    g_array_remove_index(edits, i);
    return was_set;
}

int config_text_appended(const struct dialect *d, const char *path, const struct bytes *stored, bool cluster_judges,
        const struct bytes *lines, GArray *edits, char **ret_why)
{
    __attribute__((cleanup(target_clear))) struct target t = {0};
    g_autoptr(GHashTable) seen = text_set_new();
    const char *text = lines->data, *end = text + lines->len;
    int err = target_init(d, &t, path, stored, cluster_judges, ret_why);
    while (err == 0 && text < end) {
        __attribute__((cleanup(line_clear))) struct line l = {0};
        const char *newline = memchr(text, '\n', (size_t)(end - text)), *stop = newline ? newline : end;
        err = split_line(text, (size_t)(stop - text), /* ended= */ true, t.quote, &l, ret_why);
        if (err == 0 && l.key) {
            err = check_pair(&t, &l, ret_why); /* first: it may rewrite the value */
            bool was_set = !g_hash_table_add(seen, g_strdup(l.key)) && remove_edit(edits, l.key);
            add_line(edits, &l, was_set);
        }
        text = newline ? newline + 1 : end;
    }
    return err;
}
