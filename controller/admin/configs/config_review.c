/* The review step of a config write: which values change, and which messages or secrets could be lost. */
#include <inttypes.h>
#include <string.h>
#include "controller/admin/configs/config_words.h"
#include "controller/admin/configs/configs.h"
#include "controller/admin/configs/effective.h"
#include "controller/admin/confirm/held_writes.h"
#include "controller/config/java_text.h"
#include "controller/kafka/lookup.h"
#include "controller/kafka/fields.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/base/units.h"

#define THOUSAND_YEARS_MS (INT64_C(1000) * 365 * 24 * 3600 * 1000)

/* The state of reviewing a write that replaces an entity's `before` with `after`. */
struct judgement {
    const struct admin *admin;
    const struct entity_update *update;
    GHashTable *after;
    GPtrArray *changed; /* keys */
    struct effective *effective;
    struct usage usage; /* the messages and groups of the topics for which a value gets worse */
    GArray *harms;      /* struct harm, one for each topic in `usage` */
};

/* How the write makes the protected keys (protected_keys.h) of one topic worse. */
struct harm {
    struct shift shifts[N_PROTECTED_KEYS];
    bool expires;   /* a key changes so that Kafka may remove more messages */
    bool lowers;    /* some value is known to get worse; otherwise the old or the new one is unknown */
    bool compacts;  /* compaction begins, and Kafka then refuses messages without a key */
    bool unbounded; /* any message may be removed, by compaction or under a limit that is unknown */
};

static bool is_changed(const struct judgement *j, const char *key)
{
    return g_ptr_array_find_with_equal_func(j->changed, key, g_str_equal, NULL);
}

/* Returns whether the write changes this topic key or, for a broker, one of the key's broker-level synonyms. */
static bool changes_protected_key(const struct judgement *j, const struct protected_key *k)
{
    const struct config_entity *e = &j->update->entity;
    const struct config_synonym *s = config_def_find(config_release(&e->dialect)->topic, k->name)->synonyms;
    for (; e->kind == ENTITY_BROKER && s && s->key; s++)
        if (is_changed(j, s->key))
            return true;
    return e->kind == ENTITY_TOPIC && is_changed(j, k->name);
}

/* ---- which messages could be removed ---- */

/* Returns the lowest limit on any of the topic's brokers after the write, or -1 if there is none. */
static int64_t lowest_limit(struct judgement *j, const char *topic, const char *key, struct harm *h)
{
    g_autoptr(GPtrArray) values = effective_values(j->effective, topic, key);
    int64_t lowest = -1;
    for (guint i = 0; i < values->len; i++) {
        g_autofree char *text = values->pdata[i] ? g_strstrip(g_strdup(values->pdata[i])) : NULL;
        int64_t n;
        if (!text || !java_parse_long(text, &n))
            h->unbounded = true;
        else if (n >= 0 && (lowest < 0 || n < lowest))
            lowest = n;
    }
    return lowest;
}

static bool adds_policy(struct shift s, const char *policy)
{
    return (!s.then || strstr(s.then, policy)) && !(s.now && strstr(s.now, policy));
}

static void add_risk(struct judgement *j, struct topic_usage *t, enum key_risk risk, struct shift s, struct harm *h)
{
    if (risk == RISK_SAFETY)
        return;
    bool starts_deleting = risk == RISK_POLICY && adds_policy(s, "delete");
    h->expires = true;
    h->compacts |= risk == RISK_POLICY && s.now && s.then && adds_policy(s, "compact");
    bool deletes = effective_has_policy(j->effective, t->name, "delete");
    if (deletes && (risk == RISK_AGE || starts_deleting))
        t->retention_ms = lowest_limit(j, t->name, "retention.ms", h);
    if (deletes && (risk == RISK_SIZE || starts_deleting))
        t->retention_bytes = lowest_limit(j, t->name, "retention.bytes", h);
    h->unbounded |= risk == RISK_ALL || (risk == RISK_POLICY && adds_policy(s, "compact")) ||
                    (risk == RISK_COMPACTION && effective_has_policy(j->effective, t->name, "compact"));
}

