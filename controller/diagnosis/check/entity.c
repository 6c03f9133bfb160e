#include "controller/diagnosis/check/entity.h"

#include <string.h>
#include "fs/tree/path.h"

/* ---- values that are no strings ---- */

static bool is_string_or_missing(const cJSON *item)
{
    return !item || cJSON_IsString(item);
}

static const cJSON *first_that_is_no_string(const struct entity *e)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, e->config)
    {
        if (!is_string_or_missing(item))
            return item;
    }
    return NULL;
}

/* A script for sed that puts numbers in quotes, and a gap for null, as the fact `script`: the other values, which may
 * be secrets, are not in it. Keys that would mean something to sed get none. */
static bool give_script(struct look *l)
{
    const struct entity *e = l->thing;
    g_autoptr(GString) script = g_string_new(NULL);
    const cJSON *item;
    cJSON_ArrayForEach(item, e->config)
    {
        g_autofree char *text = cJSON_IsNumber(item) ? json_number_text(item) : NULL;
        const char *from = cJSON_IsNull(item) ? "null" : text, *to = cJSON_IsNull(item) ? "VALUE" : text;
        if (is_string_or_missing(item))
            continue;
        if (!from || strspn(item->string, "abcdefghijklmnopqrstuvwxyz0123456789._-") != strlen(item->string))
            return true;
        g_string_append_printf(
                script, "%ss/\\(\"%s\" *: *\\)%s/\\1\"%s\"/", script->len > 0 ? ";" : "", item->string, from, to);
    }
    return fact(l, "script", "%s", script->str);
}

static bool has_null(struct look *l)
{
    const cJSON *item = first_that_is_no_string(l->thing);
    return item && cJSON_IsNull(item) && fact(l, "key", "%s", item->string) && give_script(l);
}

static bool has_number(struct look *l)
{
    const cJSON *item = first_that_is_no_string(l->thing);
    return item && fact(l, "key", "%s", item->string) && give_script(l);
}

#define END_BROKERS BROKERS_FAIL ", and " MIGRATION_CRASHES
#define BY_HAND "# edit the JSON so that every value is a string in quotes\n"
#define HAS_NULL                                                                                                       \
    has_null, "the value of {key} is null; " END_BROKERS,                                                              \
            .cures = {"# fill in the intended VALUE. If you remove the key instead, the default applies and may "      \
                      "delete messages\n"                                                                              \
                      "sed -i {script} {file}\n",                                                                      \
                    BY_HAND}
#define HAS_NUMBER                                                                                                     \
    has_number, "the value of {key} is not a JSON string; " END_BROKERS, .cures = {"sed -i {script} {file}\n", BY_HAND}

static const struct rule of_topics[] = {
        {"topic-config-json-null", CHECK_ERROR, COST_HEADLESS, HAS_NULL},
        {"topic-config-number", CHECK_ERROR, COST_HEADLESS, HAS_NUMBER},
};
static const struct rule of_brokers[] = {
        {"broker-config-json-null", CHECK_ERROR, COST_HEADLESS, HAS_NULL},
        {"broker-config-number", CHECK_ERROR, COST_HEADLESS, HAS_NUMBER},
};
static const struct rule of_quotas[] = {
        {"quota-json-null", CHECK_ERROR, COST_HEADLESS, HAS_NULL},
        {"quota-number", CHECK_ERROR, COST_HEADLESS, HAS_NUMBER},
};

static struct rule_table strings_of(enum entity_kind kind)
{
    return kind == ENTITY_TOPIC    ? RULE_TABLE(of_topics)
           : kind == ENTITY_BROKER ? RULE_TABLE(of_brokers)
                                   : RULE_TABLE(of_quotas);
}

/* ---- one node ---- */

bool give_setting(struct look *l, bool with_value)
{
    const struct setting *s = l->thing;
    return fact(l, "key", "%s", s->key) && (!with_value || fact(l, "value", "%s", s->value));
}

static void check_settings(struct check *c, const char *path, const struct entity *e, struct rule_table table)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, e->config)
    {
        if (!cJSON_IsString(item) || dialect_hides(&c->dialect, item->valuestring))
            continue;
        const struct setting s = {.entity = e, .key = item->string, .value = item->valuestring};
        struct look l;
        look_init(&l, c, path, &s);
        look_at(&l, table.rules, table.n);
        look_clear(&l);
    }
}

void check_entity(struct check *c, enum entity_kind kind, const char *parent, const char *name, struct rule_table names,
        struct rule_table settings)
{
    g_autofree char *path = path_join(parent, name);
    struct entity e = {.dialect = &c->at_start, .kind = kind, .name = name};
    struct bytes *data = NULL;
    struct look l;
    if (!check_get(c, path, &data, NULL))
        return;
    document_read(&e.doc, data);
    const cJSON *config = document_get(&e.doc, "config");
    e.config = cJSON_IsObject(config) ? config : NULL;
    look_init(&l, c, path, &e);
    look_at(&l, names.rules, names.n);
    look_at(&l, strings_of(kind).rules, strings_of(kind).n);
    look_clear(&l);
    check_settings(c, path, &e, settings);
    c->entities += e.config && e.config->child;
    document_clear(&e.doc);
    bytes_unref(data);
}
