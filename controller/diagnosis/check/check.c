#include "controller/diagnosis/check/check.h"

#include <errno.h>
#include <string.h>
#include "controller/diagnosis/check/rule.h"
#include "controller/diagnosis/check/survey.h"
#include "controller/kafka/service.h"
#include "fs/base/text.h"

const char *const check_level_names[CHECK_LEVELS] = {"error", "kraft", "note"};

static void free_finding(gpointer item)
{
    struct finding *f = item;
    g_free(f->path);
    g_free(f->words);
    g_free(f->cure);
    g_free(f->absent_brokers);
    g_free(f->directory);
    g_free(f->key);
    g_free(f);
}

static void free_registration(gpointer value)
{
    broker_registration_free(value);
}

/* What was found first of equal ones stays first. */
static gint compare_findings(gconstpointer a, gconstpointer b)
{
    const struct finding *x = *(struct finding *const *)a, *y = *(struct finding *const *)b;
    int order = x->cost != y->cost ? x->cost - y->cost : (int)x->level - (int)y->level;
    if (order == 0)
        order = strcmp(x->rule, y->rule);
    return order != 0 ? order : strcmp(x->path, y->path);
}

/* ---- the run ---- */

static GHashTable *read_deleted(const struct check *c)
{
    GHashTable *set = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GPtrArray) names = check_children(c, "/admin/delete_topics");
    for (guint i = 0; i < names->len; i++)
        g_hash_table_add(set, g_strdup(names->pdata[i]));
    return set;
}

static GHashTable *read_cached(const struct survey *s)
{
    GHashTable *set = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint b = 0; s->has_roles && b < s->brokers->len; b++) {
        const GPtrArray *topics = ((const struct surveyed_broker *)s->brokers->pdata[b])->cached_topics;
        for (guint i = 0; i < topics->len; i++)
            g_hash_table_add(set, topics->pdata[i]);
    }
    return set;
}

/* The nodes that appear with the first broker or controller. */
static bool has_run(const struct check *c)
{
    static const char *const nodes[] = {"/controller_epoch", "/controller", "/cluster/id", "/feature"};
    for (size_t i = 0; i < G_N_ELEMENTS(nodes); i++)
        if (mirror_exists(c->tree, nodes[i]))
            return true;
    return false;
}

static char *say_what_was_looked_at(const struct check *c)
{
    const struct {
        guint n;
        const char *one, *more;
    } things[] = {
            {g_hash_table_size(c->live), "broker", "brokers"},
            {c->topics, "topic", "topics"},
            {c->partitions, "partition", "partitions"},
            {c->entities, "configuration or quota", "configurations and quotas"},
            {c->acls, "ACL", "ACLs"},
    };
    GString *out = g_string_new(NULL);
    for (size_t i = 0; i < G_N_ELEMENTS(things); i++)
        g_string_append_printf(
                out, "%s%u %s", i > 0 ? ", " : "", things[i].n, things[i].n == 1 ? things[i].one : things[i].more);
    return g_string_free(out, FALSE);
}

static void append_unreadable(const struct check *c, GString *out)
{
    enum { SHOWN = 5 };
    g_autoptr(GPtrArray) paths = text_sorted_keys(c->unreadable);
    for (guint i = 0; i < paths->len && i < SHOWN; i++) {
        const char *path = paths->pdata[i];
        text_append_printable(out, path, strlen(path));
        g_string_append_printf(out, " (%s), ", g_strerror(GPOINTER_TO_INT(g_hash_table_lookup(c->unreadable, path))));
    }
    if (paths->len > SHOWN)
        g_string_append_printf(out, "%u more that could not be read, ", paths->len - SHOWN);
}

/* What a cluster does not offer, such as ACLs without an authorizer, is only listed. */
static void count_unreadable(gpointer path, gpointer err, gpointer count)
{
    *(guint *)count += GPOINTER_TO_INT(err) != EOPNOTSUPP;
}