static void add_if_harmed(struct judgement *j, const char *topic, const bool *concerned)
{
    struct harm h = {0};
    struct topic_usage *t = NULL;
    if (!topic_may_have_messages(j->admin, topic))
        return;
    for (size_t k = 0; k < N_PROTECTED_KEYS; k++) {
        if (concerned[k])
            h.shifts[k] = effective_shift(j->effective, topic, &protected_keys[k]);
        if (!h.shifts[k].worse)
            continue;
        t = t ? t : usage_add(&j->usage, topic);
        h.lowers |= h.shifts[k].now && h.shifts[k].then;
        add_risk(j, t, protected_keys[k].risk, h.shifts[k], &h);
    }
    if (t)
        g_array_append_val(j->harms, h);
}

static void add_harmed_by_broker(struct judgement *j, const bool *concerned)
{
    g_autoptr(GPtrArray) keys = g_ptr_array_new();
    for (size_t k = 0; k < N_PROTECTED_KEYS; k++) {
        enum key_risk risk = protected_keys[k].risk;
        if (concerned[k])
            j->usage.find_hidden |= effective_default_shift(j->effective, &protected_keys[k]).worse;
        if (concerned[k] || risk == RISK_POLICY || risk == RISK_AGE || risk == RISK_SIZE)
            g_ptr_array_add(keys, (char *)protected_keys[k].name);
    }
    g_ptr_array_add(keys, NULL);
    if (j->usage.find_hidden) /* Find out which topics exist now. */
        query_reread(j->admin->write->query, "/config/topics", &j->usage.hidden);
    g_autoptr(GPtrArray) topics = mirror_children(j->admin->mirror, "/brokers/topics") ?: g_ptr_array_new();
    g_ptr_array_sort(topics, text_compare);
    /* The overrides are also read if a broker is down, because its defaults are unknown and may get worse. */
    g_autoptr(GArray) down = brokers_down(j->admin->write->query);
    if (j->usage.find_hidden || down->len > 0)
        effective_reread(j->effective, topics, (const char *const *)keys->pdata);
    for (guint i = 0; i < topics->len; i++)
        if (!lookup_topic_is_bare(j->admin->mirror, topics->pdata[i]))
            add_if_harmed(j, topics->pdata[i], concerned);
}

/* Adds each topic for which a protected key gets worse to `j->harms` and `j->usage`. */
static void find_harmed(struct judgement *j)
{
    const struct config_entity *e = &j->update->entity;
    bool concerned[N_PROTECTED_KEYS], any = false;
    for (size_t k = 0; k < N_PROTECTED_KEYS; k++) {
        concerned[k] = changes_protected_key(j, &protected_keys[k]);
        any |= concerned[k];
    }
    if (any && e->kind == ENTITY_BROKER)
        add_harmed_by_broker(j, concerned);
    else if (any)
        add_if_harmed(j, e->name, concerned);
    /* Only CONFIRM_ALL holds a write for an empty topic, so only that mode reads the groups of empty topics too. */
    for (guint i = 0; j->admin->write->review->mode == CONFIRM_ALL && i < j->harms->len; i++)
        if (g_array_index(j->harms, struct harm, i).expires)
            j->usage.detail = USAGE_GROUPS;
}

/* ---- the text ---- */

static char *shift_text(const struct protected_key *k, struct shift s, bool of_topic)
{
    g_autofree char *now = config_value_words(k->name, s.now ? s.now : "unknown", of_topic && s.now_inherited);
    g_autofree char *then = config_value_words(k->name, s.then ? s.then : "unknown", of_topic && s.then_inherited);
    return g_strdup_printf("%s %s -> %s", k->name, now, then);
}

static void free_text(void *text)
{
    g_string_free(text, TRUE);
}

/* Returns whether the topic is marked for deletion or gone. The confirmation of a broker's config compares no facts
 * about such a topic, because an earlier write of the same confirmation may be deleting it. */
static bool is_being_deleted(struct mirror *m, const char *topic)
{
    return lookup_topic_is_marked(m, topic) || !lookup_topic_exists(m, topic);
}

/* Adds each value that gets worse to the review once, with the topics that it affects. For a topic's config, it removes
 * these keys from `j->changed`, so that describe_keys() does not repeat them. */
