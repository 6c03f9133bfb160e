#include "controller/diagnosis/check/rule.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>
#include "controller/diagnosis/check/survey.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

/* ---- facts ---- */

static void fact_clear(gpointer item)
{
    g_free(((struct fact *)item)->text);
}

void look_init(struct look *l, struct check *c, const char *path, const void *thing)
{
    *l = (struct look){.check = c, .path = path, .thing = thing};
}

void look_clear(struct look *l)
{
    if (l->facts)
        g_array_unref(l->facts);
    l->facts = NULL;
}

static bool add_fact(struct look *l, const char *name, char *text, bool ours)
{
    struct fact f = {.name = name, .text = text, .ours = ours};
    if (!l->facts) {
        l->facts = g_array_new(FALSE, FALSE, sizeof(struct fact));
        g_array_set_clear_func(l->facts, fact_clear);
    }
    g_array_append_val(l->facts, f);
    return true;
}

bool fact(struct look *l, const char *name, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    char *text = g_strdup_vprintf(fmt, args);
    va_end(args);
    return add_fact(l, name, text, /* ours= */ false);
}

bool phrase(struct look *l, const char *name, const char *words)
{
    return add_fact(l, name, g_strdup(words), /* ours= */ true);
}

void path_fact(struct look *l, const char *name, const char *path)
{
    add_fact(l, name, name_encode_path(path + 1), /* ours= */ false);
}

bool certain(struct look *l)
{
    return phrase(l, "certain", "");
}

bool wait_for(struct look *l, const char *brokers)
{
    char *line = strchr(brokers, ',')
                         ? g_strdup_printf("# wait for brokers %s if they are restarting, or start them\n", brokers)
                         : g_strdup_printf("# wait for broker %s if it is restarting, or start it\n", brokers);
    return phrase(l, "absent", brokers) && add_fact(l, "wait", line, /* ours= */ true);
}

static const struct fact *find_fact(const struct look *l, const char *name, size_t len)
{
    for (guint i = l->facts ? l->facts->len : 0; i-- > 0;) {
        const struct fact *f = &g_array_index(l->facts, struct fact, i);
        if (strlen(f->name) == len && memcmp(f->name, name, len) == 0)
            return f;
    }
    return NULL;
}

/* ---- texts ---- */

static void append_printable(GString *out, const char *text)
{
    enum { SHOWN = 300 };
    size_t len = strlen(text), end = MIN(len, SHOWN);
    while (end < len && end > 0 && ((unsigned char)text[end] & 0xC0) == 0x80)
        end--;
    text_append_printable(out, text, end);
    g_string_append(out, end < len ? "..." : "");
}

/* The text with its facts in it; NULL: one is not given. */
static char *expand(const struct look *l, const char *text, void (*append)(GString *out, const char *text))
{
    GString *out = g_string_new(NULL);
    while (*text) {
        size_t len = *text == '{' ? strspn(text + 1, "abcdefghijklmnopqrstuvwxyz_") : 0;
        if (len == 0 || text[len + 1] != '}') {
            g_string_append_c(out, *text++);
            continue;
        }
        const struct fact *f = find_fact(l, text + 1, len);
        if (!f) {
            g_string_free(out, TRUE);
            return NULL;
        }
        if (f->ours)
            g_string_append(out, f->text);
        else
            append(out, f->text);
        text += len + 2;
    }
    return g_string_free(out, FALSE);
}

/* Where the node's data lies in the mount: in `.data`, if the node is a directory there. */
static void give_file(struct look *l)
{
    mirror_rdlock(l->check->tree);
    struct znode *n = mirror_find(l->check->tree, l->path);
    bool directory = n && znode_is_directory(n), bare = n && !znode_data(n);
    mirror_unlock(l->check->tree);
    g_autoptr(GPtrArray) children = directory && bare ? check_children(l->check, l->path) : NULL;
    g_autofree char *file = name_encode_path(l->path + 1);
    fact(l, "node", "%s", file);
    fact(l, "file", "%s%s", file, directory ? "/.data" : "");
    phrase(l, "rm", children && children->len == 0 ? "rmdir" : directory ? "rm -r" : "rm");
    fact(l, "name", "%s", path_name(l->path));
    fact(l, "entry", "%s", path_name(file));
}

static char *choose_cure(const struct look *l, const char *const *cures)
{
    char *cure = cures[0] ? NULL : g_strdup("");
    for (size_t i = 0; !cure && i < CURES_MAX && cures[i]; i++)
        cure = expand(l, cures[i], append_quoted);
    g_assert(cure);
    return cure;
}

/* ---- steps ---- */

bool is_running(const struct check *c, int32_t broker)
{
    return g_hash_table_contains(c->live, GINT_TO_POINTER(broker)) ||
           (g_hash_table_size(c->live) == 0 && !c->survey->set_aside);
}