/* Such as those of a broker that has never run, or that runs on another machine. */
static void append_missing_log_dirs(const GPtrArray *brokers, GString *out)
{
    for (guint b = 0; brokers && b < brokers->len; b++) {
        const GPtrArray *dirs = ((const struct check_broker *)brokers->pdata[b])->log_dirs;
        for (guint i = 0; i < dirs->len; i++) {
            const struct check_log_dir *dir = dirs->pdata[i];
            if (!dir->missing)
                continue;
            g_string_append(out, "log dir ");
            text_append_printable(out, dir->path, strlen(dir->path));
            g_string_append(out, " (it does not exist), ");
        }
    }
}

static void append_each(GString *out, const char *before, const GPtrArray *texts, const char *after)
{
    for (guint i = 0; texts && i < texts->len; i++) {
        g_string_append(out, before);
        text_append_printable(out, texts->pdata[i], strlen(texts->pdata[i]));
        g_string_append_printf(out, "%s, ", after);
    }
}

/* Returns "1,2" for the brokers in `ids` (a set) that are in neither of the other two sets. */
static GString *brokers_except(GHashTable *ids, GHashTable *one, GHashTable *other)
{
    g_autoptr(GArray) sorted = ids_sorted_keys(ids);
    GString *text = g_string_new(NULL);
    for (guint i = 0; i < sorted->len; i++) {
        int32_t id = g_array_index(sorted, int32_t, i);
        if (!g_hash_table_contains(one, GINT_TO_POINTER(id)) && !g_hash_table_contains(other, GINT_TO_POINTER(id)))
            g_string_append_printf(text, "%s%d", text->len > 0 ? "," : "", id);
    }
    return text;
}

static bool has_reported_logs(const struct survey *s)
{
    for (guint i = 0; i < s->brokers->len; i++)
        if (((const struct surveyed_broker *)s->brokers->pdata[i])->log_dirs->len > 0)
            return true;
    return false;
}

/* Brokers report neither their -stray directories nor the ids in their log dirs, so only -b checks a log dir fully. */
static void append_unread_brokers(const struct check *c, GString *out)
{
    g_autoptr(GString) running = brokers_except(c->live, c->local, c->local);
    g_autoptr(GString) down = brokers_except(c->hosts, c->local, c->live);
    const char *except = has_reported_logs(c->survey) ? " beyond the logs that they report" : "";
    guint settings = c->settings ? c->settings->len : 0;
    bool has_local = g_hash_table_size(c->local) > 0;
    if (c->survey->is_hosted && c->survey->has_asked) {
        g_string_append(out, "settings of the brokers (kafkafs --check), ");
        return;
    }
    if (settings > 0 && settings < g_hash_table_size(c->live))
        g_string_append(out, "settings of some brokers, ");
    if (!has_local)
        g_string_append_printf(out, "%slog dirs of the brokers%s (-b server.properties), ",
                settings == 0 ? "settings and " : "", except);
    else if (running->len > 0)
        g_string_append_printf(out, "log dirs of brokers %s%s (-b server.properties), ", running->str, except);
    if (down->len > 0 && (has_local || *except))
        g_string_append_printf(out, "log dirs of brokers that are %snot registered (%s), ",
                c->dialect.kraft ? "fenced or " : "", down->str);
}

static void append_unread_caches(const struct check *c, GString *out)
{
    if (c->dialect.kraft || g_hash_table_size(c->live) == 0)
        return;
    if (!c->survey->has_asked && !c->survey->is_hosted)
        g_string_append(out, "metadata caches of the brokers, ");
    else if (!c->survey->is_hosted && !c->dialect.admin_api && c->acls > 0)
        g_string_append(out, "cached topics that this user may not describe, ");
}

/* Topics with the same reason are named together, because ACLs can hide thousands. */
static void append_unproven(const struct check *c, GString *out)
{
    enum { SHOWN = 5 };
    g_autoptr(GPtrArray) topics = text_sorted_keys(c->unproven);
    g_autoptr(GHashTable) reasons = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint first = 0; first < topics->len; first++) {
        char *why = g_hash_table_lookup(c->unproven, topics->pdata[first]);
        if (!g_hash_table_add(reasons, why))
            continue;
        guint n = 0;
        g_string_append(out, "possible leftovers of ");
        for (guint i = first; i < topics->len; i++)
            if (g_str_equal(g_hash_table_lookup(c->unproven, topics->pdata[i]), why) && n++ < SHOWN)
                g_string_append_printf(out, "%s%s", n > 1 ? "," : "", (char *)topics->pdata[i]);
        if (n > SHOWN)
            g_string_append_printf(out, " and %u more", n - SHOWN);
        g_string_append_printf(out, " (%s), ", why);
    }
}