static void describe_worse_values(struct judgement *j)
{
    bool of_topic = j->update->entity.kind == ENTITY_TOPIC;
    g_autoptr(GHashTable) topics = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_text);
    for (guint i = 0; i < j->harms->len; i++) {
        const struct topic_usage *t = &g_array_index(j->usage.topics, struct topic_usage, i);
        const struct harm *h = &g_array_index(j->harms, struct harm, i);
        g_autofree char *term = g_strdup_printf("the messages or the effective settings of topic %s", t->name);
        bool binds = of_topic || !is_being_deleted(j->admin->mirror, t->name);
        if (t->empty)
            continue;
        if (binds && !of_topic)
            review_bind_topic(j->admin, t->name);
        if (binds)
            review_bind(j->admin->write->review, term, "%d %" PRId64 " %" PRId64, h->unbounded, t->retention_ms,
                    t->retention_bytes);
        for (size_t k = 0; k < N_PROTECTED_KEYS; k++) {
            if (!h->shifts[k].worse)
                continue;
            g_autofree char *text = shift_text(&protected_keys[k], h->shifts[k], of_topic);
            GString *names = g_hash_table_lookup(topics, text);
            guint at;
            if (!names)
                g_hash_table_insert(topics, g_strdup(text), names = g_string_new(NULL));
            if (!of_topic)
                g_string_append_printf(names, "%s%s", names->len > 0 ? ", " : " for ", t->name);
            else if (g_ptr_array_find_with_equal_func(j->changed, protected_keys[k].name, g_str_equal, &at))
                g_ptr_array_remove_index(j->changed, at);
            if (binds)
                review_bind(j->admin->write->review, term, "%s", text);
        }
    }
    g_autoptr(GPtrArray) texts = text_sorted_keys(topics);
    for (guint i = 0; i < texts->len; i++)
        review_loss(j->admin->write->review, "%s%s", (char *)texts->pdata[i],
                ((GString *)g_hash_table_lookup(topics, texts->pdata[i]))->str);
}

/* Returns the end of the phrase "N messages expire", such as "within 15 minutes". With only a size limit, the count is
 * valid only now, because it is unknown how fast a partition will grow. */
static char *expiry_period_text(const struct usage *u)
{
    bool by_age = false, by_size = false;
    for (guint i = 0; i < u->topics->len; i++) {
        const struct topic_usage *t = &g_array_index(u->topics, struct topic_usage, i);
        by_age |= t->retention_ms >= 0;
        by_size |= t->retention_bytes >= 0;
    }
    const char *growth = by_size ? ", and more as partitions grow" : "";
    if (by_age)
        return g_strdup_printf(" within %d minutes%s", HELD_MINUTES, growth);
    return g_strconcat(" now", growth, NULL);
}

/* Says when the last message expires, because the count of expiring messages covers only the next minutes. */
static void describe_last_expiry(const struct judgement *j)
{
    int64_t now_ms = wall_time_ms(), last_ms = -1;
    bool is_known = true;
    for (guint i = 0; i < j->harms->len; i++) {
        const struct topic_usage *t = &g_array_index(j->usage.topics, struct topic_usage, i);
        if (t->empty || t->retention_ms < 0)
            continue;
        is_known &= t->last_write_ms >= 0;
        last_ms = MAX(last_ms, add_saturating(t->last_write_ms >= 0 ? t->last_write_ms : now_ms, t->retention_ms));
    }
    if (last_ms < 0 || last_ms - now_ms > THOUSAND_YEARS_MS) /* Such a retention means "forever". */
        return;
    g_autoptr(GString) when = g_string_new(NULL);
    g_autofree char *wait = is_known ? units_age(now_ms - last_ms) : units_duration(last_ms - now_ms);
    if (!is_known) {
        g_string_printf(when, "within %s", wait);
    } else if (last_ms <= now_ms) {
        g_string_assign(when, "at once");
    } else {
        append_time(g_string_append(when, "at "), last_ms, "");
        g_string_append_printf(when, " (%s)", wait);
    }
    review_result(j->admin->write->review, "the last message expires %s", when->str);
}