static void append_step(struct check *c, enum step_kind kind, int32_t broker, char *text)
{
    const struct step step = {.kind = kind, .broker = broker, .text = text};
    if (dialect_has_znodes(&c->dialect))
        g_array_append_val(c->steps, step);
    else
        g_free(text);
}

void add_step(struct look *l, enum step_kind kind, int32_t broker, const char *text)
{
    append_step(l->check, kind, broker, expand(l, text, append_quoted));
}

void block_election(struct look *l, const char *unless, const char *text)
{
    GArray *steps = l->check->steps;
    guint n = steps->len;
    add_step(l, STEP_BLOCKS_ELECTION, -1, text);
    if (steps->len > n)
        g_array_index(steps, struct step, n).unless = expand(l, unless, append_quoted);
}

void set_aside(struct look *l, int32_t broker)
{
    if (l->check->survey->set_aside) /* The controller may remember the partitions of an earlier topic. */
        add_step(l, STEP_ELECT, -1, "");
    add_step(l, STEP_SET_ASIDE, broker, "{dir}");
    if (is_running(l->check, broker))
        add_step(l, STEP_RESTART, broker, "");
}

/* Returns whether the cure has commands, which are then steps. */
static bool add_writes(struct check *c, const char *cure)
{
    g_auto(GStrv) lines = g_strsplit(strstr(cure, ":?}") ? "" : cure, "\n", -1);
    bool found = false;
    for (char **line = lines; *line; line++) {
        if (**line != '#' && **line) {
            append_step(c, STEP_WRITE, -1, g_strdup(*line));
            found = true;
        }
    }
    return found;
}

static void add_steps_of_cure(struct look *l, const struct rule *rule, const struct finding *f)
{
    struct check *c = l->check;
    bool elects = strstr(f->cure, THEN_ELECT) && !find_fact(l, "wait", strlen("wait"));
    bool is_done = elects && (add_writes(c, f->cure) || find_fact(l, "certain", strlen("certain")));
    const char *words = rule->words ? rule->words : "";
    /* A hosted controller survives what makes Kafka's fail. */
    bool stops_election = !c->survey->is_hosted && (strstr(words, NO_ELECTION) || strstr(words, ELECTION_LOOP));
    g_autoptr(GString) what = g_string_new(NULL);
    g_string_printf(what, "repair %s at ", rule->name);
    append_printable(what, f->path);
    g_string_append(what, " as the check says, and check again");
    if (elects) {
        g_string_append(what, ". If you accept what it says of an election, skip this line");
        append_step(c, STEP_ELECT, -1, g_strdup(""));
    }
    if (!is_done && (elects || stops_election))
        append_step(c, STEP_BLOCKS_ELECTION, -1, g_strdup(what->str));
    if (strstr(words, BROKERS_FAIL))
        append_step(c, STEP_BLOCKS_START, -1, g_strdup(what->str));
}

/* ---- findings ---- */

/* A missing znode of a topic takes its stamp from what is left of that topic. */
static char *finding_key(const struct look *l, const struct rule *rule)
{
    struct zstat stat = {0};
    g_autofree char *path = g_strdup(l->path);
    while (mirror_get(l->check->tree, path, NULL, &stat) != ZOK && path_depth(path) > 3) {
        g_autofree char *child = path;
        path = path_parent(child);
    }
    return g_strdup_printf("%s %s %" G_GINT64_FORMAT "\n", rule->name, l->path, stat.mzxid);
}

/* The steps from `first_step` on are this rule's. */
static void add_finding(struct look *l, const struct rule *rule, guint first_step)
{
    const struct dialect *d = &l->check->dialect;
    const char *words = d->kraft ? rule->kraft.words : !d->admin_api || rule->admin_api ? rule->words : NULL;
    g_autofree char *key = finding_key(l, rule);
    if (!words || (l->check->suspects && !g_hash_table_contains(l->check->suspects, key))) {
        g_array_set_size(l->check->steps, first_step);
        return;
    }
    give_file(l);
    bool own_cures = d->kraft && rule->kraft.cures[0];
    g_autofree char *cure = choose_cure(l, own_cures ? rule->kraft.cures : rule->cures);
    bool other_mount = d->kraft && !d->admin_api && !own_cures && *cure; /* a metadata log is read-only */
    g_autofree char *wait = expand(l, "{wait}", append_quoted);
    struct finding *f = g_new0(struct finding, 1);
    f->rule = rule->name;
    f->level = d->kraft ? rule->kraft.level : rule->level;
    f->cost = rule->cost;
    f->path = g_strdup(l->path);
    f->words = expand(l, words, append_printable);
    f->cure = g_strconcat(wait ?: "", other_mount ? "# writes need a kafka:// mount with -o write\n" : "", cure, NULL);
    f->absent_brokers = expand(l, "{absent}", append_printable);
    f->directory = expand(l, "{log}", append_printable);
    f->key = g_steal_pointer(&key);
    g_assert(f->words);
    add_steps_of_cure(l, rule, f);
    for (guint i = first_step; i < l->check->steps->len; i++) {
        enum step_kind kind = g_array_index(l->check->steps, struct step, i).kind;
        f->has_steps |= kind > STEP_AWAITED && kind != STEP_BLOCKS_START;
    }
    g_ptr_array_add(l->check->findings, f);
}

