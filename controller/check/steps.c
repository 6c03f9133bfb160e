#include "controller/check/steps.h"

#include <stdarg.h>
#include "controller/check/survey.h"
#include "fs/base/text.h"

#define SETTLE "cat .state/settled > /dev/null"

struct sequence {
    const GArray *steps;
    const struct survey *survey;
    GPtrArray *lines;
    char *set_aside; /* quoted; NULL unless the brokers are those of this mount */
};

#define FOREACH_STEP(each, s)                                                                                          \
    for (const struct step *(each) = (const void *)(s)->steps->data;                                                   \
            (each) < &g_array_index((s)->steps, struct step, (s)->steps->len); (each)++)

static void clear_step(gpointer step)
{
    g_free(((struct step *)step)->text);
}

GArray *steps_new(void)
{
    GArray *steps = g_array_sized_new(FALSE, FALSE, sizeof(struct step), 1);
    g_array_set_clear_func(steps, clear_step);
    return steps;
}

/* The sort is stable, so the writes stay in the order in which the rules have added them. */
static gint compare_steps(gconstpointer a, gconstpointer b)
{
    const struct step *x = a, *y = b;
    return x->kind != y->kind ? (int)x->kind - (int)y->kind : (x->broker > y->broker) - (x->broker < y->broker);
}

static bool has_step(const struct sequence *s, enum step_kind kind, int32_t broker)
{
    FOREACH_STEP (step, s)
        if (step->kind == kind && (broker < 0 || step->broker == broker))
            return true;
    return false;
}

G_GNUC_PRINTF(2, 3) static void add_line(struct sequence *s, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_ptr_array_add(s->lines, g_strdup_vprintf(fmt, args));
    va_end(args);
}

/* Adds a command that says what a person must do and fails, unless the command `unless` succeeds. */
static void need_person(struct sequence *s, const char *unless, const char *what)
{
    g_autofree char *text = g_strconcat("this needs a person: ", what, NULL);
    g_autofree char *word = text_shell_word(text);
    add_line(s, "%s%s{ echo %s >&2; false; }", unless ? unless : "", unless ? " || " : "", word);
}

/* ---- brokers ---- */

static void add_set_aside(struct sequence *s, const struct step *step)
{
    if (s->set_aside)
        add_line(s, "mkdir -p \"$aside/broker-%d\" && { [ ! -e %s ] || mv --backup=t %s \"$aside/broker-%d\"; }",
                step->broker, step->text, step->text, step->broker);
    else
        add_line(s, "#   move this to a place outside its log dirs: %s", step->text);
}

/* Returns false if this broker's steps cannot be done at all. */
static bool add_conditions(struct sequence *s, const struct surveyed_broker *b, int32_t id, bool starts)
{
    FOREACH_STEP (step, s) {
        if (starts && step->kind == STEP_BLOCKS_START && (step->broker < 0 || step->broker == id)) {
            need_person(s, NULL, step->text);
            return false;
        }
        if (s->set_aside && step->kind == STEP_SET_ASIDE && step->broker == id) { /* mv would copy and remove it. */
            g_autofree char *test = g_strdup_printf(
                    "[ ! -e %s ] || [ \"$(stat -c %%d %s)\" = \"$(stat -c %%d \"$aside\")\" ]", step->text, step->text);
            g_autofree char *what = g_strdup_printf(
                    "%s is on another filesystem. Stop broker %d, and move it out of the log dir", step->text, id);
            need_person(s, test, what);
        }
    }
    if (s->set_aside && (!b || b->is_paused)) {
        g_autofree char *what = b ? g_strdup_printf("a restart of broker %d would end the pause of its deletions", id)
                                  : g_strdup_printf("broker %d is needed, but is not one of this mount", id);
        need_person(s, NULL, what);
        return false;
    }
    /* A broker would make empty replicas in the place of a disk that is not mounted. */
    for (guint i = 0; s->set_aside && starts && i < b->unread_dirs->len; i++) {
        g_autofree char *dir = text_shell_word(b->unread_dirs->pdata[i]);
        g_autofree char *test = g_strdup_printf("[ -f %s/meta.properties ]", dir);
        g_autofree char *what = g_strdup_printf("restore the log dir %s, and start broker %d", dir, id);
        need_person(s, test, what);
    }
    return true;
}