static char *say_what_is_not_shown(const struct check *c, const struct check_source *source)
{
    GString *out = g_string_new(source->incomplete ? "the part of the source that could not be read, " : NULL);
    append_each(out, "", source->unread, "");
    append_missing_log_dirs(c->settings, out);
    append_unread_brokers(c, out);
    append_each(out, "leftovers in log dir ", c->unmatched_log_dirs, " (it lacks the id of this cluster and broker)");
    append_each(out, "", c->survey->unseen, "");
    append_unproven(c, out);
    append_unread_caches(c, out);
    if (g_hash_table_size(c->live) == 0)
        g_string_append(out, "which brokers are down (none is registered), ");
    if (c->unlisted)
        g_string_append(out, "partitions whose replicas the cluster does not list, ");
    if (service_of_tree(c->tree).hides_isr)
        g_string_append(out, "which replicas are in sync (the cluster does not tell), ");
    append_unreadable(c, out);
    if (c->dialect.admin_api)
        g_string_append(out, "topics that this user may not describe, ");
    if (c->dialect.admin_api && !c->dialect.kraft)
        g_string_append(out, "the znodes (check zk:// before a migration), ");
    if (dialect_has_znodes(&c->dialect))
        g_string_append(out, "whether ZooKeeper's ACLs give the KRaft controllers access, ");
    g_string_truncate(out, out->len >= 2 ? out->len - 2 : 0);
    return g_string_free(out, FALSE);
}

static void check_init(struct check *c, const struct check_source *source, const struct survey *survey)
{
    *c = (struct check){.tree = source->tree,
            .incomplete = source->incomplete,
            .dialect = dialect_of(source->tree),
            .at_start = source->at_start,
            .settings = source->brokers,
            .survey = survey,
            .suspects = source->suspects,
            .unproven = g_hash_table_new(g_str_hash, g_str_equal),
            .local = g_hash_table_new(NULL, NULL),
            .unmatched_log_dirs = g_ptr_array_new(),
            .findings = g_ptr_array_new_with_free_func(free_finding),
            .steps = steps_new(),
            .removed = text_set_new(),
            .offline = text_set_new(),
            .lagging = text_set_new(),
            .live = g_hash_table_new_full(NULL, NULL, NULL, free_registration),
            .hosts = g_hash_table_new(NULL, NULL),
            .features = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
            .unreadable = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
            .cached = read_cached(survey)};
    c->deleted = read_deleted(c);
    c->has_run = has_run(c);
    c->incomplete |= check_is_unreadable(c, "/brokers/topics");
    c->reassigning = check_is_unreadable(c, "/admin/reassign_partitions"); /* then throttles may be in use */
    g_autoptr(Bytes) id = NULL;
    if (check_get(c, "/cluster/id", &id, NULL))
        cluster_id_decode(id, &c->cluster_id, NULL);
}

static void check_clear(struct check *c)
{
    GHashTable *tables[] = {c->unproven, c->local, c->removed, c->offline, c->lagging, c->live, c->hosts, c->features,
            c->unreadable, c->cached, c->deleted};
    for (size_t i = 0; i < G_N_ELEMENTS(tables); i++)
        g_hash_table_unref(tables[i]);
    g_ptr_array_unref(c->unmatched_log_dirs);
    g_ptr_array_unref(c->findings);
    g_array_unref(c->steps);
    g_free(c->cluster_id);
    g_free(c->first_above);
}