/* Names the groups of the topics that have messages, and of the empty ones whose next messages would expire. */
static void describe_affected_groups(const struct judgement *j)
{
    struct review *r = j->admin->write->review;
    g_autoptr(GHashTable) readers = g_hash_table_new(g_str_hash, g_str_equal);
    const struct topic_usage *last = NULL;
    bool of_topic = j->update->entity.kind == ENTITY_TOPIC, groups_known = true, has_internal = false;
    for (guint i = 0; i < j->harms->len; i++) {
        const struct topic_usage *t = &g_array_index(j->usage.topics, struct topic_usage, i);
        bool expires = g_array_index(j->harms, struct harm, i).expires;
        if (t->empty && !(expires && j->usage.detail == USAGE_GROUPS))
            continue;
        review_internal_topic(r, t->name);
        has_internal |= lookup_is_internal(t->name);
        if (lookup_is_internal(t->name))
            continue;
        last = t;
        groups_known &= t->groups != NULL;
        for (guint k = 0; t->groups && k < t->groups->len; k++)
            g_hash_table_add(readers, t->groups->pdata[k]);
        if (expires && (of_topic || !is_being_deleted(j->admin->mirror, t->name)))
            review_bind_groups(r, t);
    }
    if (!last)
        return;
    g_autoptr(GPtrArray) groups = groups_known ? text_sorted_keys(readers) : NULL;
    g_autofree char *read_by = of_topic ? usage_users(last) : usage_readers(groups);
    if (has_internal && groups)
        review_result(
                r, "the other topics %s%s", groups->len > 0 ? "are " : "have no group", groups->len > 0 ? read_by : "");
    else
        review_result(r, "%s", read_by);
}

static void describe_messages(const struct judgement *j)
{
    struct review *r = j->admin->write->review;
    int64_t messages = 0, expiring = 0;
    bool any = false, expires = false, lowers = false, compacts = false, at_least = false, ages_unknown = false;
    for (guint i = 0; i < j->harms->len; i++) {
        const struct topic_usage *t = &g_array_index(j->usage.topics, struct topic_usage, i);
        const struct harm *h = &g_array_index(j->harms, struct harm, i);
        compacts |= h->compacts;
        if (t->empty)
            continue;
        any = true;
        at_least |= t->at_least;
        ages_unknown |= t->ages_unknown;
        expires |= h->expires;
        lowers |= h->lowers;
        messages = usage_sum(messages, t->messages);
        expiring = usage_sum(expiring, h->unbounded ? t->messages : t->expiring);
    }
    g_autofree char *all = usage_messages(j->usage.uncounted, messages, at_least),
                    *when = expiry_period_text(&j->usage);
    if (expires && messages >= 0 && expiring >= 0)
        review_loss(r, "%s %" PRId64 " of %" PRId64 " messages expire%s", at_least ? "at least" : "up to", expiring,
                messages, expiring < messages ? when : "");
    else if (expires)
        review_loss(r, "%s may expire", all);
    else if (any)
        review_loss(r, "%s %s", all, lowers ? "would be kept less safely" : "would be affected");
    r->is_risky |= compacts;
    if (compacts)
        review_result(r, "producers that send no key will fail");
    describe_last_expiry(j);
    describe_affected_groups(j);
    if (ages_unknown)
        review_change(r, CLONE_TIMES ", so the real cluster may count fewer");
    if (any && effective_unknown(j->effective)) {
        review_loss(r, "not every value is known: %s", effective_unknown(j->effective));
        review_doubt(r, effective_unknown(j->effective));
    }
    if (any || j->usage.detail == USAGE_GROUPS)
        usage_explain(&j->usage, r);
}

/* Formats a value for the preview. For NULL, it returns the topic's default or "unset". Reading the default takes
 * requests, so it is read only for a preview that the user will see. */
static char *value_text(const struct judgement *j, const char *key, const char *value)
{
    const struct config_entity *e = &j->update->entity;
    const struct review *r = j->admin->write->review;
    bool is_shown = review_is_preview(r) && (r->mode == CONFIRM_ALL || r->takes);
    if (value)
        return config_value_words(key, value, /* is_default= */ false);
    const char *inherited = is_shown && e->kind == ENTITY_TOPIC ? effective_default(j->effective, e->name, key) : NULL;
    return inherited ? config_value_words(key, inherited, /* is_default= */ true) : g_strdup("unset");
}

static void describe_change(const struct judgement *j, const char *key, const char *old, const char *value)
{
    g_autofree char *name = text_without_secret(key), *now = value_text(j, key, old), *then = value_text(j, key, value);
    review_change(j->admin->write->review, "%s %s -> %s", name, now, then);
}

/* Returns whether the config is a broker's or a default, and so applies to everyone. With -i, such a write always gets
 * its own prompt, because a shell loop over all users' files also writes the default user's. */
static bool has_wide_effect(const struct config_entity *e)
{
    return e->kind == ENTITY_BROKER || g_strcmp0(e->name, ENTITY_DEFAULT) == 0 ||
           g_strcmp0(e->client, ENTITY_DEFAULT) == 0;
}