static bool add_broker(struct sequence *s, int32_t id, bool runs)
{
    bool starts = runs || has_step(s, STEP_START, id);
    if (!add_conditions(s, survey_broker(s->survey, id), id, starts))
        return false;
    if (runs && s->set_aside)
        add_line(s, "{ [ ! -e brokers/ids/%d ] || rm brokers/ids/%d; } && " SETTLE, id, id);
    else if (runs)
        add_line(s, "# stop broker %d when .state/brokers/%d/safe_to_stop says yes, or if you accept its reason", id,
                id);
    else if (!s->set_aside && has_step(s, STEP_SET_ASIDE, id))
        add_line(s, "# while broker %d is stopped:", id);
    FOREACH_STEP (step, s)
        if (step->kind == STEP_SET_ASIDE && step->broker == id)
            add_set_aside(s, step);
    if (starts && s->set_aside)
        add_line(s, "touch brokers/ids/%d && " SETTLE " && [ -e brokers/ids/%d ]", id, id);
    else if (starts)
        add_line(s, "# start broker %d", id);
    return true;
}

/* The stopped brokers come first, so that their replicas can lead while the others restart. */
static bool add_brokers(struct sequence *s)
{
    g_autoptr(GHashTable) done = g_hash_table_new(NULL, NULL);
    for (int runs = 0; runs <= 1; runs++)
        FOREACH_STEP (step, s)
            if (step->kind >= STEP_SET_ASIDE && step->kind <= STEP_RESTART &&
                    !g_hash_table_contains(done, GINT_TO_POINTER(step->broker)) &&
                    has_step(s, STEP_RESTART, step->broker) == runs) {
                g_hash_table_add(done, GINT_TO_POINTER(step->broker));
                if (!add_broker(s, step->broker, runs))
                    return false;
            }
    return true;
}

/* ---- the whole ---- */

static void add_copy(struct sequence *s, const struct step *step)
{
    if (!s->set_aside)
        add_line(s, "# on broker %d, copy this to a place outside its log dirs: %s", step->broker, step->text);
    else if (step->broker < 0)
        add_line(s, "cp --parents %s \"$aside\"", step->text);
    else
        add_line(s, "mkdir -p \"$aside/copy-of-%d\" && cp -a %s \"$aside/copy-of-%d\"", step->broker, step->text,
                step->broker);
}

/* Several rules can add the same step. */
static void add_all(struct sequence *s, enum step_kind kind)
{
    g_autoptr(GHashTable) seen = text_set_new();
    FOREACH_STEP (step, s) {
        if (step->kind != kind || !g_hash_table_add(seen, g_strdup_printf("%d %s", step->broker, step->text)))
            continue;
        if (kind == STEP_COPY)
            add_copy(s, step);
        else if (kind == STEP_BLOCKS_ELECTION)
            need_person(s, NULL, step->text);
        else
            add_line(s, "%s", step->text);
    }
}

GPtrArray *steps_sequence(GArray *steps, const struct survey *survey)
{
    g_autofree char *set_aside = survey->set_aside ? text_shell_word(survey->set_aside) : NULL;
    struct sequence s = {steps, survey, g_ptr_array_new_with_free_func(g_free), set_aside};
    for (guint i = 0; set_aside && !survey->has_roles && has_step(&s, STEP_ELECT, -1) && i < survey->brokers->len;
            i++) {
        const struct surveyed_broker *b = survey->brokers->pdata[i]; /* An election takes a running broker. */
        if (b->is_stopped)
            g_array_append_vals(steps, &(struct step){STEP_START, b->id, g_strdup("")}, 1);
    }
    g_array_sort(steps, compare_steps);
    /* A restart elects too, if it is the controller's broker. */
    if (has_step(&s, STEP_ELECT, -1) || has_step(&s, STEP_RESTART, -1))
        add_all(&s, STEP_BLOCKS_ELECTION);
    if (set_aside && (has_step(&s, STEP_COPY, -1) || has_step(&s, STEP_SET_ASIDE, -1)))
        add_line(&s, "aside=$(mkdir -p %s && mktemp -d %s/\"$(date +%%Y%%m%%d-%%H%%M%%S)\"-XXX)", set_aside, set_aside);
    add_all(&s, STEP_COPY);
    if (!survey->is_hosted && has_step(&s, STEP_WRITE, -1))
        add_line(&s, "# on a live cluster, this needs -o raw:");
    add_all(&s, STEP_WRITE);
    if (has_step(&s, STEP_ELECT, -1))
        add_line(&s, "rm -f controller%s", set_aside ? " && " SETTLE : "");
    if (add_brokers(&s) && has_step(&s, STEP_RESTORE, -1) && !set_aside) {
        FOREACH_STEP (step, &s)
            if (step->kind == STEP_RESTORE)
                add_line(&s, "# when those brokers lead: %s", step->text);
    } else {
        add_all(&s, STEP_RESTORE);
    }
    return s.lines;
}