/* A remount and the removal of /controller are elections, so no other cure may advise one before a rescue. */
static void finish_cures(const struct check *c)
{
    for (guint i = 0; (c->rescues || c->survey->is_hosted) && i < c->findings->len; i++) {
        struct finding *f = c->findings->pdata[i];
        GString *cure = g_string_new(f->cure);
        if (c->survey->is_hosted)
            g_string_replace(cure, NEEDS_RAW, "", 0);
        bool elects = g_str_equal(f->path, "/controller") || (c->survey->is_hosted && strstr(cure->str, "-o raw"));
        if (c->rescues && elects)
            g_string_assign(cure, SEE_STEPS "# then check again\n");
        g_free(f->cure);
        f->cure = g_string_free(cure, FALSE);
    }
}

struct check_report *check_run(const struct check_source *source)
{
    g_autoptr(Survey) no_survey = survey_new();
    struct check c;
    check_init(&c, source, source->survey ? source->survey : no_survey);
    if (dialect_has_znodes(&c.dialect))
        read_epoch(&c);

    check_brokers(&c);
    check_topics(&c);
    check_leftovers(&c);
    if (c.dialect.kraft)
        check_fenced_brokers(&c);
    if (dialect_has_znodes(&c.dialect))
        check_election(&c);
    check_cluster(&c);
    check_requests(&c);
    check_markers(&c);
    check_held_names(&c);
    check_configs(&c);
    check_quotas(&c);
    check_access(&c);
    check_foreign_forms(&c);
    check_unclean_elections(&c);
    finish_cures(&c);

    struct check_report *r = g_new0(struct check_report, 1);
    r->findings = g_ptr_array_ref(c.findings);
    r->keys = text_set_new();
    for (guint i = 0; i < c.findings->len; i++)
        g_hash_table_add(r->keys, g_strdup(((struct finding *)c.findings->pdata[i])->key));
    r->steps = g_array_ref(c.steps);
    r->sequence = steps_sequence(c.steps, c.survey);
    r->rescues = c.rescues;
    r->is_adopted = c.survey->is_hosted && c.survey->is_of_copy;
    r->unassigned = c.unassigned;
    r->role_findings = c.role_findings;
    r->unproven = text_sorted_keys(c.unproven);
    r->incomplete = source->incomplete || (source->unread && source->unread->len > 0);
    r->looked_at = say_what_was_looked_at(&c);
    r->not_checked = say_what_is_not_shown(&c, source);
    g_ptr_array_sort(r->findings, compare_findings);
    g_hash_table_foreach(c.unreadable, count_unreadable, &r->unreadable);
    check_clear(&c);
    return r;
}

char *check_why_no_start(struct mirror *tree, const struct dialect *dialect)
{
    g_autoptr(Survey) no_survey = survey_new();
    struct check c;
    char *why = NULL;
    check_init(&c, &(struct check_source){.tree = tree, .at_start = *dialect}, no_survey);
    check_configs(&c);
    check_quotas(&c);
    for (guint i = 0; !why && i < c.findings->len; i++) {
        const struct finding *f = c.findings->pdata[i];
        const char *end = g_strrstr(f->words, "; " BROKERS_FAIL);
        if (end)
            why = g_strdup_printf("%s: %.*s", f->path, (int)(end - f->words), f->words);
    }
    check_clear(&c);
    return why;
}

void check_report_free(struct check_report *r)
{
    if (!r)
        return;
    g_ptr_array_unref(r->findings);
    g_hash_table_unref(r->keys);
    g_array_unref(r->steps);
    g_ptr_array_unref(r->sequence);
    g_ptr_array_unref(r->unproven);
    g_free(r->looked_at);
    g_free(r->not_checked);
    g_free(r);
}

void check_report_add(struct check_report *r, const char *rule, const char *path, const char *words, const char *cure)
{
    struct finding *f = g_new0(struct finding, 1);
    *f = (struct finding){.rule = rule, .level = CHECK_ERROR, .cost = COST_DATA};
    f->path = g_strdup(path);
    f->words = g_strdup(words);
    f->cure = g_strdup(cure);
    g_ptr_array_add(r->findings, f);
    check_report_sort(r);
}

void check_report_sort(struct check_report *r)
{
    g_ptr_array_sort(r->findings, compare_findings);
}