static bool tightens_default_quota(const struct config_entity *e, const char *old, const char *value)
{
    return e->kind != ENTITY_BROKER && has_wide_effect(e) && value &&
           (!old || g_ascii_strtod(value, NULL) < g_ascii_strtod(old, NULL));
}

/* Adds each key of `j->changed` to the preview. Replacing or removing a secret counts as a loss, because neither the
 * log nor the undo script has the old value. */
static void describe_keys(const struct judgement *j)
{
    const struct config_entity *e = &j->update->entity;
    struct review *r = j->admin->write->review;
    for (guint i = 0; i < j->changed->len; i++) {
        const char *key = j->changed->pdata[i];
        const char *old = g_hash_table_lookup(j->update->before, key), *value = g_hash_table_lookup(j->after, key);
        if (j->admin->write->is_step && old && dialect_hides(&e->dialect, old))
            review_risk(r, "Kafka does not show the value of %s, so no undo can restore it", text_clip(key));
        if (!protected_is_secret(e, key))
            describe_change(j, key, old, value);
        else if (!old)
            review_change(r, "sets the secret %s", text_clip(key));
        else
            review_loss(r, "%s %s loses its %s %s%s", e->kind == ENTITY_BROKER ? "broker" : "user", e->name,
                    e->kind == ENTITY_BROKER ? "secret" : "credential", text_clip(key), value ? " for a new one" : "");
        if (tightens_default_quota(e, old, value))
            review_loss(r, "a new or lower default quota limits every client without a quota of its own");
    }
}

static struct judgement begin_judgement(const struct admin *a, const struct entity_update *u, GHashTable *after)
{
    struct judgement j = {.admin = a,
            .update = u,
            .after = after,
            .changed = config_changed_keys(u->before, after),
            .effective = effective_new(a, &u->entity, after),
            .harms = g_array_new(FALSE, FALSE, sizeof(struct harm))};
    usage_init(&j.usage, USAGE_READERS);
    j.usage.ahead_ms = HELD_MINUTES * INT64_C(60000);
    find_harmed(&j);
    return j;
}

static void end_judgement(struct judgement *j)
{
    usage_clear(&j->usage);
    g_array_unref(j->harms);
    effective_free(j->effective);
    g_ptr_array_unref(j->changed);
}

void config_expect_review(const struct admin *a, const struct entity_update *u)
{
    struct judgement j = begin_judgement(a, u, u->after);
    usage_expect(a, &j.usage);
    end_judgement(&j);
}

static void review_changes(const struct admin *a, const struct entity_update *u, GHashTable *after)
{
    struct judgement j = begin_judgement(a, u, after);
    usage_read_for_review(a, &j.usage);
    if (u->entity.kind == ENTITY_TOPIC) {
        describe_worse_values(&j);
        describe_keys(&j);
        describe_messages(&j);
    } else { /* The totals come before the topics, which can be thousands. */
        describe_keys(&j);
        describe_messages(&j);
        describe_worse_values(&j);
    }
    if (j.usage.hidden) {
        review_loss(a->write->review, "other topics may lose messages too: %s", j.usage.hidden);
        review_doubt(a->write->review, j.usage.hidden);
        review_bind(a->write->review, "whether all topics are known", "no");
    }
    end_judgement(&j);
}

/* Makes a confirmation fail if the key's old or new value differs from the preview's. It also appends the new value to
 * `series`. Under -i, one answer can approve all writes for which that text is equal. */
static void bind_key(const struct entity_update *u, const char *key, struct review *r, GString *series)
{
    const char *old = g_hash_table_lookup(u->before, key), *value = g_hash_table_lookup(u->after, key);
    const struct credential *credential = config_credential(u->op, key);
    if (credential) /* Use the fingerprint, because the stored form gets a new salt each time it is computed. */
        value = credential->fingerprint;
    g_string_append_printf(
            series, "\n%zu %s %zd %s", strlen(key), key, value ? (ssize_t)strlen(value) : -1, value ? value : "");
    g_autofree char *name = g_strdup_printf("the value of %s in %s", text_clip(key), u->path + 1);
    review_bind(r, name, "%s %zd %s %s", key, old ? (ssize_t)strlen(old) : -1, old ? old : "", value ? value : "\n");
}

static void copy_pair(void *key, void *value, void *pairs)
{
    g_hash_table_replace(pairs, key, value);
}