bool look_at(struct look *l, const struct rule *rules, size_t n)
{
    guint first_step = l->check->steps->len;
    for (size_t i = 0; i < n; i++)
        if (rules[i].fits(l)) {
            add_finding(l, &rules[i], first_step);
            return true;
        }
    return false;
}

/* ---- reading ---- */

bool check_note_unreadable(const struct check *c, const char *path, const struct bytes *data)
{
    int err = bytes_error(data);
    if (err == 0 && c->dialect.admin_api && data && data->len == 0) /* a placeholder in a dump */
        err = EACCES;
    if (err != 0)
        g_hash_table_insert(c->unreadable, g_strdup(path), GINT_TO_POINTER(err));
    return err != 0;
}

bool check_is_unreadable(const struct check *c, const char *path)
{
    struct bytes *data = NULL;
    if (mirror_get(c->tree, path, &data, NULL) != ZOK && path_depth(path) > 0) {
        g_autofree char *parent = path_parent(path);
        return check_is_unreadable(c, parent);
    }
    bool unreadable = check_note_unreadable(c, path, data);
    bytes_unref(data);
    return unreadable;
}

bool check_get(const struct check *c, const char *path, struct bytes **ret_data, struct zstat *ret_stat)
{
    struct bytes *data = NULL;
    bool good = mirror_get(c->tree, path, &data, ret_stat) == ZOK && !check_note_unreadable(c, path, data);
    if (good && ret_data)
        *ret_data = bytes_ref(data);
    bytes_unref(data);
    return good;
}

GPtrArray *check_children(const struct check *c, const char *path)
{
    check_is_unreadable(c, path);
    GPtrArray *names = mirror_children(c->tree, path);
    return names ? names : g_ptr_array_new_with_free_func(g_free);
}

void document_read(struct document *d, const struct bytes *data)
{
    *d = (struct document){.shape = !data ? SHAPE_NULL : data->len == 0 ? SHAPE_EMPTY : SHAPE_NO_JSON};
    if (d->shape != SHAPE_NO_JSON)
        return;
    d->root = json_parse_as_kafka(data->data, data->len);
    if (!d->root) {
        d->shape = strspn(data->data, " \t\r\n") == data->len ? SHAPE_NO_OBJECT : SHAPE_NO_JSON;
        return;
    }
    d->shape = cJSON_IsObject(d->root) ? SHAPE_OBJECT : SHAPE_NO_OBJECT;
    if (d->shape == SHAPE_NO_OBJECT)
        document_clear(d);
}

void document_clear(struct document *d)
{
    cJSON_Delete(d->root);
    d->root = NULL;
}

const cJSON *document_get(const struct document *d, const char *key)
{
    return cJSON_GetObjectItemCaseSensitive(d->root, key);
}

bool json_is_int32(const cJSON *item)
{
    int64_t value;
    return json_integer(item, INT32_MIN, INT32_MAX, &value);
}

char *json_number_text(const cJSON *item)
{
    return item->valuestring ? g_strdup(item->valuestring) : g_strdup_printf("%.0f", item->valuedouble);
}

bool json_is_ids(const cJSON *item)
{
    const cJSON *id;
    cJSON_ArrayForEach(id, item)
    {
        if (!json_is_int32(id))
            return false;
    }
    return cJSON_IsArray(item);
}

struct broker_ids *json_read_ids(const cJSON *list)
{
    g_autoptr(GArray) ids = g_array_new(FALSE, FALSE, sizeof(int32_t));
    const cJSON *item;
    cJSON_ArrayForEach(item, list)
    {
        int32_t id = (int32_t)item->valuedouble;
        g_array_append_val(ids, id);
    }
    return broker_ids_new((const int32_t *)(void *)ids->data, ids->len);
}

void cut_ids(struct broker_ids **ids)
{
    enum { MOST = 1000 };
    if ((*ids)->n <= MOST)
        return;
    struct broker_ids *cut = broker_ids_new((*ids)->id, MOST);
    broker_ids_unref(*ids);
    *ids = cut;
}

const char *document_fault(const struct document *d, const char *const *keys, bool (*good)(const cJSON *item))
{
    for (; *keys; keys++)
        if (!good(document_get(d, *keys)))
            return *keys;
    return NULL;
}