static GHashTable *pairs_without_removals(const struct entity_update *u)
{
    GHashTable *pairs = g_hash_table_new(g_str_hash, g_str_equal);
    g_hash_table_foreach(u->before, copy_pair, pairs);
    g_hash_table_foreach(u->after, copy_pair, pairs);
    return pairs;
}

/* Returns whether the write would be held even if it removed no key. A file is validated while its lines arrive. The
 * keys of its later lines are still missing then, which is no reason to hold the write. */
static bool is_held_without_removals(const struct admin *a, const struct entity_update *u, GHashTable *without_removals)
{
    __attribute__((cleanup(review_clear))) struct review trial;
    struct review *real = a->write->review;
    review_init(&trial, real->mode);
    a->write->review = &trial;
    review_changes(a, u, without_removals);
    a->write->review = real;
    return review_holds(&trial, /* refused= */ false);
}

/* Adds all resulting keys to the preview. A program that writes line by line may have stopped when this write was held,
 * and the shell's `>` redirection removes every key that the program has not written. */
static void describe_result(const struct entity_update *u, struct review *r)
{
    g_autoptr(GPtrArray) keys = text_sorted_keys(u->after);
    g_autoptr(GString) text = g_string_new(NULL);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i];
        g_autofree char *name = text_without_secret(key),
                        *value = text_without_secret(g_hash_table_lookup(u->after, key));
        g_string_append_printf(text, "%s%s", i > 0 ? ", " : "", name);
        if (!protected_is_secret(&u->entity, key))
            g_string_append_printf(text, "=%s", value);
    }
    if (keys->len == 0)
        review_result(r, "afterwards the file has no keys");
    else
        review_result(r, "afterwards the file has %u key%s: %s", keys->len, keys->len == 1 ? "" : "s", text->str);
}

void config_review(const struct admin *a, void *state, struct plan *plan)
{
    const struct entity_update *u = state;
    const struct alter_config *op = u->op;
    g_autoptr(GHashTable) all = pairs_without_removals(u);
    g_autoptr(GPtrArray) keys = text_sorted_keys(all);
    bool may_be_partial = op->validate_only && g_hash_table_size(all) > g_hash_table_size(u->after);
    if (may_be_partial && !a->write->review->takes && !is_held_without_removals(a, u, all))
        return;
    g_autoptr(GString) series = g_string_new(NULL);
    g_string_printf(series, "configs of kind %d%s", u->entity.kind, op->scope == SCOPE_NODE ? ", removed" : "");
    for (guint i = 0; op->scope == SCOPE_KEYS && i < op->edits->len; i++) {
        review_claim(a->write->review, u->path, g_array_index(op->edits, struct config_edit, i).key);
        bind_key(u, g_array_index(op->edits, struct config_edit, i).key, a->write->review, series);
    }
    for (guint i = 0; op->scope != SCOPE_KEYS && i < keys->len; i++)
        bind_key(u, keys->pdata[i], a->write->review, series);
    review_series(a->write->review, series->str, NULL);
    g_autoptr(GPtrArray) changed = config_changed_keys(u->before, u->after);
    for (guint i = 0; i < changed->len; i++)
        review_claim(a->write->review, u->path, changed->pdata[i]);
    /* Removing the file, or writing it back unchanged, withdraws all of its held writes. */
    if (op->scope == SCOPE_NODE || (op->scope != SCOPE_KEYS && changed->len == 0))
        review_claim(a->write->review, u->path, NULL);
    if (u->entity.kind == ENTITY_TOPIC)
        review_bind_topic(a, u->entity.name);
    if (op->scope == SCOPE_NODE || (!u->node.exists && op->scope != SCOPE_KEYS && keys->len == 0)) {
        review_change(a->write->review, "%s %s", op->scope == SCOPE_NODE ? "removes" : "creates", u->path + 1);
        review_bind(a->write->review, u->path + 1, "%d", op->scope == SCOPE_NODE);
    }
    review_changes(a, u, u->after);
    if (u->entity.kind == ENTITY_TOPIC)
        review_internal_topic(a->write->review, u->entity.name);
    a->write->review->always_asks |= has_wide_effect(&u->entity);
    bool may_be_cut = op->scope == SCOPE_KEYS ? op->edits->len > 1 : op->scope != SCOPE_NODE;
    if (may_be_cut && !u->is_part)
        describe_result(u, a->write->review);
}
